#pragma once

#include "actors/automation/declaration_book.hpp"
#include "actors/automation/keeper_links.hpp"
#include "actors/automation/schedule_keeper.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace overwatch {

/// What a `declaration_keeper` needs of its actor.
struct declaration_links : keeper_links {
  /// The ids of the workers that the scheduler knows.
  std::function<void(std::function<void(caf::expected<std::vector<std::string>>)>)> ask_workers;
  /// Call `look` after this time, and not when it was asked before.
  std::function<void(milliseconds)> wake;
};

/// Between two rounds, while there are declarations.
inline constexpr milliseconds declaration_interval{2'000};

/// Workers may need this long to return after a restart or a leader change.
inline constexpr std::chrono::seconds worker_return_time{10};

/// Carries out what the `declaration_book` derives. It works in rounds: it asks who is attached, stores new
/// declarations, and then changes constraints and schedules.
///
/// Invariant: one round is under way at most. A request is answered by a round that began after it, so any number of
/// registrations costs only a few rounds.
class declaration_keeper {
public:
  using answer = std::function<void(const failure&)>;

  declaration_keeper(declaration_links links, schedule_keeper& schedules)
    : links_{std::move(links)}, schedules_{schedules} {}

  /// The owner passes all documents and settings on to it, and then calls `begin`.
  declaration_book& book() { return book_; }
  void begin();

  /// Starts a round.
  void look();

  void declare(declare_request x, answer done);

  /// Fails while an attached worker declares the schedule, unless only its pause changes. `definition` is null for a
  /// deletion.
  void check_change(std::string name, const schedule_definition* definition, answer done);

private:
  struct registration {
    declare_request request;
    worker_identity worker;
    answer done; // empty: it was refused
  };

  struct round {
    std::vector<registration> registrations;
    std::vector<answer> checks;
    std::map<std::string, failure> refused_schedules;
  };
  using round_ptr = std::shared_ptr<round>;

  failure check(const worker_declarations& x) const;
  failure cannot_wait() const;
  void store_documents(const round_ptr& x, std::vector<std::string> workers);
  void change_constraints(const round_ptr& x, const std::vector<std::string>& workers);
  void change_schedules(const round_ptr& x);
  void end(const round_ptr& x, const failure& fault);
  void propose(std::vector<command> commands, const round_ptr& x, std::function<void()> then);
  bool knows_all_workers() const { return links_.steady_clock() >= complete_at_; }

  declaration_links links_;
  schedule_keeper& schedules_;
  declaration_book book_;
  round next_;
  std::map<std::string, declaration_book::time_point> new_workers_; // count until then, if the scheduler lacks them
  declaration_book::time_point complete_at_;
  bool has_begun_ = false;
  bool is_in_round_ = false;
  bool is_wanted_again_ = false;
};

} // namespace overwatch
