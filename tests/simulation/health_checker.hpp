#pragma once

#include "actors/seams/notification.hpp"
#include "tests/simulation/task_checker.hpp"

namespace overwatch::simulation {

/// The monitored things of a run, by resource id.
namespace monitored {
inline constexpr const char* site = "site";         ///< a service
inline constexpr const char* app = "app";           ///< a service with a repair
inline constexpr const char* glitchy = "glitchy";   ///< likewise; it fails single checks only
inline constexpr const char* silenced = "silenced"; ///< likewise; a silence covers it
inline constexpr const char* orders = "orders";     ///< pushed values
inline constexpr const char* backup = "backup";     ///< a heartbeat
inline constexpr const char* daily = "daily";       ///< likewise, with a repair that fails
} // namespace monitored

/// Knows the true state of what is monitored, and sees every check, notification and repair.
class health_checker {
public:
  explicit health_checker(task_checker& all) : all_{all} {}

  void set_broken(const std::string& id, bool broken);
  bool is_broken(const std::string& id) const { return broken_.contains(id); }

  /// A node checked a service. `failures`: in a row on that node, including this check.
  void checked(const std::string& node, const std::string& id, uint32_t failures);

  /// A client sent a good value or a heartbeat. It may arrive even if the client gets an error.
  void sent_good(const std::string& id) { ++recoveries_[id]; }

  /// Stands in for the notification writer: returns the payload that `delivered` takes.
  std::string write(const notification& x);

  /// Each "resolved" needs a recovery of its own that was checked or pushed.
  void delivered(const std::string& payload);

  /// A repair runs only outside silences, after two failures in a row, on a node that saw a failure itself.
  void repair_began(const std::string& node, const std::string& id);

  /// True if the newest notification about `id` to this receiver has an open alert.
  bool knows_of_failure(const std::string& receiver, const std::string& id) const;

  uint64_t resolutions() const;
  uint64_t repairs = 0;

private:
  using name_pair = std::pair<std::string, std::string>;

  task_checker& all_;
  std::set<std::string> broken_;
  std::set<std::string> recovering_; ///< repaired, and not checked since
  std::map<std::string, size_t> recoveries_;
  std::map<std::string, std::set<std::pair<task_id, timestamp>>> resolved_;
  std::set<std::string> confirmed_; ///< by two failed checks in a row, on any node
  std::set<name_pair> saw_failure_; ///< node and id
  std::vector<notification> written_;
  std::map<name_pair, std::pair<size_t, bool>> newest_; ///< by receiver and id: the message, and whether it was open
};

} // namespace overwatch::simulation
