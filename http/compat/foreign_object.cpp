#include "http/compat/foreign_object.hpp"

#include "http/json/time_text.hpp"

#include <cmath>

namespace overwatch::http {

namespace {

constexpr double latest_ms = 253'402'300'799'999; // of the year 9999

} // namespace

foreign_object::foreign_object(const input& in) : in_{in}, object_{in.value.if_object()} {
  if (object_ == nullptr)
    in.refuse("an object");
}

const json::value* foreign_object::find(std::string_view name) const {
  const auto* value = object_ == nullptr ? nullptr : object_->if_contains({name.data(), name.size()});
  return value == nullptr || value->is_null() ? nullptr : value;
}

void foreign_object::miss(std::string_view name) const { refuse_missing(in_.at, in_.errors, name); }

void foreign_object::refuse(std::string_view name, std::string_view expected) const {
  auto at = in_.at.child(name);
  input{*find(name), at, in_.errors}.refuse(expected);
}

std::string foreign_object::text(std::string_view name, size_t max_bytes) const {
  const auto* value = find(name);
  if (value == nullptr)
    return {};
  if (auto text = if_text(*value))
    return std::string{front_bytes(*text, max_bytes)};
  if (value->is_object() || value->is_array()) {
    refuse(name, "a string");
    return {};
  }
  return std::string{front_bytes(overwatch::json_of(*value), max_bytes)};
}

std::vector<std::string> foreign_object::texts(std::string_view name, size_t max_entries, size_t max_bytes) const {
  std::vector<std::string> out;
  const auto* value = find(name);
  if (value == nullptr)
    return out;
  const auto* list = value->if_array();
  if (list == nullptr) {
    refuse(name, "an array of strings");
    return out;
  }
  for (size_t i = 0; i < list->size() && out.size() < max_entries; ++i) {
    const auto& one = (*list)[i];
    auto text = if_text(one);
    if (!one.is_null() && (!text || !text->empty()))
      out.emplace_back(text ? front_bytes(*text, max_bytes) : front_bytes(overwatch::json_of(one), max_bytes));
  }
  return out;
}

std::optional<double> foreign_object::number(std::string_view name) const {
  const auto* value = find(name);
  if (value == nullptr)
    return std::nullopt;
  auto out = number_of(*value);
  if (out && std::isfinite(*out))
    return out;
  refuse(name, "a number");
  return std::nullopt;
}

std::optional<timestamp> foreign_object::time(std::string_view name) const {
  const auto* value = find(name);
  if (value == nullptr)
    return std::nullopt;
  if (auto ms = number_of(*value); ms && *ms >= 0 && *ms <= latest_ms)
    return timestamp{std::chrono::microseconds{std::llround(*ms * 1000)}};
  auto text = if_text(*value);
  auto is_date = text && !text->empty() && text->front() >= '0' && text->front() <= '9';
  auto out = is_date ? parse_time(*text, {}) : std::nullopt;
  if (!out)
    refuse(name, "a time such as 2026-11-22T05:06:07Z, or milliseconds since 1970");
  return out;
}

std::string foreign_object::json_text(std::string_view name, size_t max_bytes) const {
  const auto* value = find(name);
  if (value == nullptr)
    return {};
  auto out = overwatch::json_of(*value);
  if (out.size() <= max_bytes)
    return out;
  auto at = in_.at.child(name);
  in_.errors.add(at, "value_error",
                 "expected at most " + std::to_string(max_bytes) + " bytes of JSON, got " + std::to_string(out.size()));
  return {};
}

} // namespace overwatch::http
