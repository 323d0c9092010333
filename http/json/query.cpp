#include "http/json/query.hpp"

#include "config/text/comma_list.hpp"
#include "config/text/digits.hpp"
#include "config/text/percent.hpp"
#include "http/json/json_text.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

// Calls f with each part of `text` between separators.
template <class Function>
void split(std::string_view text, char separator, Function f) {
  while (!text.empty()) {
    auto end = text.find(separator);
    f(text.substr(0, end));
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
}

bool matches(std::string_view allowed, std::string_view name) {
  if (!allowed.empty() && allowed.back() == '*')
    return name.size() > allowed.size() - 1 &&
           name.substr(0, allowed.size() - 1) == allowed.substr(0, allowed.size() - 1);
  return allowed == name;
}

// Leaving one of these out selects nothing that its empty value would not.
bool may_be_empty(std::string_view name) {
  constexpr std::array<std::string_view, 11> names{
    "q", "search", "prefix", "cursor", "after", "since", "limit", "wait", "by", "message_id", "assume_task_types"};
  return std::ranges::contains(names, name);
}

// A number stays a number, so that the readers of bodies serve for parameters too.
json::value typed(const std::string& text) {
  if (const auto number = strings::parse_number<int64_t>(text))
    return json::value(*number);
  return json::value(text);
}

} // namespace

std::optional<std::string> url_text(std::string_view encoded, bool plus_is_blank) {
  std::string text{encoded};
  if (plus_is_blank)
    std::replace(text.begin(), text.end(), '+', ' ');
  auto out = percent_decode(text);
  return out && is_utf8(*out) ? out : std::nullopt;
}

query::query(std::string_view raw, error_list& errors) {
  place root{place::document::query};
  split(raw, '&', [&](std::string_view part) {
    auto equals = part.find('=');
    auto name = url_text(part.substr(0, equals), true);
    auto value = url_text(equals == std::string_view::npos ? "" : part.substr(equals + 1), true);
    if (!name || !value)
      errors.add(root, "value_error", "a query parameter is not percent-encoded UTF-8");
    else
      add(*name, *value, form::comma_list, errors);
  });
}

void query::add(std::string_view name, std::string_view value, form how, error_list& errors) {
  if (name.empty() || bytes_ > max_bytes)
    return;
  const place root{place::document::query};
  bytes_ += name.size() + value.size();
  if (bytes_ > max_bytes)
    errors.add(root, "value_error", "expected at most " + std::to_string(max_bytes) + " bytes of parameters");
  else if (parameters_.size() >= max_parameters)
    errors.add(root.child(name), "value_error", "expected at most " + std::to_string(max_parameters) + " parameters");
  else if (name.contains('\0') || value.contains('\0'))
    errors.add(root.child(name), "value_error", "expected text without a NUL character");
  else
    parameters_.push_back({std::string{name}, std::string{value}, how});
}

void query::check(std::string_view allowed, error_list& errors) const {
  place root{place::document::query};
  for (const auto& [name, value, how] : parameters_) {
    bool known = false;
    std::vector<std::string> names;
    split(allowed, ' ', [&, &name = name](std::string_view pattern) {
      known = known || matches(pattern, name);
      names.emplace_back(pattern);
    });
    const auto is_empty = value.find_first_not_of(how == form::literal ? "" : ",") == std::string::npos;
    if (known && is_empty && !may_be_empty(name) && !std::ranges::contains(names, "*"))
      errors.add(root.child(name), "value_error", "is empty: give it a value, or omit the parameter");
    if (known)
      continue;
    if (names.empty())
      errors.add(root.child(name), "extra_forbidden", "this route takes no query parameters");
    else
      refuse_unknown(root.child(name), errors, name, std::move(names));
  }
}

const std::string* query::find(std::string_view name) const {
  const std::string* found = nullptr;
  for (const auto& [key, value, how] : parameters_)
    if (key == name && !value.empty())
      found = &value;
  return found;
}

std::string query::text(std::string_view name) const {
  const auto* found = find(name);
  return found == nullptr ? std::string{} : *found;
}

std::vector<std::string> query::list(std::string_view name) const {
  std::vector<std::string> out;
  for (const auto& [key, value, how] : parameters_) {
    if (key != name || value.empty())
      continue;
    if (how == form::literal)
      out.push_back(value);
    else
      out.append_range(split_comma_list(value));
  }
  return out;
}

std::vector<std::pair<std::string, std::string>> query::with_prefix(std::string_view prefix) const {
  std::vector<std::pair<std::string, std::string>> out;
  for (const auto& [key, value, how] : parameters_)
    if (key.size() > prefix.size() && key.compare(0, prefix.size(), prefix) == 0)
      out.emplace_back(key.substr(prefix.size()), value);
  return out;
}

std::string query::with(std::string_view name, std::string_view value) const {
  std::string out;
  for (const auto& [key, old, how] : parameters_)
    if (key != name)
      out += percent_encode(key) + '=' + percent_encode(old) + '&';
  return out.append(name).append("=").append(percent_encode(value));
}

bool query::read_integer(std::string_view name, int64_t min, int64_t max, int64_t& out, error_list& errors) const {
  const auto* text = find(name);
  place root{place::document::query};
  return text == nullptr || http::read_integer({typed(*text), root.child(name), errors}, min, max, out);
}

bool query::read_integer(std::string_view name, int64_t min, int64_t max, uint32_t& out, error_list& errors) const {
  const auto* text = find(name);
  return text == nullptr ||
         read_unsigned({typed(*text), place{place::document::query}.child(name), errors}, min, max, out);
}

std::optional<task_id> query::read_cursor(error_list& errors) const {
  const auto* text = find("cursor");
  const auto id = text == nullptr ? std::nullopt : parse_task_id(*text);
  if (text != nullptr && !id)
    errors.add(place{place::document::query}.child("cursor"), "value_error",
               "expected the `next` value of the previous page");
  return id;
}

bool query::read_time(std::string_view name, std::optional<timestamp>& out, error_list& errors) const {
  const auto* text = find(name);
  if (text == nullptr)
    return true;
  place root{place::document::query};
  timestamp time;
  if (!http::read_time({json::value(*text), root.child(name), errors}, now(), time))
    return false;
  out = time;
  return true;
}

bool query::read_boolean(std::string_view name, bool& out, error_list& errors) const {
  const auto* text = find(name);
  if (text == nullptr)
    return true;
  if (*text == "true" || *text == "1" || *text == "false" || *text == "0") {
    out = *text == "true" || *text == "1";
    return true;
  }
  place root{place::document::query};
  auto at = root.child(name);
  input{json::value(*text), at, errors}.refuse("true or false", {"true", "false"});
  return false;
}

} // namespace overwatch::http
