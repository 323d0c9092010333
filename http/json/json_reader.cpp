#include "http/json/json_reader.hpp"

#include "config/text/json_scan.hpp"
#include "config/text/strings.hpp"
#include "http/json/json_text.hpp"
#include "http/json/time_text.hpp"
#include "messages/front_bytes.hpp"

#include <algorithm>
#include <cmath>

namespace overwatch::http {

namespace {

constexpr size_t shown_value_bytes = 80;  // of a wrong value in an error
constexpr size_t nearest_names = 5;       // named in the sentence; all of them are in `allowed`
constexpr size_t max_compared_bytes = 64; // of a name that is compared with the allowed ones
constexpr size_t shown_key_bytes = 300;   // of a key in the place of an error; valid keys are shorter
constexpr size_t detailed_entries = 100;  // of a batch

// Cuts at a character of UTF-8.
std::string shortened(std::string_view text, size_t max_bytes = shown_value_bytes) {
  return std::string{front_bytes(text, max_bytes)} + (text.size() > max_bytes ? "..." : "");
}

std::string show(const json::value& value) {
  if (value.is_object())
    return "an object";
  if (const auto* array = value.if_array())
    return array->empty() ? "an array" : "an array of " + std::to_string(array->size());
  auto text = if_text(value);
  if (!text)
    return shortened(json_of(value));
  std::string out;
  append_quoted(out, shortened(*text));
  return out;
}

// The same as JSON, for programs.
std::string shown_json(const json::value& value) {
  auto is_long_number = if_written_number(value) && json_of(value).size() > shown_value_bytes;
  return value.is_object() || value.is_array() || is_long_number ? std::string{} : show(value);
}

void append_pointer_part(std::string& out, std::string_view key) {
  out += '/';
  for (char c : key) {
    if (c == '~')
      out += "~0";
    else if (c == '/')
      out += "~1";
    else
      out += c;
  }
}

} // namespace

std::string place::pointer() const {
  if (parent_ == nullptr)
    return {};
  if (root_ == document::query)
    return shortened(key_, shown_key_bytes);
  auto out = parent_->pointer();
  append_pointer_part(out, is_index_ ? std::to_string(index_) : shortened(key_, shown_key_bytes));
  return out;
}

std::string place::location() const {
  if (parent_ == nullptr)
    return root_ == document::body ? "[\"body\"]" : "[\"query\"]";
  auto out = parent_->location();
  out.back() = ',';
  if (is_index_)
    append_number(out, static_cast<uint64_t>(index_));
  else
    append_quoted(out, shortened(key_, shown_key_bytes));
  return out + ']';
}

error_list error_list::for_entry(size_t refused_before) {
  error_list out;
  out.brief_ = refused_before >= detailed_entries;
  return out;
}

bool error_list::count_if_full() {
  if (errors_.size() < (brief_ ? 1 : max_errors))
    return false;
  ++dropped_;
  return true;
}

void error_list::add(const place& at, std::string_view kind, std::string message, const json::value* value,
                     std::vector<std::string> allowed) {
  if (count_if_full())
    return;
  if (brief_)
    std::vector<std::string>{}.swap(allowed);
  errors_.push_back({at.pointer(), at.location(), std::string{kind}, std::move(message),
                     value == nullptr ? std::string{} : shown_json(*value), std::move(allowed)});
}

std::string error_list::summary() const {
  if (errors_.empty())
    return {};
  const auto& first = errors_.front();
  auto out = first.field.empty() ? first.message : first.field + ": " + first.message;
  if (count() > 1)
    out += " (and " + std::to_string(count() - 1) + " more)";
  return out;
}

void input::refuse(std::string_view expected, std::vector<std::string> allowed) const {
  if (errors.count_if_full())
    return;
  errors.add(at, "value_error", "expected " + std::string{expected} + ", got " + show(value), &value,
             std::move(allowed));
}

bool is_json(std::string_view text) {
  const auto value = scan_json(text, usual_json_depth);
  return value && value->bytes == text.size();
}

bool read_text(const input& in, size_t min_bytes, size_t max_bytes, std::string& out) {
  auto text = if_text(in.value);
  if (!text || text->size() < min_bytes || text->size() > max_bytes) {
    auto expected = "a string of " + std::to_string(min_bytes) + " to " + std::to_string(max_bytes) + " bytes";
    if (text && text->size() > max_bytes)
      in.errors.add(in.at, "value_error", "expected " + expected + ", got " + std::to_string(text->size()) + " bytes");
    else
      in.refuse(expected);
    return false;
  }
  out = *text;
  return true;
}

bool read_integer(const input& in, int64_t min, int64_t max, int64_t& out) {
  auto number = integer_of(in.value);
  if (!number || *number < min || *number > max) {
    in.refuse("an integer from " + std::to_string(min) + " to " + std::to_string(max));
    return false;
  }
  out = *number;
  return true;
}

bool read_number(const input& in, double min, double max, double& out) {
  auto number = number_of(in.value);
  if (!number || !(*number >= min && *number <= max)) {
    std::string expected = "a number from ";
    append_number(expected, min);
    expected += " to ";
    append_number(expected, max);
    in.refuse(expected);
    return false;
  }
  out = *number;
  return true;
}

bool read_boolean(const input& in, bool& out) {
  const auto* boolean = in.value.if_bool();
  if (boolean == nullptr) {
    in.refuse("true or false");
    return false;
  }
  out = *boolean;
  return true;
}

bool read_texts(const input& in, size_t max_entries, size_t max_bytes, std::vector<std::string>& out) {
  const auto* array = in.value.if_array();
  if (array == nullptr || array->size() > max_entries) {
    in.refuse("an array of at most " + std::to_string(max_entries) + " strings");
    return false;
  }
  std::vector<std::string> result(array->size());
  bool ok = true;
  for (size_t i = 0; i < array->size(); ++i)
    ok = read_text({(*array)[i], in.at.child(i), in.errors}, 1, max_bytes, result[i]) && ok;
  if (ok)
    out = std::move(result);
  return ok;
}

bool read_text_map(const input& in, size_t max_entries, size_t max_bytes, std::map<std::string, std::string>& out) {
  const auto* object = in.value.if_object();
  if (object == nullptr || object->size() > max_entries) {
    in.refuse("an object of at most " + std::to_string(max_entries) + " strings");
    return false;
  }
  bool ok = true;
  for (const auto& member : *object) {
    std::string key{member.key().data(), member.key().size()};
    auto at = in.at.child(key);
    if (key.empty() || key.size() > max_bytes) {
      in.errors.add(at, "value_error", "expected a key of 1 to " + std::to_string(max_bytes) + " bytes");
      ok = false;
      continue;
    }
    ok = read_text({member.value(), at, in.errors}, 0, max_bytes, out[key]) && ok;
  }
  return ok;
}

bool read_time(const input& in, timestamp now, timestamp& out) {
  auto text = if_text(in.value);
  auto time = text ? parse_time(*text, now) : std::nullopt;
  if (!time) {
    in.refuse("a time such as \"2026-11-22T05:06:07Z\" (UTC if it has no offset) or \"+5m\"");
    return false;
  }
  out = *time;
  return true;
}

bool read_id(const input& in, task_id& out) {
  auto text = if_text(in.value);
  auto id = text ? parse_task_id(*text) : std::nullopt;
  if (!id || id->is_nil() || *id == task_id{~0ULL, ~0ULL}) {
    in.refuse("a UUID that is not all 0 or all f (omit the id to generate one)");
    return false;
  }
  out = *id;
  return true;
}

bool read_duration(const input& in, milliseconds min, milliseconds max, milliseconds& out) {
  std::optional<milliseconds> duration;
  if (auto text = if_text(in.value))
    duration = parse_duration(*text);
  else if (auto seconds = number_of(in.value);
           seconds && *seconds >= 0 && *seconds <= std::chrono::duration<double>(max).count())
    duration = milliseconds{std::llround(*seconds * 1000)};
  if (!duration || *duration < min || *duration > max) {
    in.refuse("a number of seconds, or a string such as \"30s\", \"5m\", \"2h\", \"1d\", \"250ms\"; from " +
              std::to_string(min.count()) + "ms to " + std::to_string(max.count() / 1000) + "s");
    return false;
  }
  out = *duration;
  return true;
}

bool find_name(const input& in, const std::string_view* names, size_t count, size_t& position) {
  auto text = if_text(in.value);
  for (size_t i = 0; text && i < count; ++i)
    if (strings::equals_ignoring_case(*text, names[i])) {
      position = i;
      return true;
    }
  const std::vector<std::string> allowed(names, names + count);
  in.refuse("one of " + strings::join(allowed, ", "), allowed);
  return false;
}

void refuse_missing(const place& object, error_list& errors, std::string_view name) {
  errors.add(object.child(name), "missing", "this field is required");
}

void refuse_unknown(const place& at, error_list& errors, std::string_view name, std::vector<std::string> allowed) {
  if (errors.count_if_full())
    return;
  std::vector<std::pair<size_t, size_t>> nearest; // distance, position in `allowed`
  for (size_t i = 0; i < allowed.size(); ++i)
    nearest.emplace_back(
      strings::edit_distance(strings::lower(name.substr(0, max_compared_bytes)), strings::lower(allowed[i])), i);
  std::sort(nearest.begin(), nearest.end());
  std::string message = "unknown field; the closest allowed fields: ";
  for (size_t i = 0; i < std::min(nearest.size(), nearest_names); ++i)
    message.append(i == 0 ? "" : ", ").append(allowed[nearest[i].second]);
  errors.add(at, "extra_forbidden", std::move(message), nullptr, std::move(allowed));
}

} // namespace overwatch::http
