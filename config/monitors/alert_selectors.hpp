#pragma once

#include "config/text/glob.hpp"
#include "config/text/strings.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <vector>

/// What a tag is, and which monitors and schedules a receiver selects. Delivery, the REST API and the importer all use
/// these functions, so what is shown is what is sent.
namespace overwatch {

/// On a schedule's task template: the schedule raises no alert.
inline constexpr std::string_view no_alert_tag = "no-alert";

inline constexpr std::string_view tag_separators = ", \t";

/// The tags in a text, which commas or spaces separate.
inline std::vector<std::string> tags_in(std::string_view text) { return strings::words(text, tag_separators); }

/// The tags of a monitor with these options.
inline std::vector<std::string> monitor_tags(const std::map<std::string, std::string>& options) {
  const auto found = options.find("tags");
  return found == options.end() ? std::vector<std::string>{} : tags_in(found->second);
}

/// `text` as one tag that is no pattern: `-` replaces separators, wildcards and control characters.
inline std::string as_tag(std::string text) {
  const auto is_special = [](char c) {
    return static_cast<unsigned char>(c) < ' ' || c == '*' || c == '?' || tag_separators.contains(c);
  };
  std::ranges::replace_if(text, is_special, '-');
  return text;
}

/// A monitor or a schedule, as receivers select it.
struct alert_source {
  bool is_schedule = false;
  std::string name{};
  std::vector<std::string> tags{};
};

/// A monitor's tag `my team` is the two tags `my` and `team`, so the pattern `my team` also matches those in a row.
inline bool matches_tags(const std::string& pattern, const std::vector<std::string>& tags) {
  const auto fits_tag = [](const std::string& tag, const std::string& one) { return fits_filter(one, tag); };
  if (std::ranges::any_of(tags, [&](const auto& tag) { return fits_tag(tag, pattern); }))
    return true;
  if (pattern.find_first_of(tag_separators) == std::string::npos)
    return false;
  const auto words = tags_in(pattern);
  return !words.empty() && std::ranges::contains_subrange(tags, words, fits_tag);
}

/// `Receiver` has the lists of patterns `monitors`, `schedules` and `tags`. Without any, it selects everything.
template <class Receiver>
bool selects_all(const Receiver& to) {
  return to.monitors.empty() && to.schedules.empty() && to.tags.empty();
}

template <class Receiver>
bool selects_source(const Receiver& to, const alert_source& x) {
  const auto& names = x.is_schedule ? to.schedules : to.monitors;
  return selects_all(to) ||
         std::any_of(names.begin(), names.end(), [&](const auto& one) { return fits_filter(one, x.name); }) ||
         std::any_of(to.tags.begin(), to.tags.end(), [&](const auto& one) { return matches_tags(one, x.tags); });
}

/// Whether the patterns of a silence fit an alert, or what would be the alert of a resource. Both have the members
/// `monitor`, `resource_type`, `resource_id`, `metric` and `node`.
template <class Silence, class Alert>
bool silence_fits(const Silence& what, const Alert& x) {
  return fits_filter(what.monitor, x.monitor) && fits_filter(what.resource_type, x.resource_type) &&
         fits_filter(what.resource_id, x.resource_id) && fits_filter(what.metric, x.metric) &&
         fits_filter(what.node, x.node);
}

} // namespace overwatch
