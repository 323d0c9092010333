#include "runtime/cli/views/task_log.hpp"

#include "config/text/json.hpp"
#include "config/text/percent.hpp"
#include "messages/task_output.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/views/task_view.hpp"
#include "runtime/cli/render/text.hpp"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include <algorithm>
#include <memory>
#include <ostream>
#include <utility>

namespace overwatch::cli {

namespace {

struct log_options {
  std::string id;
  bool follow = false;
  bool raw = false;
  uint32_t tail = 0; // 0: all
  std::string search;
};

std::string log_path(const std::string& id) { return "/tasks/" + percent_encode(id) + "/logs"; }

// What a handler gave with a line of its log, as it gave it.
std::string log_data_of(const boost::json::value& entry) {
  const auto* data = find_field(entry, "data");
  if (data == nullptr || data->is_null())
    return {};
  const auto text = if_text(*data);
  return text ? std::string{*text} : json_of(*data);
}

// Further lines are indented, so that none can pass for an entry of its own.
std::string indented_lines(std::string_view text) {
  std::string result;
  for (size_t end = 0; (end = text.find('\n')) != std::string_view::npos; text.remove_prefix(end + 1))
    result += printable(text.substr(0, end)) + (end + 1 < text.size() ? "\n    " : "");
  return result + printable(text);
}

uint64_t visit_entries(const boost::json::value& page, uint64_t after, const log_visitor& visit) {
  for (const auto& entry : list_of(page, "entries")) {
    after = std::max(after, count_of(entry, "sequence"));
    visit(entry);
  }
  return std::max(after, count_of(page, "next"));
}

uint64_t read_log_pages(const rest_client& client, const std::string& id, uint64_t after, const std::string& search,
                        const log_visitor& visit) {
  const auto path = log_path(id) + "?oldest=true&limit=" + std::to_string(output_request::max_limit) +
                    (search.empty() ? "" : "&q=" + percent_encode(search));
  for (auto more = true; more;) {
    const auto page = content_of(client.request("GET", path + "&after=" + std::to_string(after)));
    after = visit_entries(page, after, visit);
    more = is_true(page, "more");
  }
  return after;
}

uint64_t read_chosen_entries(const rest_client& client, const std::string& id, const log_options& x,
                             const log_visitor& visit) {
  if (x.tail > 0)
    return visit_entries(content_of(client.request("GET", log_path(id) + "?limit=" + std::to_string(x.tail))), 0,
                         visit);
  return x.search.empty() ? read_log(client, id, 0, visit) : read_log_pages(client, id, 0, x.search, visit);
}

exit_code show_log(const command_context& context, const log_options& x) {
  const auto client = context.client();
  const auto id = whole_id(client, x.id);
  if (x.follow)
    return outcome_of(content_of(follow_task(context, client, id, std::nullopt)));
  auto& out = context.console.out;
  if (context.options.json) {
    auto opening = R"({"id":)" + json_of(boost::json::value(id)) + R"(,"entries":[)";
    auto separator = opening; // nothing is printed if the first request fails
    const auto next = read_chosen_entries(
      client, id, x, [&](const auto& entry) { out << std::exchange(separator, ",") << json_of(entry); });
    out << (separator == opening ? opening : "") << R"(],"next":)" << next << "}\n";
  } else if (x.raw) {
    read_chosen_entries(client, id, x, [&](const auto& entry) {
      out << text_of(entry, "message") << (log_data_of(entry) == continued_line ? "" : "\n");
    });
  } else {
    log_printer printer{context.console};
    read_chosen_entries(client, id, x, [&](const auto& entry) {
      printer.print(entry);
      if (!x.search.empty()) // the next match is not its continuation
        printer.end_line();
    });
    printer.end_line();
  }
  return exit_code::good;
}

} // namespace

// The first request is one that every release understands; it is enough for a short log.
uint64_t read_log(const rest_client& client, const std::string& id, uint64_t after, const log_visitor& visit) {
  const auto newest = content_of(client.request("GET", log_path(id) + "?after=" + std::to_string(after)));
  return is_true(newest, "more") ? read_log_pages(client, id, after, {}, visit) : visit_entries(newest, after, visit);
}

void log_printer::print(const boost::json::value& entry) {
  auto& out = console_.out;
  if (!std::exchange(in_line_, true)) {
    const auto level = text_of(entry, "level");
    const auto shade = level == "error" ? colour::red : level == "warning" ? colour::yellow : colour::plain;
    out << paint(console_, colour::dim, printable(short_time(text_of(entry, "time")))) << "  "
        << paint(console_, shade, pad(printable(level), 7)) << "  ";
  }
  out << indented_lines(text_of(entry, "message"));
  const auto data = log_data_of(entry);
  if (data == continued_line)
    return;
  if (!data.empty())
    out << "  " << paint(console_, colour::dim, indented_lines(data));
  end_line();
}

void log_printer::end_line() {
  if (std::exchange(in_line_, false))
    console_.out << '\n';
}

void add_log_command(CLI::App& app, command_context& context) {
  auto options = std::make_shared<log_options>();
  auto* command = app.add_subcommand("logs", "Print a task's log");
  command->add_option("ID", options->id, "Task id")->required();
  auto* follow =
    command->add_flag("-f,--follow", options->follow,
                      "Stream lines and progress until the task finishes; exit code 1 unless it completes");
  auto* tail = command->add_option("-n,--tail", options->tail, "Print only this many of the newest lines")
                 ->check(CLI::Range(uint32_t{1}, output_request::max_limit))
                 ->excludes(follow);
  command->add_option("--search", options->search, "Print only lines that contain this text, ignoring case")
    ->excludes(follow, tail);
  command->add_flag("--raw", options->raw, "Print only the text of each line, unescaped, without time and level")
    ->excludes(follow);
  command->footer("Example:\n  overwatch logs 019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64 --follow");
  runs(command, context, [&context, options] { return show_log(context, *options); });
}

} // namespace overwatch::cli
