#include "messages/failure_groups.hpp"

#include "messages/fnv1a.hpp"
#include "messages/front_bytes.hpp"
#include "messages/hold_choices.hpp"
#include "messages/retry.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <map>
#include <tuple>
#include <utility>

namespace overwatch {

namespace {

constexpr std::string_view pattern_wildcard = "<*>";
constexpr std::string_view group_id_digits = "0123456789abcdef";
constexpr size_t group_type_digits = 8;
constexpr size_t group_error_digits = failure_group_id_bytes - group_type_digits;

bool is_decimal(char c) { return c >= '0' && c <= '9'; }

bool is_alphanumeric(char c) {
  return is_decimal(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || static_cast<unsigned char>(c) >= 0x80;
}

// Ids, times, addresses, paths and URLs are one word each. Punctuation at its end is not part of it.
size_t word_length(std::string_view text) {
  constexpr std::string_view inner = "_-.:/\\@+%~?&#";
  if (!is_alphanumeric(text.front()) && text.front() != '/')
    return 0;
  size_t length = 1;
  for (size_t i = 1; i < text.size(); ++i) {
    if (is_alphanumeric(text[i]))
      length = i + 1;
    else if (!inner.contains(text[i]))
      break;
  }
  return length;
}

bool equals_lower_case(std::string_view word, std::string_view lower) {
  return std::ranges::equal(word, lower,
                            [](char a, char b) { return (a >= 'A' && a <= 'Z' ? a - 'A' + 'a' : a) == b; });
}

// `HTTP 503`, `exit status 2`, or `550 mailbox unavailable`: another code is another failure.
bool is_status_code(std::string_view word, std::string_view previous) {
  constexpr std::array<std::string_view, 8> labels{"http",  "smtp",   "status", "code",
                                                   "errno", "signal", "exit",   "error"};
  if (word.size() > 3 || !std::ranges::all_of(word, is_decimal))
    return false;
  if (previous.empty())
    return word.size() == 3;
  return std::ranges::any_of(labels, [&](auto label) { return equals_lower_case(previous, label); });
}

void append_pattern_word(std::string& out, std::string_view word, std::string_view previous) {
  constexpr auto none = std::string_view::npos;
  if (auto scheme = word.find("://"); scheme != none) { // the host tells which service failed
    auto path = word.find_first_of("/?#", scheme + 3);
    out += word.substr(0, path);
    if (path != none)
      out.append("/").append(pattern_wildcard);
    return;
  }
  auto is_path = word.size() > 1 && (word.front() == '/' || std::count(word.begin(), word.end(), '/') > 1);
  auto varies = is_path || word.find_first_of("@\\") != none || std::ranges::any_of(word, is_decimal);
  out += varies && !is_status_code(word, previous) ? pattern_wildcard : word;
}

// Python prints the exception last, other languages first.
std::string_view significant_line(std::string_view message) {
  constexpr std::string_view blanks = " \t\r\n";
  constexpr std::string_view traceback = "Traceback (";
  auto first = message.find_first_not_of(blanks);
  if (first == std::string_view::npos)
    return {};
  message = message.substr(first, message.find_last_not_of(blanks) + 1 - first);
  if (message.starts_with(traceback))
    return message.substr(message.rfind('\n') + 1);
  return message.substr(0, message.find_first_of("\r\n"));
}

void append_group_hash(std::string& out, std::string_view text, uint8_t salt, size_t count) {
  auto hash = fnv1a{fnv1a::standard_basis ^ salt}.add(text).value();
  hash ^= hash >> 32;
  for (size_t i = 0; i < count; ++i, hash >>= 4)
    out += group_id_digits[hash & 15];
}

} // namespace

std::string error_pattern(std::string_view message) {
  constexpr auto none = std::string_view::npos;
  std::string out;
  std::string_view previous;
  auto in_json = false; // its strings are the message
  for (auto rest = significant_line(message); !rest.empty() && out.size() <= failure_limits::pattern_bytes;) {
    auto c = rest.front();
    auto length = word_length(rest);
    auto opens = (c == '"' || c == '\'' || c == '`') && (out.empty() || !is_alphanumeric(out.back()));
    auto closing = opens && !in_json ? rest.find(c, 1) : none;
    if (length > 0) {
      append_pattern_word(out, rest.substr(0, length), previous);
      previous = rest.substr(0, length);
    } else if (closing != none) {
      length = closing + 1;
      out.append(1, c).append(previous == "command" ? rest.substr(1, closing - 1) : pattern_wildcard).append(1, c);
      previous = pattern_wildcard;
    } else {
      length = 1;
      in_json |= c == '{';
      out += c;
    }
    rest.remove_prefix(length);
  }
  out.resize(front_bytes(out, failure_limits::pattern_bytes).size());
  return out;
}

std::string failure_group_id(std::string_view task_type, violation kind, std::string_view pattern) {
  auto id = failure_group_prefix(task_type);
  append_group_hash(id, pattern, static_cast<uint8_t>(static_cast<uint8_t>(kind) << 5), group_error_digits);
  return id;
}

bool is_failure_group_id(std::string_view text) {
  return text.size() == failure_group_id_bytes && text.find_first_not_of(group_id_digits) == std::string_view::npos;
}

std::string failure_group_prefix(std::string_view task_type) {
  std::string prefix;
  append_group_hash(prefix, task_type, 0, group_type_digits);
  return prefix;
}

bool may_be_in_group(std::string_view task_type, std::string_view group) {
  return group.substr(0, group_type_digits) == failure_group_prefix(task_type);
}

bool is_open_failure(const task_spec& spec) {
  auto link = spec.further.get(retried_by);
  return !spec.further.get(dropped_by) && (!link || (link->status != task_status::completed && !link->superseded));
}

bool has_unfinished_retry(const task_spec& spec) {
  auto link = spec.further.get(retried_by);
  return link && !is_terminal(link->status);
}

void count_failure(failure_group& group, timestamp time, bool retrying, timestamp end) {
  if (group.count++ == 0) {
    group.first_seen = time;
    group.trend.resize(failure_limits::trend_hours);
  }
  group.retrying += retrying ? 1 : 0;
  group.first_seen = std::min(group.first_seen, time);
  auto age = static_cast<size_t>(std::max<int64_t>(0, (end - time) / std::chrono::hours{1}));
  if (age < group.trend.size())
    ++group.trend[group.trend.size() - 1 - age];
}

void set_example(failure_group& group, const task_record& task) {
  group.task_type = task.spec.task_type;
  group.kind = task.state.error.kind;
  group.pattern = error_pattern(task.state.error.message);
  group.example_name = task.spec.name;
  group.example_message = task.state.error.message;
  group.example_workflow = task.spec.workflow;
}

bool add_newest(failure_group& group, const failed_task& task) {
  auto& list = group.newest;
  auto is_newer = [](const failed_task& a, const failed_task& b) {
    return std::tie(b.time, b.id) < std::tie(a.time, a.id);
  };
  auto place = std::ranges::upper_bound(list, task, is_newer);
  auto is_first = place == list.begin();
  list.insert(place, task);
  if (list.size() > failure_limits::listed_tasks)
    list.pop_back();
  return is_first;
}

void add_failures(failure_page& all, failure_page&& one) {
  auto added = std::move(one);
  all.examined += added.examined;
  all.complete = all.complete && added.complete;
  std::map<std::string, size_t> places;
  for (size_t i = 0; i < all.groups.size(); ++i)
    places.emplace(all.groups[i].id, i);
  for (auto& from : added.groups) {
    auto known = places.find(from.id);
    if (known == places.end()) {
      all.groups.push_back(std::move(from));
      continue;
    }
    auto& to = all.groups[known->second];
    to.count += from.count;
    to.retrying += from.retrying;
    to.first_seen = std::min(to.first_seen, from.first_seen);
    from.trend.resize(to.trend.size());
    std::ranges::transform(to.trend, from.trend, to.trend.begin(), std::plus<>{});
    auto has_example = false;
    for (const auto& task : from.newest)
      has_example |= add_newest(to, task);
    if (has_example) {
      to.example_name = std::move(from.example_name);
      to.example_message = std::move(from.example_message);
      to.example_workflow = from.example_workflow;
    }
  }
}

} // namespace overwatch
