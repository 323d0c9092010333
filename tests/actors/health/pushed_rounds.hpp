#pragma once

#include "actors/health/checks/pushed_resources.hpp"

namespace overwatch {

/// What the actors of the resources would report.
inline std::vector<pushed_resources::report> reports_of(pushed_resources::round x) {
  std::vector<pushed_resources::report> result;
  for (auto& order : x.orders) {
    auto state = std::make_shared<pushed_resource>(*order.initial);
    auto outcome = state->apply(order.what);
    result.push_back({std::move(state), std::move(outcome)});
  }
  return result;
}

} // namespace overwatch
