#include "http/api/task_watch.hpp"

#include <algorithm>
#include <chrono>

namespace overwatch::http {

namespace {

constexpr uint32_t watched_events_per_poll = 4096;
constexpr std::chrono::seconds watch_poll_time{10};

} // namespace

bool task_watch::add(const std::shared_ptr<listener>& who, std::vector<task_id> ids) {
  if (by_task_.size() + ids.size() > max_tasks)
    return false;
  for (const auto& id : ids)
    by_task_.emplace(id, who.get());
  subscriptions_[who.get()] = {who, ids};
  if (!polling_)
    poll();
  else if (position_)
    who->check(ids);
  return true;
}

void task_watch::remove(const listener* who) {
  const auto found = subscriptions_.find(who);
  if (found == subscriptions_.end())
    return;
  for (const auto& id : found->second.ids)
    by_task_.erase({id, who});
  subscriptions_.erase(found);
}

// Without a position, the poll only finds out where the stream is now.
void task_watch::poll() {
  polling_ = true;
  event_request request;
  request.after = position_;
  request.limit = watched_events_per_poll;
  request.wait = position_ ? watch_poll_time : milliseconds{0};
  request.kinds = {event_kind::task_completed, event_kind::task_failed, event_kind::task_cancelled,
                   event_kind::task_deleted, event_kind::task_changed}; // the last one reports a hold
  gateway_.ask_for<event_batch>(std::move(request),
                                [weak = weak_from_this(), thread = thread_](caf::expected<event_batch> batch) {
                                  thread->post([weak, batch = std::move(batch)]() mutable {
                                    if (const auto self = weak.lock())
                                      self->receive(std::move(batch));
                                  });
                                });
}

// Listeners may add and remove subscriptions while they are called, so the next poll is settled first.
void task_watch::receive(caf::expected<event_batch> batch) {
  auto is_gap = [](const event& x) { return x.kind == event_kind::gap; };
  const auto is_complete = position_ && batch && std::none_of(batch->events.begin(), batch->events.end(), is_gap);
  const auto changes = is_complete ? changes_in(*batch) : all_tasks();
  polling_ = false;
  position_.reset();
  if (batch && !subscriptions_.empty()) {
    position_ = std::move(batch->next);
    poll();
  }
  for (const auto& [who, ids] : changes) {
    const auto one = find(who);
    if (one && batch)
      one->check(ids);
    else if (one)
      one->fail(batch.error());
  }
}

task_watch::changed_tasks task_watch::all_tasks() const {
  changed_tasks changes;
  for (const auto& [who, one] : subscriptions_)
    changes[who] = one.ids;
  return changes;
}

task_watch::changed_tasks task_watch::changes_in(const event_batch& batch) const {
  changed_tasks changes;
  for (const auto& x : batch.events)
    if (x.spec)
      for (auto i = by_task_.lower_bound({x.spec->id, nullptr}); i != by_task_.end() && i->first == x.spec->id; ++i)
        changes[i->second].push_back(x.spec->id);
  return changes;
}

std::shared_ptr<task_watch::listener> task_watch::find(const listener* who) const {
  const auto found = subscriptions_.find(who);
  return found == subscriptions_.end() ? nullptr : found->second.who.lock();
}

} // namespace overwatch::http
