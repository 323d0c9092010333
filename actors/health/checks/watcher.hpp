#pragma once

#include "actors/health/checks/watcher_options.hpp"
#include "actors/automation/node_loads.hpp"
#include "actors/events/resource_metrics.hpp"
#include "actors/health/checks/lateness.hpp"
#include "actors/health/checks/look_plan.hpp"
#include "actors/health/checks/monitor.hpp"
#include "actors/health/checks/node_view.hpp"
#include "actors/health/checks/pushed_update.hpp"
#include "actors/health/checks/series_keeper.hpp"
#include "actors/interfaces/actors.hpp"

#include <caf/stateful_actor.hpp>

#include <atomic>

namespace overwatch {

using watcher_interface = watcher_actor::extend<caf::reacts_to<monitor_news>, caf::reacts_to<pushed_update>,
                                                // From the threads that look.
                                                caf::reacts_to<look_ended>>;

/// Sees to it that what the health manager orders is looked at, and tells it what changed: at once, and everything each
/// `report_interval`. Has one timer for all monitors, an actor for each of them, and a few threads on which they look.
/// While nobody answers the reports it goes on with the orders that it has. Nothing of it is durable: after a restart
/// it gets its orders again, and says that it reports everything only once all monitors know their resources.
class watcher_state {
public:
  static inline const char* name = "watcher";
  using interface = watcher_interface;
  using pointer = interface::stateful_pointer<watcher_state>;

  /// Hands the remaining samples to the history.
  ~watcher_state();

  void set_up(pointer self, watcher_options options, gateway_actor manager, series_keeper_actor history);
  template <class Reply, class Request>
  caf::result<Reply> read(const Request& x);
  caf::result<resources_state_reply> look_once(const try_monitor_request& x);
  resources_state_reply record(push_metrics_request& x);
  void show(pushed_update& x);
  void manager_down(const caf::down_msg& x) { pushed_.erase(x.source); }
  metrics_reply metrics() const;
  void tick(uint64_t generation);
  void take(monitor_news& x);
  void look_ended(size_t thread);
  void child_down(const caf::exit_msg& x);

private:
  using time_point = std::chrono::steady_clock::time_point;
  using trial = caf::typed_response_promise<resources_state_reply>;

  struct watched {
    monitor_record record;
    monitor_actor actor;    ///< none: it cannot be looked at here
    bool complete = false;  ///< all of its resources are known
    size_t early_looks = 0; ///< until then

    std::shared_ptr<lateness_filter> filter; ///< its probe; none for a trial, and for the monitor of the node
    time_point started;                      ///< its latest check, in `punctual_time`
    bool was_late = false;                   ///< the node's lateness has cost it its latest result
    std::vector<trial> awaiting;             ///< requests for the result of its next check; at most `max_trials`
  };

  caf::expected<monitor_terms> make_terms(const monitor_record& record) const;
  void obey(watch_orders& x);
  void follow(monitor_record record);
  void drop(const std::string& monitor);
  void start(watched& x);
  void refuse(watched& x, const caf::error& why);
  void stop(watched& x);
  caf::result<resources_state_reply> check_now(const std::string& monitor);
  void end_trial(const std::string& name, resources_state_reply reply);
  void look();
  void take_miss(look_plan::miss x);
  void note_late_check(watched& x);
  void report_overload(const watched& x, std::string problem);
  looker_actor thread(size_t number);
  void report_soon();
  void report();
  void reported(watch_orders* answer, bool all);
  bool knows_all() const;
  void keep(const std::vector<resource_state>& resources);
  void write_history_soon();
  void write_history();
  void wake();
  look_time time() const;
  time_point punctual_time() const; // stands still while the node is late

  pointer self_ = nullptr;
  watcher_options options_;
  gateway_actor manager_;
  series_keeper_actor history_; // may be none
  std::map<std::string, watched> monitors_;
  std::map<std::string, std::pair<watched, trial>> trials_;
  uint64_t next_trial_ = 0;
  std::optional<look_plan> plan_;
  std::vector<looker_actor> threads_;                                                               // by number
  std::map<caf::actor_addr, std::map<std::pair<std::string, std::string>, resource_state>> pushed_; // by manager
  std::optional<node_view> view_;
  std::map<size_t, std::string> checking_;   // the monitor on each busy thread
  std::shared_ptr<lateness_meter> lateness_; // of this actor
  std::optional<stall_detector> stalls_;     // for the probe threads; none if they are simulated
  std::shared_ptr<std::atomic<uint64_t>> missed_checks_ = std::make_shared<std::atomic<uint64_t>>(0); // for probes

  uint64_t orders_ = 0;                 ///< their version
  std::optional<time_point> report_at_; ///< none: one is on its way
  time_point all_at_;                   ///< everything is reported again
  time_point not_before_;               ///< after one that failed

  std::vector<series_sample> samples_; ///< not given to the history yet
  std::optional<time_point> write_at_; ///< when they are; none: there are none, or a write is in flight
  size_t writes_ = 0;                  ///< in flight
  time_point prune_at_;
  time_point warn_at_; ///< failed writes are not logged before then

  std::optional<time_point> wakes_at_;
  time_point busy_at_;      ///< when the timer last arrived with a delay that makes quick checks seem slow
  uint64_t generation_ = 0; ///< of the running timer
};

/// `manager`: who passes reports on to the health manager. `history` may be none.
watcher_state::interface::behavior_type watcher(watcher_state::pointer self, watcher_options options,
                                                gateway_actor manager, series_keeper_actor history);

} // namespace overwatch
