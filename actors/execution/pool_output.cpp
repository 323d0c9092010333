#include "actors/execution/pool.hpp"
#include "actors/state/documents/output_table.hpp"

#include <caf/event_based_actor.hpp>

#include <algorithm>
#include <utility>

/// The part of the pool that sends the output of its attempts to the leaders of their partitions.
namespace overwatch {

namespace {

constexpr uint64_t max_last_chunk_bytes = 16 << 10; // of output that is sent with its outcome

} // namespace

// A small rest of output commits in one log entry with the outcome. A large one goes first, and the outcome waits.
void pool_state::conclude_with_output(attempt_outcome&& x, const std::shared_ptr<attempt_report>& report,
                                      uint64_t worker) {
  auto pending = report->close();
  auto& queue = leaders_[x.partition].output;
  auto partition = x.partition;
  attempt_name name{x.id, x.fence};
  auto& ended = conclude(std::move(x), worker);
  if (pending > max_last_chunk_bytes || queue.has(name)) {
    ended.waits_for_output = true;
    queue.add(name, report, true);
    send_output(partition);
    return;
  }
  while (auto chunk = pending > 0 ? report->take_output() : std::nullopt)
    ended.last_output.push_back({name.id, name.fence.attempt, options_.output_limit, false, std::move(*chunk)});
}

// Each outcome is kept with all output of its attempt that no leader has confirmed.
void pool_state::keep_outcomes() {
  auto all = outcomes_.to_keep();
  for (auto& [ended, output] : all)
    if (output.empty())
      output = leaders_[ended.partition].output.unstored({ended.id, ended.fence}, options_.output_limit);
  options_.kept->put({{options_.task_type, std::move(all)}});
}

// That output may be large, so it goes first.
void pool_state::conclude_kept(kept_outcome x) {
  const auto has_output = !x.last_output.empty();
  if (has_output)
    leaders_[x.outcome.partition].output.add_kept({x.outcome.id, x.outcome.fence}, std::move(x.last_output));
  conclude(std::move(x.outcome)).waits_for_output = has_output;
}

void pool_state::send_output(partition_id partition) {
  auto& to = leaders_[partition];
  if (!to.handle || to.output_request != 0 || to.output.empty())
    return;
  const auto& chunks = to.output.batch(options_.output_limit, self_->clock().now());
  if (chunks.empty()) {
    output_stored(partition);
    return;
  }
  auto number = to.output_request = ++output_requests_;
  auto is_current = [this, partition, number] {
    auto& current = leaders_[partition].output_request;
    return current == number && std::exchange(current, 0) != 0;
  };
  self_->request(to.handle, options_.resend_after, output_batch{chunks})
    .then(
      [this, partition, is_current](const output_reply&) {
        if (!is_current())
          return;
        auto& queue = leaders_[partition].output;
        output_stored(partition);
        if (queue.has_backlog())
          send_output(partition);
        send_outcomes();
      },
      [this, is_current](const caf::error&) {
        if (is_current())
          tick_at(self_->clock().now() + options_.tick_interval);
      });
}

void pool_state::output_stored(partition_id partition) {
  auto& to = leaders_[partition];
  for (const auto& name : to.output.acknowledge())
    outcomes_.output_stored(name, self_->clock().now());
  if (!to.output.empty())
    tick_at(self_->clock().now() + options_.tick_interval);
}

// If the request fails, the outcomes are not settled, and are sent again with their chunks.
void pool_state::send_with_output(const leader& to, output_batch x) {
  const auto& outcomes = x.ended.outcomes;
  if (std::ranges::any_of(outcomes, [](const auto& one) { return one.retry_after.has_value(); }))
    x.pack_delays();
  if (x.chunks.empty() && x.retry_delays.empty()) {
    self_->send(to.handle, std::move(x.ended));
    return;
  }
  self_->request(to.handle, options_.resend_after, std::move(x))
    .then([](const output_reply&) {}, [](const caf::error&) {});
}

} // namespace overwatch
