#pragma once

#include "actors/automation/schedule_book.hpp"
#include "actors/state/log/command.hpp"
#include "messages/schedule_home.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

std::optional<schedule_home> home_of(const schedule_definition& x);

/// The definition of a request, with the home that the router has proposed only if it may get one. A schedule that was
/// stored without a home stays so, because nobody knows which server it meant. `stored` is null for a new schedule.
schedule_definition with_allowed_home(schedule_definition x, const schedule_record* stored, timestamp now);

/// Keeps the runs of a schedule that works with local files on its home. The home never moves while it is a member, and
/// follows a new name of the only server. It learns those names from the settings of `rename_setting.hpp`.
class schedule_homes {
public:
  /// Takes any setting of the control partition. An empty value removes it.
  void set_setting(const std::string& key, const std::string& value);

  /// Decides the home of the change's record, which has one, and places the change's tasks there. It refuses them if
  /// the home is no member. `stored` is the schedule before the change, or null.
  void place(schedule_change& change, const schedule_record* stored, const std::vector<std::string>& servers) const;

  /// The change that makes the scheduler record the renames of a single server, and of no other. None if it does so.
  std::optional<setting_command> rename_tracking(const std::vector<std::string>& servers) const;

private:
  /// The home's current name; none if it is no member.
  std::optional<std::string> member_at(const schedule_home& home, const std::vector<std::string>& servers) const;

  std::map<std::string, std::string> renames_;
};

} // namespace overwatch
