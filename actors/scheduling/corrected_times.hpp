#pragma once

#include "actors/state/log/command.hpp"
#include "messages/requests.hpp"

#include <optional>
#include <vector>

namespace overwatch {

/// Takes the unfinished tasks of a partition along when its clock was corrected (see `wrong_clock.hpp`): page by page.
/// Until that is done nothing may start and no time may come.
class corrected_times {
public:
  /// The correction is on its way into the log.
  void begin() { moving_ = {true, true, {}}; }

  /// What the log says of the clock, from now on.
  void use(const clock_record& x);

  const clock_record& clock() const { return clock_; }

  /// Some tasks may have times that did not go along yet.
  bool moving() const { return moving_.active; }

  /// The tasks that are to be looked at now, if any; they count as asked for.
  std::optional<list_request> wanted_page();

  /// Returns what the log has to be told. `step`: that the clock had made when the page was asked for.
  std::vector<command> add_page(const clock_step& step, task_page& page, timestamp now);
  void page_failed(const clock_step& step);

private:
  bool is_newest(const clock_step& x) const { return x.to == clock_.newest.to; }

  struct {
    bool active = false;
    bool asked = false; // for the next page
    std::optional<task_id> before;
  } moving_;
  clock_record clock_;
};

} // namespace overwatch
