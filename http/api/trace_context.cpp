#include "http/api/trace_context.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

// version-traceid-parentid-flags. Versions after 00 may append fields.
bool is_valid_traceparent(std::string_view text) {
  constexpr std::string_view shape = "xx-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx-xxxxxxxxxxxxxxxx-xx";
  const auto matches = [](char wanted, char c) {
    return wanted == '-' ? c == '-' : (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
  };
  if (text.size() < shape.size() || text.size() > task_limits::label_bytes ||
      !std::equal(shape.begin(), shape.end(), text.begin(), matches))
    return false;
  const auto is_zero = [](std::string_view id) { return id.find_first_not_of('0') == std::string_view::npos; };
  const auto version = text.substr(0, 2);
  const auto ends_well = text.size() == shape.size() || (version != "00" && text[shape.size()] == '-');
  return ends_well && version != "ff" && !is_zero(text.substr(3, 32)) && !is_zero(text.substr(36, 16));
}

bool is_printable_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c == '\t' || (c >= ' ' && c <= '~'); });
}

std::string_view shortened_tracestate(std::string_view text) {
  if (text.size() <= task_limits::label_bytes)
    return text;
  const auto end = text.rfind(',', task_limits::label_bytes);
  return end == std::string_view::npos ? std::string_view{} : text.substr(0, end);
}

} // namespace

void add_trace_context(const trace_headers& headers, submission& task) {
  const auto& context = task.spec->context;
  if (!is_valid_traceparent(headers.traceparent) || !is_printable_ascii(headers.traceparent) ||
      context.contains("traceparent") || context.size() + 2 > task_limits::list_entries)
    return;
  auto spec = std::make_shared<task_spec>(*task.spec);
  spec->context.emplace("traceparent", headers.traceparent);
  if (const auto state = shortened_tracestate(headers.tracestate); !state.empty() && is_printable_ascii(state))
    spec->context.emplace("tracestate", state);
  task.spec = std::move(spec);
}

} // namespace overwatch::http
