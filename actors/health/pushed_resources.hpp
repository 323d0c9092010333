#pragma once

#include "actors/health/judged_resource.hpp"
#include "actors/health/monitor_book.hpp"
#include "actors/state/command.hpp"

#include <map>
#include <set>

namespace overwatch {

inline constexpr size_t max_pushed_resources = 10'000;
inline constexpr size_t max_pushed_metrics = 1'000; ///< at once
inline constexpr size_t max_pushed_name_bytes = 256;
inline constexpr auto forget_pushed_after = std::chrono::hours{24}; ///< without a push and without an open alert
inline constexpr auto save_pushed_every = std::chrono::seconds{30}; ///< values that changed no status

/// Pushed resources are monitor documents with this prefix. No monitor can have such a name.
inline constexpr std::string_view pushed_document_prefix = "/pushed/";

/// Resources whose values programs push. They need no monitor; one of kind custom or heartbeat applies to those whose
/// id is its target, or its name, and its target may be a pattern. Thresholds are those of the push, else those of the
/// monitor, else those of an earlier push. A heartbeat that does not arrive in time is unhealthy.
///
/// Each resource is a document. Essential changes (thresholds, statuses, and a heartbeat that is a tenth of its
/// interval newer than the stored one) must be committed before the push is answered. Other values are saved once per
/// `save_pushed_every`. Has no actors, clock or I/O.
class pushed_resources {
public:
  using key = std::pair<std::string, std::string>; ///< type and id

  /// `node`: of the health manager. `monitors` must outlive this object.
  pushed_resources(std::string node, const monitor_book& monitors) : node_{std::move(node)}, monitors_{monitors} {}

  /// Loads a document. False: it cannot be decoded.
  bool load(std::string_view value, timestamp now);

  /// Takes the reading and thresholds of an open alert if no document has its metric. Format 7 stored only alerts.
  void assume(const resource_state& of_alert, timestamp now);

  struct push_result {
    std::vector<resource_state> resources;
    std::vector<pushed_metric> samples; ///< for the history, each with a value and a time
    bool must_commit = false;           ///< the response has to wait until the documents are committed
  };

  /// Call `pass_time` first. After an error nothing has changed.
  caf::expected<push_result> push(const std::vector<pushed_metric>& metrics, timestamp now);

  struct changes {
    std::vector<resource_state> changed; ///< loaded, missed, or affected by a change of its monitor
    std::vector<key> orphaned;           ///< removed, because a user removed or changed a monitor
    std::vector<key> expired;            ///< removed after `forget_pushed_after`
  };

  /// Applies changed monitors and due deadlines.
  changes pass_time(timestamp now, const std::function<bool(const key&)>& has_open_alert);

  /// The next deadline.
  std::optional<timestamp> next() const;

  /// None: unknown, or a heartbeat that has neither arrived nor been missed.
  std::optional<resource_state> find(const key& x) const;

  /// The changed documents: all of `first`, and up to `most` others. The result of the previous call is committed.
  std::vector<put_command> take_changed(size_t most, const std::set<key>& first = {});
  bool has_essential_changes() const { return !essential_.empty(); }
  bool has_changes() const { return !essential_.empty() || !due_.empty(); }

  /// The clock was corrected: durations stay.
  void move_times(std::chrono::microseconds by);

private:
  struct owner {
    monitor_record record;
    limit_rules rules;
  };

  struct metric {
    std::optional<metric_limits> limits; ///< of the newest push that had some
    timestamp newest;

    template <class Inspector>
    friend typename Inspector::result_type inspect(Inspector& f, metric& x) {
      return f(x.limits, x.newest);
    }
  };

  struct resource {
    judged_resource judged;
    std::map<std::string, metric> metrics;
    timestamp heard;
    std::optional<timestamp> started; ///< of a run that has not ended
    bool missed = false;
    bool paused = false; ///< its monitor

    // Not stored.
    timestamp stored_heard;
    std::optional<timestamp> loaded_at; ///< set while `heard` is the stored value, which may lag
    std::optional<timestamp> next;

    template <class Inspector>
    friend typename Inspector::result_type inspect(Inspector& f, resource& x) {
      return f(x.judged, x.metrics, x.heard, x.started, x.missed, x.paused);
    }
  };

  void index_monitors();
  void follow_monitors(timestamp now, changes& out);
  const owner* find_owner(const std::string& type, const std::string& id) const;
  const owner* owner_of(const resource& x) const;
  key key_of(const pushed_metric& x) const;
  caf::error check(const std::vector<pushed_metric>& metrics) const;
  resource& open(const key& name, const owner* whose, timestamp now);
  void remove(const key& name);
  void take(const key& name, resource& x, const pushed_metric& pushed, timestamp now, push_result& out);
  void take_heartbeat(const key& name, resource& x, const pushed_metric& pushed, timestamp now, push_result& out);
  void take_value(const key& name, resource& x, pushed_metric pushed, timestamp now, push_result& out);
  void schedule(const key& name, resource& x);
  void set_next(const key& name, resource& x, std::optional<timestamp> next);

  std::string node_;
  const monitor_book& monitors_;
  std::optional<uint64_t> revision_;    // of `monitors_`, when it was indexed
  std::map<std::string, owner> owners_; // by monitor
  std::map<key, std::string> by_id_;    // monitors of one resource, by kind and its id
  std::vector<std::string> by_pattern_; // the others
  std::map<key, resource> resources_;
  std::set<std::pair<timestamp, key>> times_;

  std::set<key> essential_; // to be written first
  std::set<key> writing_;   // essential, and not committed yet
  std::set<key> due_;       // to be written; also removed resources
  std::set<key> unsaved_;   // becomes `due_` at `save_at_`
  timestamp save_at_;
};

/// True if a monitor of this kind and target has exactly one heartbeat, and therefore a ping URL.
bool has_ping_url(const std::string& name, const monitor_definition& x);

} // namespace overwatch
