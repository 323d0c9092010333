#pragma once

#include "messages/requests.hpp"

#include <caf/expected.hpp>

#include <deque>
#include <functional>
#include <memory>
#include <set>

namespace overwatch {

/// One judgement of all rules, and who waits for its end.
struct judgement_round {
  std::function<void(caf::expected<submit_reply>)> done; ///< none: nobody does
  submit_reply reply;
  failure fault; ///< the first one, when tasks could not be stored
  size_t left = 0;

  /// One rule is done; the last one ends the round.
  void count_down();
};

/// A rule is judged in a round, or in several at once, or for its next events.
struct judgement {
  std::string rule;
  std::vector<std::shared_ptr<judgement_round>> rounds;

  bool is_for_events() const { return rounds.empty(); }
};

/// Rules that wait to be judged. Of one rule at most one judgement waits for rounds, and one for events.
class judgement_queue {
public:
  /// Begins a round of these rules.
  void add(std::vector<std::string> rules, const std::shared_ptr<judgement_round>& round);
  void add_for_events(const std::string& rule);

  /// The next one; none: nothing waits.
  std::optional<judgement> take();

private:
  std::deque<judgement> waiting_;
  std::set<std::string> for_events_; // rules
};

} // namespace overwatch
