#pragma once

#include "actors/health/checks/monitor_book.hpp"
#include "actors/health/checks/pushed_resource.hpp"
#include "actors/health/checks/resource_actor.hpp"
#include "actors/state/log/command.hpp"

#include <map>
#include <set>

namespace overwatch {

inline constexpr size_t max_pushed_resources = 10'000;
inline constexpr size_t max_pushed_metrics = 1'000; ///< at once
inline constexpr size_t max_pushed_name_bytes = 256;

/// Pushed resources are monitor documents with this prefix. No monitor can have such a name.
inline constexpr std::string_view pushed_document_prefix = "/pushed/";

/// The index of the resources whose values programs push. They need no monitor; one of kind custom or heartbeat applies
/// to those whose id is its target, or its name, and only its target may be a pattern.
///
/// Each resource is evaluated by its own actor, in rounds: `pass_time` or `push` returns orders, and `finish` takes the
/// reports. No other round may begin in between. The index shows each resource as its last finished round left it.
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

  using report = resource_report<pushed_resource>;

  struct order {
    key name;
    std::shared_ptr<const pushed_resource> initial; ///< for a resource that has no actor yet
    pushed_resource::order what;
  };

  struct round {
    std::vector<order> orders;  ///< at most one for each resource; none: there is nothing to finish
    std::vector<key> removed;   ///< their monitor was changed or removed, or they expired
    bool changes_terms = false; ///< the resources were loaded, or a monitor or the clock changed
  };

  /// Begins a round for changed monitors, else for due deadlines.
  round pass_time(timestamp now, const std::function<bool(const key&)>& has_open_alert);

  /// Begins a round. Call `pass_time` first, until it has no orders. After an error nothing has changed.
  caf::expected<round> push(std::vector<pushed_metric> metrics, timestamp now);

  /// The same for a ping.
  caf::expected<round> ping(ping_request x, timestamp now);

  /// Of the heartbeat with this resource id.
  caf::expected<pings_reply> pings(const std::string& id) const;

  /// See `pushed_resource::next_miss`.
  std::optional<timestamp> next_miss(const key& x, timestamp now) const;

  struct round_result {
    std::vector<resource_state> resources; ///< all of a push; else those loaded, missed or affected by their monitor
    std::vector<pushed_metric> samples;    ///< for the history, each with a value and a time
    std::vector<key> failed_runs;          ///< heartbeats whose run failed, was missed or became overdue in this round
    bool must_commit = false;              ///< the response has to wait until the documents are committed
    bool is_complete = true;               ///< false: a report is missing. `pass_time` repeats its own lost orders
  };

  round_result finish(std::vector<report> reports, timestamp now);

  /// The next deadline.
  std::optional<timestamp> next() const;

  /// None: unknown, or a heartbeat that has neither arrived nor been missed.
  std::optional<resource_state> find(const key& x) const;

  /// The changed documents: all of `first`, and up to `most` others. The result of the previous call is committed.
  std::vector<put_command> take_changed(size_t most, const std::set<key>& first = {});
  bool has_essential_changes() const { return !essential_.empty(); }
  bool has_changes() const { return !essential_.empty() || !due_.empty() || unsaved_uptime_; }

  /// The clock was corrected: durations stay.
  void move_times(std::chrono::microseconds by);

private:
  using terms_ptr = std::shared_ptr<const pushed_terms>;

  struct owner {
    std::shared_ptr<const monitor_definition> definition; // the terms are kept while this stays the same
    terms_ptr terms;
  };

  struct resource {
    std::shared_ptr<const pushed_resource> state;
    timestamp stored_heard;
    std::optional<timestamp> next;
  };

  key index_monitor(const std::string& name, owner known);
  void index_monitors();
  std::optional<std::set<key>> index_changed_monitors();
  void follow_monitor(const key& name, timestamp now, round& out);
  void follow_monitors(timestamp now, round& out);
  const terms_ptr& find_terms(const std::string& type, const std::string& id) const;
  key key_of(const pushed_metric& x) const;
  caf::error check(const std::vector<pushed_metric>& metrics) const;
  resource& open(const key& name, const terms_ptr& terms, timestamp now);
  void remove(const key& name);
  void set_next(const key& name, resource& x, std::optional<timestamp> next);

  std::string node_;
  const monitor_book& monitors_;
  terms_ptr no_monitor_ = std::make_shared<const pushed_terms>(pushed_terms{{}, {}, node_});
  std::optional<uint64_t> revision_;    // of `monitors_`, when it was indexed
  std::map<std::string, owner> owners_; // by monitor
  std::map<key, terms_ptr> by_id_;      // monitors of one resource, by kind and its id
  std::vector<terms_ptr> by_pattern_;   // the others
  std::map<key, resource> resources_;
  std::set<std::pair<timestamp, key>> times_;
  std::chrono::microseconds clock_shift_{0};
  size_t ordered_ = 0; // in the current round
  bool is_push_ = false;

  std::set<key> essential_; // to be written first
  std::set<key> writing_;   // essential, and not committed yet
  std::set<key> due_;       // to be written; also removed resources
  std::set<key> unsaved_;   // becomes `due_` at `save_at_`
  timestamp save_at_;

  // While there are heartbeats, one more document records until when pings were accepted.
  size_t heartbeats_ = 0; // that are not paused
  std::optional<timestamp> loaded_uptime_;
  std::optional<timestamp> unsaved_uptime_;
  timestamp uptime_at_; // when it is saved next
};

/// True if a monitor of this kind and target has exactly one heartbeat, and therefore a ping URL.
bool has_ping_url(const monitor_definition& x);

} // namespace overwatch
