#include "actors/health/checks/newer_checks.hpp"

#include "actors/health/checks/confirmation.hpp"
#include "config/monitors/monitor_options.hpp"

#include <algorithm>
#include <sstream>

namespace overwatch {

namespace {

// The field, and as the message the name of the feature. None: every release can run the check.
failure newer_check_feature(const monitor_definition& x) {
  if (x.kind == monitor_kind::file)
    return {ec::unavailable, "/kind", "the kind file"};
  for (const std::string option : {successes_option, "send", "expect", proxy_option})
    if (x.options.contains(option))
      return {ec::unavailable, "/options/" + option, "the option " + option};
  if (x.kind != monitor_kind::service)
    return {};
  if (x.target.starts_with(unix_socket_scheme))
    return {ec::unavailable, "/target", "a check of a Unix socket"};
  if (!x.options.contains("metric.body_bytes") &&
      std::ranges::any_of(x.limits, [](const auto& rule) { return rule.metric == "body_bytes"; }))
    return {ec::unavailable, "/limits/body_bytes", "the metric body_bytes"};
  for (const auto& [name, path] : x.options)
    if (name.starts_with("metric.") && path == ".")
      return {ec::unavailable, "/options/" + name, "the length of an array"};
  return {};
}

} // namespace

std::string why_edge_is_too_old(const monitor_definition& x, const std::string& version) {
  const auto feature = newer_check_feature(x);
  if (!feature)
    return {};
  std::pair<unsigned, unsigned> release{};
  char dot = 0;
  std::istringstream{version} >> release.first >> dot >> release.second;
  return release >= std::pair{0U, 5U} ? std::string{}
                                      : feature.message + " needs Overwatch 0.5 or later; upgrade this edge node";
}

} // namespace overwatch
