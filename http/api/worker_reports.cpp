#include "http/api/worker_reports.hpp"

#include "config/text/encoding.hpp"
#include "messages/front_bytes.hpp"
#include "messages/steps.hpp"
#include "messages/unstarted_attempt.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cmath>
#include <utility>

namespace overwatch::http {

namespace {

// -- repairing the text ----------------------------------------------------------

constexpr size_t report_entry_depth = 3;                 // as in {"attempts": [{"result": ...}]}
constexpr const char* repaired_mark = "result_repaired"; // a member that only exists between the functions below

// Of a `\uXXXX` at the front of `text`; 0 if there is none.
unsigned escaped_code_unit(std::string_view text) {
  constexpr size_t size = 6;
  unsigned unit = 0;
  if (text.size() < size || !text.starts_with("\\u"))
    return 0;
  return std::from_chars(text.data() + 2, text.data() + size, unit, 16).ptr == text.data() + size ? unit : 0;
}

// Moves one string literal from the front of `text` to `out`. Returns true if it had to be changed.
bool repair_json_string(std::string_view& text, std::string& out) {
  auto is_high = [](unsigned unit) { return unit >= 0xD800 && unit < 0xDC00; };
  auto is_low = [](unsigned unit) { return unit >= 0xDC00 && unit < 0xE000; };
  bool is_changed = false;
  out += '"';
  text.remove_prefix(1);
  for (bool closed = false; !text.empty() && !closed;) {
    closed = text.front() == '"';
    auto size = text.front() == '\\' ? std::min<size_t>(2, text.size()) : character_size(text);
    auto is_valid = size > 0 && static_cast<unsigned char>(text.front()) >= ' ';
    if (auto unit = escaped_code_unit(text); is_high(unit) || is_low(unit)) {
      is_valid = is_high(unit) && is_low(escaped_code_unit(text.substr(6)));
      size = is_valid ? 12 : 6;
    }
    out += is_valid ? text.substr(0, size) : "\uFFFD";
    is_changed = is_changed || !is_valid;
    text.remove_prefix(std::max<size_t>(size, 1));
  }
  return is_changed;
}

size_t size_of_nonfinite(std::string_view text) {
  for (const std::string_view word : {"NaN", "Infinity", "-Infinity"})
    if (text.starts_with(word))
      return word.size();
  return 0;
}

// Adds `repaired_mark` to each entry whose `result` had to be changed.
std::string repaired_json(std::string_view text) {
  std::string out;
  std::string too_deep; // discarded
  size_t depth = 0;
  bool in_result = false;
  bool is_result_changed = false;
  while (!text.empty()) {
    const auto next = text.front();
    if ((next == '[' || next == '{') && ++depth == usual_json_depth + 1)
      out += "null";
    if (next == '}' && depth == report_entry_depth && std::exchange(is_result_changed, false))
      out += std::string{",\""} + repaired_mark + "\":true";
    if (depth < report_entry_depth || (depth == report_entry_depth && next == ','))
      in_result = false;
    else if (depth == report_entry_depth && text.starts_with("\"result\""))
      in_result = true;
    auto is_changed = depth > usual_json_depth;
    auto& target = is_changed ? too_deep : out;
    if (next == '"') {
      is_changed = repair_json_string(text, target) || is_changed;
    } else if (auto size = size_of_nonfinite(text); size > 0) {
      target += "null";
      is_changed = true;
      text.remove_prefix(size);
    } else {
      target += next;
      text.remove_prefix(1);
    }
    is_result_changed = is_result_changed || (in_result && is_changed);
    if ((next == ']' || next == '}') && depth > 0)
      --depth;
  }
  return out;
}

json::value* member_in(json::value& object, const char* name) {
  return object.is_object() ? object.get_object().if_contains(name) : nullptr;
}

void fail_repaired_results(json::value* items) {
  if (items == nullptr || !items->is_array())
    return;
  for (auto& item : items->get_array()) {
    if (!item.is_object() || item.get_object().erase(repaired_mark) == 0)
      continue;
    if (const auto* status = member_in(item, "status"); status != nullptr && if_text(*status) != "completed")
      continue;
    auto& fields = item.get_object();
    fields.erase("result");
    fields["status"] = "failed";
    fields["retryable"] = false;
    fields["message"] = "the result is not valid JSON: it has NaN, Infinity, text that is not Unicode, or too many "
                        "levels of nesting; convert these before returning it";
  }
}

// -- fields ----------------------------------------------------------------------

std::string diagnostic_text(const json::value& value) {
  if (auto text = if_text(value))
    return std::string{*text};
  return value.is_null() ? std::string{} : json_of(value);
}

log_level nearest_log_level(std::string name) {
  for (auto& c : name)
    c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (name == "warn")
    return log_level::warning;
  if (name == "critical" || name == "fatal")
    return log_level::error;
  return parse_name<log_level>(log_level_names, name).value_or(log_level::info);
}

log_entry reported_line(const json::value& value) {
  log_entry line;
  const auto* object = value.if_object();
  if (object == nullptr) {
    line.message = diagnostic_text(value);
    return line;
  }
  if (const auto* level = object->if_contains("level"))
    line.level = nearest_log_level(diagnostic_text(*level));
  if (const auto* data = object->if_contains("data"))
    append_json(line.data, *data);
  if (const auto* message = object->if_contains("message"))
    line.message = diagnostic_text(*message);
  else if (line.data.empty())
    line.message = json_of(value);
  return line;
}

void read_reported_lines(const input& in, std::vector<log_entry>& out) {
  const auto* array = in.value.if_array();
  if (array == nullptr) {
    if (!in.value.is_null())
      out.push_back(reported_line(in.value));
    return;
  }
  size_t first = 0;
  if (array->size() > worker_limits::lines) { // the notice replaces one more line
    first = array->size() - worker_limits::lines + 1;
    auto& notice = out.emplace_back();
    notice.level = log_level::warning;
    notice.message = std::to_string(first) + " lines were dropped here: one request carries " +
                     std::to_string(worker_limits::lines) + " lines of an attempt";
  }
  out.reserve(out.size() + array->size() - first);
  for (auto i = first; i < array->size(); ++i)
    out.push_back(reported_line((*array)[i]));
}

template <class Report>
void read_percent(const input& in, Report& x) {
  if (auto percent = number_of(in.value))
    x.percent = std::clamp(*percent, 0.0, 100.0);
}

constexpr std::array<field_rule<attempt_beat>, 5> beat_rules{{
  {"id", [](const input& in, attempt_beat& x) { read_claimed_id(in, x.id); }},
  {"token", [](const input& in, attempt_beat& x) { read_attempt_token(in, x.fence); }},
  {"progress", read_percent<attempt_beat>},
  {"message", [](const input& in, attempt_beat& x) { read_diagnostic(in, x.message); }},
  {"log", [](const input& in, attempt_beat& x) { read_reported_lines(in, x.lines); }},
}};

void read_outcome_status(const input& in, worker_outcome& x) {
  enum class status : uint8_t { completed, failed, released, suspended, unstarted };
  static constexpr std::array<std::string_view, 5> names{"completed", "failed", "released", "suspended", "unstarted"};
  auto found = status::completed;
  read_name(in, names, found);
  x.how.completed = found == status::completed;
  x.released = found != status::completed && found != status::failed;
  if (found == status::suspended)
    x.how.message = suspension_message;
  if (found == status::unstarted)
    x.how.message = unstarted_message;
}

// A number is clamped, because handlers compute it from dates that other services send.
void read_retry_after(const input& in, worker_outcome& x) {
  milliseconds delay{0};
  if (auto seconds = number_of(in.value))
    x.retry_after = milliseconds{
      std::llround(std::clamp(*seconds * 1000, 0.0, static_cast<double>(worker_limits::retry_after.count())))};
  else if (!in.value.is_null() && read_duration(in, milliseconds{0}, worker_limits::retry_after, delay))
    x.retry_after = delay;
}

constexpr std::array<field_rule<worker_outcome>, 11> outcome_rules{{
  {"id", [](const input& in, worker_outcome& x) { read_claimed_id(in, x.how.id); }},
  {"token", [](const input& in, worker_outcome& x) { read_attempt_token(in, x.how.fence); }},
  {"status", read_outcome_status},
  {"result", [](const input& in, worker_outcome& x) { append_json(x.how.result, in.value); }},
  {"message",
   [](const input& in, worker_outcome& x) {
     if (x.how.message != suspension_message && x.how.message != unstarted_message)
       read_diagnostic(in, x.how.message);
   }},
  {"retryable", [](const input& in, worker_outcome& x) { read_boolean(in, x.how.retryable); }},
  {"retry_after", read_retry_after},
  {"progress", read_percent<worker_outcome>},
  {"progress_message", [](const input& in, worker_outcome& x) { read_diagnostic(in, x.progress_message); }},
  {"execution_time", [](const input& in, worker_outcome& x) { read_execution_time(in, x.how.execution); }},
  {"log", [](const input& in, worker_outcome& x) { read_reported_lines(in, x.how.lines); }},
}};

listed_attempt listing_of_beat(const attempt_beat& x) { return {x.id, x.fence, {}}; }
listed_attempt listing_of_outcome(const worker_outcome& x) { return {x.how.id, x.how.fence, {}}; }

} // namespace

void read_attempt_token(const input& in, fencing_token& out) {
  std::string text;
  if (!read_text(in, 3, 32, text))
    return;
  const auto* end = text.data() + text.size();
  fencing_token token;
  auto epoch = std::from_chars(text.data(), end, token.epoch);
  if (epoch.ec == std::errc{} && epoch.ptr != end && *epoch.ptr == '.') {
    auto attempt = std::from_chars(epoch.ptr + 1, end, token.attempt);
    if (attempt.ec == std::errc{} && attempt.ptr == end) {
      out = token;
      return;
    }
  }
  in.refuse("the token of a claimed attempt");
}

void read_claimed_id(const input& in, task_id& out) {
  constexpr size_t id_bytes = 36;
  const auto text = if_text(in.value);
  if (auto id = text && text->size() == id_bytes ? parse_task_id(*text) : std::nullopt)
    out = *id;
  else
    in.refuse("the id of a claimed task");
}

void read_diagnostic(const input& in, std::string& out) {
  out = diagnostic_text(in.value);
  out.resize(front_bytes(out, task_limits::message_bytes).size());
}

void read_execution_time(const input& in, std::chrono::microseconds& out) {
  constexpr double most = 1e9;
  if (auto seconds = number_of(in.value); seconds && *seconds > 0 && *seconds <= most)
    out = std::chrono::microseconds{static_cast<int64_t>(*seconds * 1e6)};
}

void read_heartbeats(const input& in, attempt_list<attempt_beat>& out) {
  read_attempt_list(in, {worker_limits::attempts, listing_of_beat}, beat_rules, out);
}

void read_outcomes(const input& in, attempt_list<worker_outcome>& out) {
  read_attempt_list(in, {worker_limits::attempts, listing_of_outcome}, outcome_rules, out);
}

std::optional<syntax_error> parse_worker_report(std::string_view text, json::value& out) {
  auto error = parse_bounded_json(text, out.storage(), out, opaque_members{"result", report_entry_depth});
  if (!error)
    return std::nullopt;
  if (parse_bounded_json(repaired_json(text), {}, out))
    return error;
  for (const auto* name : {"attempts", "finish"})
    fail_repaired_results(member_in(out, name));
  return std::nullopt;
}

// The two numbers are an implementation detail; clients treat the token as opaque.
std::string token_of(const fencing_token& fence) {
  return std::to_string(fence.epoch) + '.' + std::to_string(fence.attempt);
}

} // namespace overwatch::http
