#include "http/api/preconditions.hpp"

#include "messages/guarded_name.hpp"

#include <algorithm>
#include <utility>

namespace overwatch::http {

namespace {

enum class tag_comparison : uint8_t { strong, weak };

// Whether `list`, which is `*` or entity tags, includes `current`. Nothing if it is malformed.
std::optional<bool> lists_entity_tag(std::string_view list, const std::optional<std::string>& current,
                                     tag_comparison comparison) {
  if (list == "*")
    return current.has_value();
  std::optional<bool> found;
  while (true) {
    list.remove_prefix(std::min(list.find_first_not_of(", \t"), list.size()));
    if (list.empty())
      return found;
    const bool is_weak = list.starts_with("W/");
    list.remove_prefix(is_weak ? 2 : 0);
    const auto end = list.find('"', 1);
    if (end == std::string_view::npos || list.front() != '"')
      return std::nullopt;
    const bool is_comparable = !is_weak || comparison == tag_comparison::weak;
    found = found.value_or(false) || (is_comparable && current == list.substr(0, end + 1));
    list.remove_prefix(end + 1);
  }
}

failure malformed_precondition(const std::string& header) {
  return {ec::invalid, {}, header + " must be * or a list of entity tags; send the ETag with its quotes"};
}

} // namespace

failure evaluate_preconditions(const request& x, const std::optional<std::string>& current,
                               const std::string& subject) {
  if (!x.if_match.empty()) {
    const auto matches = lists_entity_tag(x.if_match, current, tag_comparison::strong);
    if (!matches)
      return malformed_precondition("If-Match");
    if (!*matches)
      return precondition_failed(subject + (current
                                              ? " has changed since it was read; read it again and repeat the change"
                                              : " does not exist"));
  }
  if (!x.if_none_match.empty()) {
    const auto matches = lists_entity_tag(x.if_none_match, current, tag_comparison::weak);
    if (!matches)
      return malformed_precondition("If-None-Match");
    if (*matches)
      return precondition_failed(subject + " already exists; choose another name, or edit it");
  }
  return {};
}

failure precondition_failed(std::string message) {
  return {ec::conflict, std::string{precondition_field}, std::move(message)};
}

} // namespace overwatch::http
