#include "actors/health/checks/looker.hpp"

#include "actors/seams/actor_list.hpp"

#include <caf/event_based_actor.hpp>

namespace overwatch {

looker_actor::behavior_type looker(looker_actor::pointer self, size_t number, look_keeper owner) {
  name_own_thread(self, "monitor-probe");
  return {
    [=](const look_order& x) {
      look_result result;
      result.what = x.what;
      early_findings early{x.interval, nullptr};
      if (x.interval.count() > 0)
        early.deliver = [&](std::vector<probe_finding> findings) {
          self->send(x.listener, look_result{x.what, std::move(findings), {}, true});
        };
      try {
        result.findings = x.what->look_with(x.limit, early);
      } catch (const std::exception& thrown) {
        result.fault = std::string{"the check failed: "} + thrown.what();
      } catch (...) {
        result.fault = "the check threw an exception that is not a std::exception";
      }
      self->send(x.listener, std::move(result));
      self->send(owner, look_ended{number});
    },
  };
}

} // namespace overwatch
