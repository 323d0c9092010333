#include "actors/automation/time_zone.hpp"

#include "config/text/strings.hpp"
#include "config/text/time_zones.hpp"
#include "messages/error_code.hpp"

#include <algorithm>
#include <vector>

namespace overwatch {

namespace {

constexpr size_t max_suggestions = 3;
constexpr size_t max_shown_bytes = 64;

/// Zones whose name, or whose part after the last slash, is like `name`.
std::string suggestions(const std::string& name) {
  auto wanted = strings::lower(name.substr(0, max_shown_bytes));
  std::vector<std::pair<size_t, std::string>> near;
  const auto compare = [&](const auto& zone) {
    auto whole = strings::lower(zone.name());
    auto city = whole.substr(whole.rfind('/') + 1); // npos + 1 is 0
    auto distance = std::min(strings::edit_distance(wanted, whole), strings::edit_distance(wanted, city));
    if (distance <= 1 + wanted.size() / 5)
      near.emplace_back(distance, zone.name());
  };
  std::ranges::for_each(std::chrono::get_tzdb().zones, compare);
  std::ranges::for_each(std::chrono::get_tzdb().links, compare);
  std::sort(near.begin(), near.end());
  near.resize(std::min(near.size(), max_suggestions));
  return strings::join(near, ", ", [](const auto& x) { return x.second; });
}

} // namespace

caf::expected<time_zone> time_zone::find(const std::string& name) {
  if (const auto* zone = find_time_zone(name))
    return time_zone{zone};
  const auto like = suggestions(name);
  return make_error(ec::invalid,
                    '"' + name.substr(0, max_shown_bytes) + "\" is not a known time zone; " +
                      (like.empty() ? "use an IANA name such as Europe/Berlin or UTC" : "did you mean " + like + '?'),
                    "/time_zone");
}

zone_period time_zone::at(std::chrono::seconds utc) const {
  auto info = zone_->get_info(std::chrono::time_point<std::chrono::system_clock, std::chrono::seconds>{utc});
  return {info.begin.time_since_epoch(), info.end.time_since_epoch(), info.offset};
}

} // namespace overwatch
