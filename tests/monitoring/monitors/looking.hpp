#pragma once

#include "messages/error_code.hpp"
#include "runtime/monitoring/monitors/probes.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace overwatch::test {

using option_map = std::map<std::string, std::string>;

inline monitor_definition definition_of(monitor_kind kind, std::string target, option_map options = {}) {
  monitor_definition result;
  result.kind = kind;
  result.target = std::move(target);
  result.options = std::move(options);
  return result;
}

inline std::unique_ptr<probe> make(const monitor_definition& x, const probe_services& services = {},
                                   const probe_options& options = {}) {
  auto made = make_probes(options).at(x.kind).make(x, services);
  if (!made) {
    ADD_FAILURE() << describe(made.error()).message;
    return nullptr;
  }
  return std::move(*made);
}

/// Why a definition is refused: `field: message`; empty when it is not.
inline std::string refusal(const monitor_definition& x, const probe_options& options = {}) {
  auto made = make_probes(options).at(x.kind).make(x, {});
  if (made)
    return {};
  auto why = describe(made.error());
  return why.field + ": " + why.message;
}

/// Fails the test when the metric is not there.
inline probe_finding::value reading(const probe_finding& x, const std::string& metric) {
  auto found =
    std::find_if(x.values.begin(), x.values.end(), [&](const auto& value) { return value.metric == metric; });
  if (found != x.values.end())
    return *found;
  ADD_FAILURE() << x.resource_id << " has no " << metric << "; " << x.problem;
  return {};
}

inline bool has(const probe_finding& x, const std::string& metric) {
  return std::any_of(x.values.begin(), x.values.end(), [&](const auto& value) { return value.metric == metric; });
}

inline double number(const probe_finding& x, const std::string& metric) {
  auto value = reading(x, metric);
  EXPECT_TRUE(value.number) << metric << ": " << value.note;
  return value.number.value_or(-1);
}

/// The only finding of a look.
inline probe_finding only(const std::vector<probe_finding>& found) {
  EXPECT_EQ(found.size(), 1u);
  return found.empty() ? probe_finding{} : found.front();
}

inline const probe_finding* find_resource(const std::vector<probe_finding>& found, const std::string& id) {
  auto known = std::find_if(found.begin(), found.end(), [&](const auto& x) { return x.resource_id == id; });
  return known == found.end() ? nullptr : &*known;
}

inline constexpr milliseconds usual_limit{5000};

} // namespace overwatch::test
