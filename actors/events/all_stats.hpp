#pragma once

#include "actors/interfaces/log.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <tuple>

namespace overwatch {

/// Adds the counters of one partition to those of others.
inline void add_stats(stats_reply& all, stats_reply&& one) {
  std::map<std::tuple<std::string, task_status, priority>, size_t, std::less<>>
    known; // positions; `one` has each count once
  for (size_t i = 0; i < all.counts.size(); ++i)
    known[{all.counts[i].task_type, all.counts[i].status, all.counts[i].importance}] = i;
  for (auto& x : one.counts)
    if (const auto same = known.find(std::tie(x.task_type, x.status, x.importance)); same != known.end())
      all.counts[same->second].count += x.count;
    else
      all.counts.push_back(std::move(x));
  all.submitted += one.submitted;
  all.completed += one.completed;
  all.failed += one.failed;
  all.cancelled += one.cancelled;
  all.attempts += one.attempts;
  all.retries += one.retries;
  for (const auto& [name, count] : one.violations)
    all.violations[name] += count;
  all.execution_seconds += one.execution_seconds;
  all.applied += one.applied;
}

/// Adds up the counters of these replicas, one of each partition; those that only follow may be a moment behind. `then`
/// gets nothing when one of them does not answer within `limit`.
template <class Self>
void ask_all_stats(Self* self, const std::vector<replica_actor>& replicas, milliseconds limit,
                   std::function<void(const std::optional<stats_reply>&)> then) {
  struct gathered {
    std::optional<stats_reply> all{stats_reply{}};
    size_t missing = 0;
  };
  auto answers = std::make_shared<gathered>();
  answers->missing = replicas.size();
  auto count_down = [answers, then = std::move(then)] {
    if (--answers->missing == 0)
      then(answers->all);
  };
  for (const auto& one : replicas)
    self->request(one, limit, stats_request{})
      .then(
        [answers, count_down](stats_reply& stats) {
          if (answers->all)
            add_stats(*answers->all, std::move(stats));
          count_down();
        },
        [answers, count_down](const caf::error&) {
          answers->all.reset();
          count_down();
        });
}

} // namespace overwatch
