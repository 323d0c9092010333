#pragma once

#include "actors/execution/attempt_name.hpp"
#include "actors/execution/kept_outcomes.hpp"

#include <chrono>
#include <map>
#include <utility>

namespace overwatch {

/// The outcomes of a pool that no scheduler has confirmed yet, and which of them to send next. Owned by a pool; not
/// thread-safe.
class unsettled_outcomes {
public:
  using time_point = std::chrono::steady_clock::time_point;

  struct entry {
    attempt_outcome outcome;
    time_point sent_at;
    uint64_t worker = 0;                       ///< that waits for the confirmation; 0: none
    bool waits_for_output = false;             ///< it is not sent before `output_stored`
    std::vector<output_command> last_output{}; ///< is sent with the outcome
    bool waits_for_record = false;             ///< it is not sent before `changes_recorded`
  };

  /// Keeps and queues the outcome. The reference is valid until it is settled.
  entry& add(attempt_outcome&& x, time_point now, uint64_t worker) {
    const attempt_name name{x.id, x.fence};
    queued_[x.partition].push_back(name);
    return entries_[name] = {std::move(x), now, worker};
  }

  /// Queues the outcome that waited for its output.
  void output_stored(const attempt_name& name, time_point now) {
    if (auto i = entries_.find(name); i != entries_.end()) {
      i->second.waits_for_output = false;
      i->second.sent_at = now;
      queued_[i->second.outcome.partition].push_back(name);
    }
  }

  /// Queues the outcome that waited until the snapshotter had recorded its attempt's changes.
  void changes_recorded(const attempt_name& name) {
    if (auto i = entries_.find(name); i != entries_.end() && std::exchange(i->second.waits_for_record, false))
      queued_[i->second.outcome.partition].push_back(name);
  }

  void queue_all(partition_id partition) {
    for_each(partition, [&](const attempt_name& name) { queued_[partition].push_back(name); });
  }

  /// Once the timer has expired, clears it and queues the outcomes that were sent at least `age` ago.
  void queue_overdue(time_point now, milliseconds age) {
    if (!resend_at_ || now < *resend_at_)
      return;
    resend_at_.reset();
    for (auto& [name, x] : entries_)
      if (x.sent_at + age <= now) {
        queued_[x.outcome.partition].push_back(name);
        x.sent_at = now;
      }
  }

  /// Empties the queue. A batch may be empty.
  std::map<partition_id, output_batch> take_queued() {
    std::map<partition_id, output_batch> batches;
    for (const auto& [partition, names] : std::exchange(queued_, {})) {
      auto& batch = batches[partition];
      for (const auto& name : names)
        if (auto i = entries_.find(name);
            i != entries_.end() && !i->second.waits_for_output && !i->second.waits_for_record) {
          batch.ended.outcomes.push_back(i->second.outcome);
          batch.chunks.insert(batch.chunks.end(), i->second.last_output.begin(), i->second.last_output.end());
        }
    }
    return batches;
  }

  /// Sets the timer of `queue_overdue`. False if it is set already, or there is no outcome.
  bool set_timer(time_point at) {
    if (empty() || resend_at_)
      return false;
    resend_at_ = at;
    return true;
  }
  std::optional<time_point> timer() const { return resend_at_; }

  /// Forgets the confirmed outcomes. Returns the confirmations of known ones, by `entry::worker`.
  std::map<uint64_t, settled_batch> settle(const std::vector<settled_outcome>& outcomes) {
    std::map<uint64_t, settled_batch> by_worker;
    for (const auto& x : outcomes)
      if (auto i = entries_.find({x.id, x.fence}); i != entries_.end()) {
        by_worker[i->second.worker].outcomes.push_back(x);
        entries_.erase(i);
      }
    return by_worker;
  }

  template <class Function>
  void for_each(partition_id partition, Function visit) const {
    for (const auto& [name, x] : entries_)
      if (x.outcome.partition == partition)
        visit(name);
  }

  std::vector<kept_outcome> to_keep() const {
    std::vector<kept_outcome> result;
    for (const auto& [name, x] : entries_)
      result.push_back({x.outcome, x.last_output});
    return result;
  }

  bool empty() const { return entries_.empty(); }

private:
  attempt_map<entry> entries_;
  std::map<partition_id, std::vector<attempt_name>> queued_;
  std::optional<time_point> resend_at_;
};

} // namespace overwatch
