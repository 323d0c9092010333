#include "runtime/monitoring/notify/errands.hpp"

#include "actors/seams/actor_list.hpp"

#include <exception>

namespace overwatch {

errand_actor::behavior_type errand_runner(errand_actor::pointer self, const std::shared_ptr<cancellation>& stop) {
  name_own_thread(self, "notify");
  return {[stop](const errand_request& x) -> errand_reply {
    try {
      return {x.run({[&stop] { return stop->requested() != cancellation::cause::none; }, stop->fd()})};
    } catch (const std::exception& fault) { // no descriptor is left, for example
      return {delivery::failed(fault.what(), true)};
    }
  }};
}

} // namespace overwatch
