#include "http/api/described_bodies.hpp"
#include "http/api/shared_parameters.hpp"
#include "messages/task_output.hpp"

#include <memory>
#include <utility>

/// The log of a task: in pages, searched, and as a text file.
namespace overwatch::http {

namespace {

constexpr size_t max_search_bytes = 256;

// A search continues until it has found something: one request to the node examines only a part of the output.
caf::expected<output_page> read_log_page(service& s, output_request wanted) {
  for (;;) {
    auto page = s.ask<output_page>(wanted);
    if (!page || !page->entries.empty() || !page->more)
      return page;
    wanted.after = page->next;
  }
}

response task_log(service& s, const request& x, const task_id& id) {
  error_list errors;
  int64_t after = 0;
  int64_t limit = 100;
  std::string search;
  if (const auto* text = x.parameters.find("q"))
    read_text({json::value(*text), place{place::document::query}.child("q"), errors}, 0, max_search_bytes, search);
  auto oldest = false;
  x.parameters.read_integer("after", 0, INT64_MAX, after, errors);
  x.parameters.read_integer("limit", 1, output_request::max_limit, limit, errors);
  x.parameters.read_boolean("oldest", oldest, errors);
  if (!errors.empty())
    return error_response(errors);
  auto page = read_log_page(
    s, {id, static_cast<uint64_t>(after), static_cast<uint32_t>(limit), oldest || !search.empty(), search});
  if (!page)
    return error_response(page.error());
  response out;
  object_writer json{out.body};
  json.text("id", to_string(id)).array("entries", page->entries, with_fields(fields::log_entry_fields()));
  json.integer("next", page->next).boolean("more", page->more);
  json.boolean("complete", page->missing_attempts.empty()).close();
  return out;
}

// Streams a log page by page, each when the client has taken the one before.
class log_download : public std::enable_shared_from_this<log_download> {
public:
  log_download(service& s, const task_id& id, long_requests::permit permit)
    : service_{s}, wanted_{id, 0, output_request::max_limit}, permit_{std::move(permit)} {}

  void read(const client_ptr& client) {
    client_ = client;
    service_.ask_for<output_page>(client, wanted_, milliseconds{0},
                                  [self = shared_from_this()](const auto& page) { self->send(page); });
  }

  void fail(waiting_client& client, const problem& why) const {
    if (opened_) // the status has been sent
      client.end("\n[this download is incomplete: " + why.message + "]\n");
    else
      client.answer(error_response(why));
  }

private:
  void send(const caf::expected<output_page>& page) {
    auto client = client_.lock();
    if (!page) {
      fail(*client, to_problem(describe(page.error())));
      return;
    }
    if (!std::exchange(opened_, true)) {
      response head;
      head.content_type = "text/plain; charset=utf-8";
      head.header("Content-Disposition", "attachment; filename=\"" + to_string(wanted_.id) + ".log\"");
      client->open(std::move(head));
    }
    wanted_.after = page->next;
    if (page->more)
      client->write(text_of(*page), [self = shared_from_this()] { self->read(self->client_.lock()); });
    else
      client->end(text_of(*page));
  }

  std::string text_of(const output_page& page) {
    std::string text;
    for (const auto& entry : page.entries) {
      if (auto before = std::exchange(attempt_, entry.attempt); before && before != entry.attempt)
        text += "--- attempt " + std::to_string(entry.attempt) + " ---\n";
      text += entry.message;
      if (entry.data != continued_line)
        text += entry.data.empty() ? "\n" : ' ' + entry.data + '\n';
    }
    return text;
  }

  service& service_;
  output_request wanted_;
  long_requests::permit permit_;
  std::weak_ptr<waiting_client> client_; // owns the callbacks, so it exists whenever one of them runs
  bool opened_ = false;
  std::optional<uint32_t> attempt_; // of the last line
};

response download_task_log(service& s, const request& /*unused*/, const task_id& id) {
  auto permit = s.long_ones.enter();
  if (!permit)
    return too_many_long_requests();
  response out;
  auto download = std::make_shared<log_download>(s, id, std::move(*permit));
  out.later = [download](const client_ptr& client) { download->read(client); };
  out.interrupt = [download](waiting_client& client, const problem& why) { download->fail(client, why); };
  return out;
}

} // namespace

std::vector<route> task_log_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/tasks/{id}/logs", needs::viewer, with_id<task_log>}
      .named("getTaskLog", "Get a task's log")
      .takes(task_id_parameter())
      .takes(in_query("after", R"({"type": "integer", "format": "int64"})", "Only lines after this sequence number.")
               .at_least(0)
               .by_default("0"))
      .takes(
        in_query("limit", "integer", "Maximum number of entries. A page of long lines ends earlier, at about 2 MiB.")
          .between(1, 10000)
          .by_default("100"))
      .takes(in_query("oldest", "boolean",
                      "Return the oldest entries after `after` instead of the newest. To read a whole log, repeat the "
                      "request with `after` set to `next` while `more` is true.")
               .by_default("false"))
      .takes(
        in_query("q", "string", "Only entries whose message contains this text, ignoring ASCII case. Implies `oldest`.")
          .at_most(256))
      .returns(200, "LogPage", "One page of the log, oldest entry first.")
      .example(R"({"id": "01a201dd-1ea5-7000-8000-3530ffd7c7f1", "entries": [{"sequence": 1,
        "time": "2026-11-22T06:06:38.245026Z", "level": "info", "attempt": 1, "message": "checking file systems",
        "data": null}], "next": 1, "more": false, "complete": true})")
      .fails_with({404}),
    route{"GET", "/api/overwatch/tasks/{id}/logs/download", needs::viewer, with_id<download_task_log>}
      .named("downloadTaskLog", "Download the whole log of a task as text")
      .takes(task_id_parameter())
      .returns(200,
               "Each line's message, followed by its data if it has any. A line `--- attempt N ---` separates "
               "attempts. If reading fails after the first page, the last line says that the download is incomplete.")
      .as("text/plain", "string")
      .example(R"("checking file systems\n")")
      .fails_with({404}),
  };
  return tagged("tasks", std::move(rows));
}

} // namespace overwatch::http
