#include "actors/state/limits/limit_usage.hpp"

#include "actors/state/values/wait_reason.hpp"
#include "messages/lock_order.hpp"

#include <algorithm>

namespace overwatch {

const limit_override* limit_usage::find_override(const std::string& reason) {
  if (context_.format < queue_format || reason == not_overridden_)
    return nullptr;
  const auto* found = overrides_.find(reason);
  if (!found)
    not_overridden_ = reason;
  return found;
}

rate_limit limit_usage::rate_of(const shared_limit& x) {
  const auto key = wait_reason::from_text(x.reason).name;
  const auto* changed = find_override(x.reason);
  return changed && changed->limit > 0 ? rate_limit{key, changed->limit, changed->per}
                                       : rate_limit{key, x.limit, x.per};
}

limit_usage::capacity limit_usage::capacity_of(const shared_limit& x) {
  const auto now = context_.steady_now();
  const auto offset = context_.clock().offset;
  const auto* changed = find_override(x.reason);
  if (changed && changed->paused)
    return {};
  if (changed && changed->held_until > now)
    return {0, changed->held_until + offset};
  if (!x.is_rate()) {
    const auto limit = changed && changed->limit > 0 ? changed->limit : x.limit;
    const auto held = held_.find(x.reason);
    return {limit - std::min(limit, held != held_.end() ? static_cast<uint32_t>(held->second.all.size()) : 0)};
  }
  const auto rate = rate_of(x);
  const auto* bucket = rates_.find(rate.key);
  if (!bucket)
    return {rate.limit};
  if (const auto next = bucket->next_start(rate); next > now)
    return {0, next + offset};
  auto in_window = rate.limit;
  for (const auto& starts : bucket->window)
    in_window -= starts.until > now ? std::min(in_window, starts.count) : 0;
  return {std::max(1U, std::min(in_window, bucket->tokens(rate, now)))};
}

bool limit_usage::is_full(const shared_limit& x, size_t ignored) {
  const auto* changed = find_override(x.reason);
  const auto held = held_.find(x.reason);
  return held != held_.end() &&
         held->second.all.size() >= (changed && changed->limit > 0 ? changed->limit : x.limit) + ignored;
}

bool limit_usage::is_stopped(const std::string& reason) {
  const auto* changed = find_override(reason);
  return changed && (changed->paused || changed->held_until > context_.steady_now());
}

void limit_usage::start(const task_spec& spec) {
  for (const auto& x : shared_limits_of(spec)) {
    if (!x.is_rate()) {
      hold(x, spec, context_.now());
      continue;
    }
    const auto rate = rate_of(x);
    auto& bucket = rates_.edit(rate.key);
    bucket.take(rate, context_.steady_now());
    if (context_.format >= ordering_format)
      bucket.add_start(rate, context_.steady_now());
  }
}

// Only the window's slice of that start may lose it, or another start would be forgotten too early.
bool limit_usage::return_start(const shared_limit& x, timestamp started_at) {
  const auto rate = rate_of(x);
  if (rates_.find(rate.key) == nullptr)
    return false;
  auto& bucket = rates_.edit(rate.key);
  auto& window = bucket.window;
  const auto until = started_at - context_.clock().offset + rate.per;
  const auto own = std::ranges::find_if(window, [until](const auto& y) { return y.until >= until; });
  if (own == window.end() || own->until - until > std::chrono::microseconds{rate.per} / rate_bucket::slices)
    return false;
  if (--own->count == 0)
    window.erase(own);
  bucket.full_at -= rate_bucket::interval(rate);
  return true;
}

void limit_usage::hold(const task_spec& spec, timestamp since) {
  for (const auto& x : shared_limits_of(spec))
    if (!x.is_rate())
      hold(x, spec, since);
}

void limit_usage::release(const task_spec& spec) {
  for (const auto& x : shared_limits_of(spec))
    release(x, spec.id);
}

void limit_usage::hold(const shared_limit& x, const task_spec& spec, timestamp since) {
  auto& held = held_[x.reason];
  held.all[spec.id] = {since, long_lock_hold_of(spec)};
  ++held.by_number[x.limit];
}

void limit_usage::release(const shared_limit& x, const task_id& id) {
  const auto held = held_.find(x.reason);
  if (held == held_.end())
    return;
  held->second.all.erase(id);
  if (held->second.all.empty())
    held_.erase(held);
  else if (auto& by_number = held->second.by_number; --by_number[x.limit] == 0)
    by_number.erase(x.limit);
}

std::chrono::microseconds limit_usage::until_long_hold(const std::string& reason) const {
  std::chrono::microseconds result = long_lock_hold;
  if (const auto held = held_.find(reason); held != held_.end())
    for (const auto& [id, x] : held->second.all)
      result = std::min(result, x.long_after - context_.clock().age(x.since, context_.now()));
  return result;
}

bool limit_usage::is_filled_by_its_own(const shared_limit& x) const {
  const auto held = held_.find(x.reason);
  if (held == held_.end())
    return false;
  const auto own = held->second.by_number.find(x.limit);
  return own != held->second.by_number.end() && own->second >= x.limit;
}

void limit_usage::change(const change_limit_request& x) {
  const auto now = context_.steady_now();
  const auto reason = reason_of_limit(x.kind, x.key);
  const auto before = overrides_.peek(reason).value_or(limit_override{});
  auto next = x.reset ? limit_override{} : before;
  if (x.limit) {
    next.limit = *x.limit;
    next.per = x.per.value_or(milliseconds{0});
  }
  next.paused = x.paused.value_or(next.paused);
  if (x.paused && !*x.paused)
    next.held_until = {};
  if (x.hold)
    next.held_until = std::max<timestamp>(next.held_until, now + *x.hold);
  // The bucket's debt was measured in the old rate's intervals. Its window still counts the recent starts.
  const auto has_new_rate = x.kind == limit_kind::rate && (next.limit != before.limit || next.per != before.per);
  if (has_new_rate && rates_.find(x.key) != nullptr) {
    auto& bucket = rates_.edit(x.key);
    bucket.full_at = std::min(bucket.full_at, now);
    for (auto& starts : bucket.window)
      starts.until = next.limit > 0 ? std::min<timestamp>(starts.until, now + next.per) : starts.until;
  }
  store(reason, next);
}

void limit_usage::store(const std::string& reason, const limit_override& x) {
  not_overridden_.clear();
  if (x.limit > 0 || x.paused || x.held_until > context_.steady_now())
    overrides_.put(reason, x);
  else
    overrides_.erase(reason);
}

void limit_usage::expire_hold(const std::string& reason) {
  if (const auto* x = find_override(reason); x && x->limit == 0 && !x->paused && x->held_until <= context_.steady_now())
    overrides_.erase(reason);
}

void limit_usage::expire_rate(const std::string& key) {
  if (const auto* bucket = rates_.find(key); bucket && bucket->expires_at() <= context_.steady_now())
    rates_.erase(key);
}

void limit_usage::describe(const std::string& reason, limit_record& x) const {
  const auto changed = overrides_.peek(reason);
  if (!changed)
    return;
  x.paused = changed->paused;
  x.overridden = changed->limit > 0;
  if (x.overridden) {
    x.limit = changed->limit;
    x.per = changed->per;
  }
  if (changed->held_until > context_.steady_now())
    x.held_until = changed->held_until + context_.clock().offset;
}

} // namespace overwatch
