#pragma once

#include "actors/seams/actor_list.hpp"
#include "actors/seams/cancellation.hpp"
#include "runtime/monitoring/notify/courier.hpp"
#include "messages/message_type.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <functional>
#include <memory>

namespace overwatch {

/// Something that blocks: a word with a server outside.
struct errand_request {
  std::function<delivery(const stop_signal&)> run;
};

struct errand_reply {
  delivery result;
};

/// Runs errands one after the other on a thread of its own. Spawned detached.
using errand_actor = caf::typed_actor<caf::replies_to<errand_request>::with<errand_reply>>;

/// What an errand throws is a failure that may go away by itself.
errand_actor::behavior_type errand_runner(errand_actor::pointer self, const std::shared_ptr<cancellation>& stop);

/// Runs the errands of an actor that must not block. Its thread begins with the first one; what is under way when the
/// actor ends is told to stop.
class errand_desk {
public:
  errand_desk() = default;
  ~errand_desk() { stop_->request(cancellation::cause::shutdown); }
  errand_desk(const errand_desk&) = delete;
  errand_desk& operator=(const errand_desk&) = delete;

  /// Whom the actor, `self`, asks.
  template <class Self>
  const errand_actor& runner_for(Self* self) {
    if (!runner_)
      runner_ = listed(self, self->template spawn<caf::linked + caf::detached>(errand_runner, stop_),
                       {"errand_runner", {}, true});
    return runner_;
  }

private:
  std::shared_ptr<cancellation> stop_ = std::make_shared<cancellation>();
  errand_actor runner_;
};

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::errand_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::errand_reply)
