#pragma once

#include "actors/automation/app_schedules.hpp"
#include "actors/state/log/command.hpp"
#include "actors/state/values/worker_exclusions.hpp"
#include "messages/worker_identity.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overwatch {

/// One version of an app's code, as its workers declare it. The document is named by the digest in their ids.
struct declaration_document {
  uint64_t number = 0; ///< a later document has a higher one
  worker_declarations declared{};
  std::map<std::string, uint64_t> first_seen{}; ///< by schedule: the number of the first document with its content
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, declaration_document& x) {
  return f(x.number, x.declared, x.first_seen);
}

/// What should become of a schedule.
struct schedule_order {
  std::string name;
  std::optional<schedule_definition> definition; ///< nothing: delete it
};

inline constexpr auto constraint_patience = std::chrono::minutes{1};
inline constexpr auto undeclared_schedule_retention = std::chrono::days{1};
inline constexpr size_t max_unused_declarations = 200;
inline constexpr size_t max_declaration_bytes = size_t{64} << 20; ///< of all documents

/// Derives the constraints of the task types and the schedules of the apps from what attached workers declare. It has
/// no clock, log or actors, and it remembers only the documents, the settings and when constraints expire.
///
/// A worker counts if it states its declarations, is not drained, and its version is not retired for any type.
class declaration_book {
public:
  using time_point = std::chrono::steady_clock::time_point;

  // -- what the log has

  /// Null removes the document. An unreadable one counts as removed.
  void set_document(const std::string& digest, const std::string* value);
  void set_setting(const std::string& key, const std::string& value);

  bool empty() const { return documents_.empty(); }
  bool has(const std::string& digest) const { return documents_.contains(digest); }
  bool knows_app(const std::string& app) const;
  size_t bytes() const;

  /// The document for declarations that are new.
  declaration_document make_document(worker_declarations x);

  /// Fails if the constraints of a type would become too many.
  failure check_constraints(const worker_declarations& x) const;

  // -- who is attached

  void set_workers(const std::vector<worker_identity>& all);
  bool has_counting_worker(const std::string& digest) const { return counting_.contains(digest); }

  // -- what follows

  /// The settings that differ from the constraints in force.
  std::vector<command> constraint_changes(time_point now);

  /// The apps that have a counting worker with schedules, and no worker that keeps them itself.
  std::set<std::string> deciding_apps() const;

  /// `stored` has the schedules whose names begin with the app's. Unless `knows_all_workers`, nothing is undeclared,
  /// deleted, or replaced by an older content.
  std::vector<schedule_order> schedule_changes(const std::string& app,
                                               const std::vector<const schedule_record*>& stored,
                                               bool knows_all_workers, timestamp now) const;

  /// Whether an attached worker declares the schedule, so that a change by hand would not last. `stored` may be null.
  bool is_declared(const std::string& name, const schedule_record* stored) const;

  /// Removes the oldest documents without a worker, while there are too many of them or they take too much room.
  std::vector<command> evictions() const;

private:
  struct entry : declaration_document {
    std::map<std::string, std::string> contents; // by schedule
    size_t bytes = 0;
  };

  // Constraints that a worker has declared, or that were in force when this book began.
  struct claim {
    type_constraints constraints;
    time_point::duration missed{};            // for how long workers that count have run without them
    std::optional<time_point> missed_since{}; // not yet in `missed`
  };

  struct type_entry {
    std::string stored; // the setting
    std::vector<claim> claims;
  };

  std::vector<const entry*> entries_of(const std::set<std::string>& digests, const std::string& app) const;
  uint64_t first_seen(const std::string& schedule, const std::string& content) const; // 0: never
  bool keeps_own_schedules(const std::string& app) const;
  std::optional<schedule_order> order_for(const std::string& name, const schedule_record* stored,
                                          const std::vector<const entry*>& deciders, bool knows_all_workers,
                                          timestamp now) const;

  std::map<std::string, entry> documents_;
  std::map<std::string, type_entry> types_; // by scope, those that have constraints
  worker_exclusions exclusions_;
  std::set<std::string> attached_; // the `worker_identity::declarations` of all workers
  std::set<std::string> counting_;
  uint64_t last_number_ = 0;
};

} // namespace overwatch
