#include "http/api/batch.hpp"

#include "config/text/json_scan.hpp"
#include "config/text/strings.hpp"
#include "http/api/batch_admission.hpp"
#include "http/api/blocking_call.hpp"
#include "http/api/door_limits.hpp"
#include "http/json/json_text.hpp"
#include "http/api/service.hpp"
#include "http/json/task_reader.hpp"

#include <algorithm>

/// Many tasks in one request.
namespace overwatch::http {

namespace {

constexpr std::string_view blanks = " \t\r\n";

std::vector<std::string_view> split_lines(std::string_view body, size_t limit) {
  std::vector<std::string_view> out;
  while (!body.empty() && out.size() <= limit) {
    auto end = body.find('\n');
    if (auto line = strings::trim(body.substr(0, end), blanks); !line.empty())
      out.push_back(line);
    body.remove_prefix(end == std::string_view::npos ? body.size() : end + 1);
  }
  return out;
}

// What became of one entry: exactly one of the two.
struct entry {
  std::optional<submission> task; // moved from once it is submitted
  problem refusal;
};

entry read_entry(std::string_view text, timestamp time, const request& x, size_t refused_before) {
  std::optional<syntax_error> syntax;
  auto errors = error_list::for_entry(refused_before);
  auto task = parse_task(text, time, syntax, errors);
  if (task) {
    auto refused = limit_task(x.who, *task);
    add_trace_context(x.trace, *task);
    return refused ? entry{std::nullopt, std::move(*refused)} : entry{std::move(task), {}};
  }
  return {std::nullopt, syntax ? to_problem(entry_syntax_error(text, std::move(*syntax))) : to_problem(errors)};
}

// A task is an object, so what begins with a bracket is an array whatever it is called.
bool is_lines(std::string_view body, std::string_view content_type) {
  auto start = body.find_first_not_of(blanks);
  if (start == std::string_view::npos || body[start] == '{')
    return true;
  return body[start] != '[' && content_type.substr(0, 20) == "application/x-ndjson";
}

// When the whole batch met the same obstacle, the answer is that obstacle with its status.
const problem* common_obstacle(const std::vector<entry>& entries) {
  const auto& first = entries.front().refusal;
  if (first.status != 429 && first.status != 503 && first.status != 504 && first.status != 507)
    return nullptr;
  for (const auto& x : entries)
    if (x.refusal.status != first.status)
      return nullptr;
  return &first;
}

response batch_answer(const std::vector<entry>& entries, const std::vector<submit_receipt>& receipts) {
  constexpr size_t usual_entry_bytes = 96;
  const auto accepted = static_cast<size_t>(
    std::count_if(entries.begin(), entries.end(), [](const entry& x) { return x.refusal.code.empty(); }));
  response out;
  out.body.reserve((entries.size() + 1) * usual_entry_bytes);
  object_writer all{out.body};
  auto& list = all.integer("accepted", accepted).integer("refused", entries.size() - accepted).member("tasks");
  size_t index = 0;
  append_array(list, entries, [&](const entry& x) {
    const auto& receipt = receipts[index];
    object_writer json{list};
    if (x.refusal.code.empty()) {
      json.text("id", to_string(receipt.id))
        .text("status", name_of(receipt.status))
        .boolean("existing", receipt.existing)
        .integer("index", index);
    } else {
      append_problem(json.member("error"), x.refusal);
      json.integer("index", index);
    }
    json.close();
    ++index;
  });
  all.close();
  return out;
}

struct parsed_batch {
  batch_admission::permit permit;
  std::vector<entry> entries;
  submit_request valid{.tasks = {}, .client = 0}; // a connection has one request at a time
};

// Returns the response to a body that is refused as a whole.
std::optional<response> read_batch(service& s, const request& x, parsed_batch& out) {
  auto body = without_mark(x.body);
  auto reason = why_not_utf8(body.substr(0, 2)); // the rest is looked at entry by entry
  if (!reason.empty())
    return error_response(400, "malformed", "not JSON: " + reason);
  auto texts = split_batch(body, is_lines(body, x.content_type), max_submit_tasks, reason);
  if (!texts)
    return error_response(400, "malformed", reason);
  if (texts->empty() || texts->size() > max_submit_tasks) {
    error_list errors;
    errors.add(place{}, "value_error", "expected 1 to " + std::to_string(max_submit_tasks) + " tasks");
    return error_response(errors);
  }
  auto admitted = s.batches->enter({texts->size(), body.size()});
  if (!admitted)
    return error_response(admitted.error());
  auto& [permit, entries, batch] = out;
  permit = std::move(*admitted);
  auto time = now();
  entries.reserve(texts->size());
  batch.tasks.reserve(texts->size());
  for (auto text : *texts) {
    entries.push_back(read_entry(text, time, x, entries.size() - batch.tasks.size()));
    if (entries.back().task)
      batch.tasks.push_back(std::move(*entries.back().task)); // the gateway would copy a task that is shared
  }
  return std::nullopt;
}

response batch_response(std::vector<entry>& entries, caf::expected<submit_reply> reply) {
  if (!reply)
    return error_response(reply.error());
  auto sent = std::count_if(entries.begin(), entries.end(), [](const entry& x) { return x.task.has_value(); });
  if (reply->receipts.size() != static_cast<size_t>(sent))
    return error_response(500, "internal", "the runtime returned the wrong number of receipts");
  std::vector<submit_receipt> receipts(entries.size());
  size_t next = 0;
  for (size_t i = 0; i < entries.size(); ++i) {
    if (!entries[i].task)
      continue;
    receipts[i] = std::move(reply->receipts[next++]);
    if (receipts[i].error)
      entries[i].refusal = to_problem(receipts[i].error);
  }
  if (const auto* obstacle = common_obstacle(entries))
    return error_response(*obstacle);
  return batch_answer(entries, receipts);
}

response create_tasks(service& s, const request& x) {
  auto batch = std::make_shared<parsed_batch>();
  if (auto refused = read_batch(s, x, *batch))
    return std::move(*refused);
  if (batch->valid.tasks.empty())
    return batch_response(batch->entries, submit_reply{});
  response out;
  out.later = [&s, batch](const client_ptr& client) {
    s.ask_for<submit_reply>(client, std::move(batch->valid), milliseconds{0}, [batch, client](auto reply) {
      auto answer = batch_response(batch->entries, std::move(reply));
      *batch = {}; // the client may be slow to read the response
      client->answer(std::move(answer));
    });
  };
  return out;
}

} // namespace

std::optional<std::vector<std::string_view>> split_batch(std::string_view body, bool lines, size_t limit,
                                                         std::string& problem) {
  if (lines)
    return split_lines(body, limit);
  auto text = strings::trim(body, blanks);
  if (text.empty() || text.front() != '[') {
    problem = "expected a JSON array of tasks, or one task per line (application/x-ndjson)";
    return std::nullopt;
  }
  std::vector<std::string_view> out;
  size_t depth = 0;
  size_t start = 1;
  for (size_t i = 0; i < text.size(); ++i) {
    switch (text[i]) {
    case '"':
      i = end_of_json_string(text, i);
      if (i == std::string_view::npos) {
        problem = "not JSON: the array ends inside a string";
        return std::nullopt;
      }
      break;
    case '[':
    case '{':
      ++depth;
      break;
    case ',':
      if (depth == 1) {
        out.push_back(strings::trim(text.substr(start, i - start), blanks));
        start = i + 1;
        if (out.size() > limit)
          return out;
      }
      break;
    case ']':
    case '}':
      if (--depth > 0)
        break;
      if (i + 1 != text.size() || text[i] != ']') {
        problem = "not JSON: data follows the array, or its closing bracket is wrong";
        return std::nullopt;
      }
      if (auto last = strings::trim(text.substr(start, i - start), blanks); !last.empty() || !out.empty())
        out.push_back(last);
      return out;
    default:
      break;
    }
  }
  problem = "not JSON: the array is not closed";
  return std::nullopt;
}

syntax_error entry_syntax_error(std::string_view text, syntax_error found) {
  if (text.empty())
    return {"not JSON: the array has an extra comma, such as one after its last task; remove it. No task is missing"};
  if (text.back() == ',')
    return {"not JSON: the line ends with a comma; write one whole task per line, without a comma after it"};
  return found;
}

std::vector<route> batch_routes() {
  return {
    route{"POST", "/api/overwatch/tasks/batch", needs::task_operator, blocking<create_tasks>}
      .named("createTasks", "Submit up to 10,000 tasks")
      .tagged("tasks")
      .details("Responds once all accepted tasks are durable. If every task is rejected for the same lack of disk "
               "space or capacity, that error is returned.")
      .needs_body("CreateTasksRequest")
      .example(R"([{"name": "One", "task_type": "noop"}, {"name": "Two", "task_type": "noop", "priority": 1}])")
      .as("application/x-ndjson",
          R"({"type": "string", "description": "One task (NewTask) per line; empty lines are skipped."})")
      .example(R"("{\"name\":\"One\",\"task_type\":\"noop\"}\n{\"name\":\"Two\",\"task_type\":\"noop\"}\n")")
      .returns(200, "BatchReply", "Each task is accepted or rejected individually.")
      .example(R"({"accepted": 1, "refused": 1, "tasks": [{"id": "01a201dd-1ea5-7000-8000-3530ffd7c7f1",
        "status": "queued", "existing": false, "index": 0}, {"error": {"code": "invalid",
        "message": "/name: this field is needed", "errors": [{"field": "/name",
        "message": "this field is needed", "value": null, "allowed": []}]}, "index": 1}]})")
      .fails_with({507})
      .with_body_size(body_size::batch)
      .unaudited()
      .with_fast_path(create_tasks),
  };
}

} // namespace overwatch::http
