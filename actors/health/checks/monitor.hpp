#pragma once

#include "actors/health/checks/checked_resource.hpp"
#include "actors/health/checks/looker.hpp"
#include "actors/health/checks/resource_actor.hpp"
#include "actors/health/checks/unconfirmed_failures.hpp"

#include <functional>

namespace overwatch {

/// What a monitor is told to be, at first and whenever that changes.
struct monitor_terms {
  monitor_record record; ///< with resources it goes on from those
  std::vector<metric_rule> limits_of_kind;
  std::shared_ptr<probe> what;
  bool once = false;             ///< it looks only once: what is not known then is `no_data`, and nothing has to last
  counting_resources counting{}; ///< of the actor that it replaces
};

/// It may look now, on this thread.
struct look_permit {
  looker_actor looker;
};

/// It could not look, or what it looks at does not answer (`hangs`).
struct look_missed {
  std::string problem;
  bool hangs = false;
};

/// What a monitor knows of all its resources, after each look and each missed one.
struct monitor_news {
  std::string monitor;
  std::vector<resource_state> resources;
  bool complete = true;          ///< false: some were not looked at often enough to say anything, and are left out
  bool recheck = false;          ///< a failure awaits its second check; see `rechecks_early`
  counting_resources counting{}; ///< for an actor that replaces this one
};

using monitor_listener = caf::typed_actor<caf::reacts_to<monitor_news>>;
using monitor_actor =
  caf::typed_actor<caf::reacts_to<monitor_terms>, caf::reacts_to<look_permit>, caf::reacts_to<look_result>,
                   caf::reacts_to<look_missed>, caf::reacts_to<resource_report<checked_resource>>>;

struct monitor_options {
  std::string node;
  std::function<timestamp()> clock = now;
  bool edge = false; ///< see `watcher_options`
};

/// Starts the checks of one monitor whenever it is permitted to, and supervises one actor for each resource that they
/// find. Passes each finding to the actor of its resource, and their states to the listener.
class monitor_state {
public:
  static inline const char* name = "monitor";
  using pointer = monitor_actor::stateful_pointer<monitor_state>;

  void set_up(pointer self, monitor_options options, monitor_listener listener);
  void define(monitor_terms x);
  void look(const look_permit& x);
  void take(look_result& x);
  void miss(const look_missed& x);
  void take(const resource_report<checked_resource>& x);
  void resource_down(const caf::down_msg& x);

private:
  using supervisor = resource_supervisor<std::string, checked_resource>;

  std::string node_mark() const;
  supervisor::child& open(const std::string& id);
  look_time time() const;
  uint32_t checks() const;
  void tell();

  pointer self_ = nullptr;
  monitor_options options_;
  monitor_listener listener_;
  monitor_terms terms_;
  std::shared_ptr<const limit_rules> rules_;
  supervisor resources_;    // by id
  bool is_resumed_ = false; // it took over `counting` resources, and has not reported them yet
};

monitor_actor::behavior_type monitor(monitor_state::pointer self, monitor_options options, monitor_terms terms,
                                     monitor_listener listener);

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::monitor_terms)
OVERWATCH_LOCAL_MESSAGE(overwatch::look_permit)
OVERWATCH_LOCAL_MESSAGE(overwatch::look_missed)
OVERWATCH_LOCAL_MESSAGE(overwatch::monitor_news)
