#pragma once

#include "actors/scheduling/fleet.hpp"

#include <functional>
#include <map>
#include <variant>
#include <vector>

namespace overwatch {

using pool_message = std::variant<assignment_batch, stop_attempt, deadline_change, lease_grant, custody_notice>;

/// What the leader of a partition says to pools. Its batches are numbered, and a pool takes nothing that is older than
/// the newest that it has heard: once it has answered what it holds, nothing from before can begin.
///
/// Owns: the numbers, and what the log entry that is being looked at means for each pool.
class pool_talk {
public:
  struct options {
    partition_id partition = control_partition;
    std::string node; ///< where the scheduler runs; empty: every pool is on its node
    /// For so long after they ask pools of other nodes go on with what must not run twice.
    milliseconds lease{4'000};
    uint32_t report_every = 5;   ///< looks until a pool is asked what it holds
    uint32_t max_unanswered = 2; ///< such questions; at the next one the pool counts as gone
  };
  using sender = std::function<void(const fleet::pool&, pool_message)>;

  pool_talk(options x, uint64_t epoch, fleet& nodes, sender send)
    : options_{std::move(x)}, epoch_{epoch}, nodes_{nodes}, send_{std::move(send)} {}

  bool is_here(const fleet::pool& x) const { return options_.node.empty() || x.host->name == options_.node; }
  const options& settings() const { return options_; }

  void say(const fleet::pool& to, pool_message x) { send_(to, std::move(x)); }

  /// Numbered. Without content it is a sign of life, and says the limit of the node.
  void tell(const fleet::pool& to, assignment_batch x = {});

  void send_custody_notice(const fleet::pool& to) { say(to, custody_notice{options_.partition, epoch_}); }

  /// It says what it holds.
  void ask(fleet::pool& to);

  /// Whether this is an answer to what it was asked in this leadership.
  static bool is_answer(const fleet::pool& from, const message_mark& heard) {
    return from.work.asked.number > 0 && !(heard < from.work.asked);
  }

  // What one log entry means for pools: it is gathered, and goes out together.
  message_mark assign(const fleet::pool& to, assignment x);
  void settle(const fleet::pool& to, const settled_outcome& x) { entry_[&to].settled.push_back(x); }
  void send_entry();

  /// Pools of other nodes hear that this scheduler is there, and say now and then what they hold: messages may get
  /// lost. Returns those that do not answer: there is a connection, and no scheduler in sight from there. The session
  /// of an edge node ends by itself in that case.
  std::vector<fleet::address> look();

  /// Some pool of another node waits for something.
  bool must_look() const;

private:
  // In an order that does not depend on where memory was free: the same messages go out in the same order.
  struct by_address {
    bool operator()(const fleet::pool* x, const fleet::pool* y) const { return x->who < y->who; }
  };

  message_mark next_mark() { return {epoch_, ++last_mark_}; }

  options options_;
  uint64_t epoch_ = 0;
  fleet& nodes_;
  sender send_;
  uint64_t last_mark_ = 0;
  uint32_t looks_ = 0;
  std::map<const fleet::pool*, assignment_batch, by_address> entry_;
};

} // namespace overwatch
