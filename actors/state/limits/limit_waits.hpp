#pragma once

#include "actors/state/limits/limit_queues.hpp"
#include "actors/state/limits/parked_order.hpp"
#include "actors/state/tasks/task_table.hpp"
#include "actors/state/values/wait_reason.hpp"

namespace overwatch {

/// How tasks wait for exclusive names, concurrency keys and rate keys. The format selects the implementation.
class limit_waits {
public:
  virtual ~limit_waits() = default;

  /// Whether the task belongs in `limit_queues`.
  virtual bool queues(const task_spec& spec) const = 0;

  /// The limit under which a task that has become eligible is parked without asking `limit_queues`.
  virtual wait_reason blocker_on_arrival(const task_entry& x) = 0;

  /// `limit` has refused the task. Returns the limit under which it is parked.
  virtual wait_reason park(const task_entry& x, wait_reason limit, applied_entry& out) = 0;

  /// A task that is not in `limit_queues` is no longer parked under `limit`.
  virtual void unpark(const wait_reason& limit) = 0;

  /// The task's limits may have capacity now.
  virtual void release(const task_spec& spec, applied_entry& out) = 0;

  /// The task does not use a wake-up that it may have got, or has stopped being in front of others.
  virtual void pass_on(const task_spec& spec, applied_entry& out) = 0;
};

/// Since `queue_format`: the state machine wakes the tasks, through `limit_queues`.
class queued_limit_waits final : public limit_waits {
public:
  explicit queued_limit_waits(limit_queues& queues) : queues_{queues} {}

  bool queues(const task_spec& spec) const override { return has_ordered_name(spec); }
  wait_reason blocker_on_arrival(const task_entry& /*x*/) override { return {}; }
  wait_reason park(const task_entry& x, wait_reason limit, applied_entry& out) override;
  void unpark(const wait_reason& limit) override { queues_.wake(limit.text()); }
  void release(const task_spec& spec, applied_entry& out) override;
  void pass_on(const task_spec& /*spec*/, applied_entry& /*out*/) override {}

private:
  limit_queues& queues_;
};

/// Before `queue_format`: tasks are parked by their rank, and the scheduler wakes them when `applied_entry::freed` or
/// `rate_waits` names their limit.
class older_limit_waits final : public limit_waits {
public:
  older_limit_waits(const partition_context& context, limit_usage& usage, const parked_counts& parked,
                    parked_order& order)
    : context_{context}, usage_{usage}, parked_{parked}, order_{order} {}

  bool queues(const task_spec& /*spec*/) const override { return false; }

  /// A limit without capacity, or one under which an older task is parked by rank. Valid in every format.
  wait_reason blocker_on_arrival(const task_entry& x) override;
  wait_reason park(const task_entry& x, wait_reason limit, applied_entry& out) override;
  void unpark(const wait_reason& /*limit*/) override {}
  void release(const task_spec& spec, applied_entry& out) override;
  void pass_on(const task_spec& spec, applied_entry& out) override;

private:
  const partition_context& context_;
  limit_usage& usage_;
  const parked_counts& parked_;
  parked_order& order_;
};

} // namespace overwatch
