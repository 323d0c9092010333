#include "actors/scheduling/proposals.hpp"

#include "actors/seams/replicated_log.hpp"

#include <algorithm>
#include <numeric>
#include <span>
#include <utility>

namespace overwatch {

namespace {

constexpr size_t max_atomic_bytes = max_entry_bytes - batch_header_bytes;

// Starts and background commands are small and bounded in number, so they fit into the other half of an entry.
constexpr size_t max_shared_bytes = max_entry_bytes / 2;

// With more, submits outrun the starts and outcomes of the same entries. Tasks then reach the store before they end,
// and are written twice.
constexpr size_t max_submits_per_entry = 640;

// Batches get at least this fraction of an entry, and only that while more urgent tasks start.
constexpr size_t least_slice_divisor = 4;

// A slot is refilled within a few entries, so no start for this long means that no such tasks are waiting.
constexpr size_t entries_to_remember_starts = 8;

// The part of an entry's `max_bytes` that a command of `bytes` takes.
size_t share_of_entry(const command& x, size_t bytes, size_t max_bytes) {
  return std::holds_alternative<submit_command>(x) ? std::max(bytes, max_bytes / max_submits_per_entry) : bytes;
}

caf::error too_large_for_the_log(size_t bytes) {
  return make_error(ec::too_large, "the request must be stored at once and takes " + std::to_string(bytes) +
                                     " bytes; at most " + std::to_string(max_atomic_bytes) +
                                     " are allowed: split it, or keep large values elsewhere");
}

} // namespace

// -- gathering -----------------------------------------------------------------

proposals::entry& proposals::open_entry(size_t commands, size_t bytes) {
  auto has_room = [&](const entry& x) {
    return x.batch.commands.size() + commands <= options_.max_commands && x.bytes + bytes <= options_.max_bytes;
  };
  if (gathered_.empty() || !has_room(gathered_.back()))
    gathered_.emplace_back().serial = ++last_serial_;
  gathered_.back().bytes += bytes;
  return gathered_.back();
}

void proposals::put(entry& to, command x, const std::shared_ptr<client>& owner, size_t result) {
  if (const auto* one = std::get_if<cancel_command>(&x))
    to.cancels.insert(one->id);
  else if (const auto* all = std::get_if<cancel_workflow_command>(&x))
    to.cancels.insert(all->id);
  if (owner) {
    const auto position = to.batch.commands.size();
    auto& parts = to.clients;
    if (parts.empty() || parts.back().owner != owner || parts.back().first_command + parts.back().count != position)
      parts.push_back({owner, position, result, 0});
    ++parts.back().count;
  }
  to.batch.commands.push_back(std::move(x));
}

void proposals::add(command x) {
  auto& to = open_entry(1, encoded_size(x));
  put(to, std::move(x));
  wake_();
}

void proposals::add_background(command x) {
  background_.push_back({std::move(x), nullptr, 0});
  wake_();
}

void proposals::add_first(command x) {
  put(gathered_.emplace_front(), std::move(x));
  wake_();
}

void proposals::add(propose_request&& x, answer done) {
  if (x.commands.empty()) {
    done(propose_reply{});
    return;
  }
  std::vector<size_t> sizes(x.commands.size());
  std::transform(x.commands.begin(), x.commands.end(), sizes.begin(), encoded_size);
  const auto atomic_bytes =
    x.together ? std::accumulate(sizes.begin(), sizes.end(), size_t{0}) : *std::max_element(sizes.begin(), sizes.end());
  if (atomic_bytes > max_atomic_bytes) {
    done(too_large_for_the_log(atomic_bytes));
    return;
  }
  auto owner = std::make_shared<client>();
  owner->done = std::move(done);
  owner->reply.results.resize(x.commands.size());
  owner->missing = x.commands.size();
  owner->number = x.client;
  auto* all = x.together ? &open_entry(x.commands.size(), atomic_bytes) : nullptr;
  const auto is_batched = x.is_batch || (x.client != 0 && batched_by_client_.contains(x.client));
  for (size_t i = 0; i < x.commands.size(); ++i) {
    auto& one = x.commands[i];
    const auto bytes = share_of_entry(one, sizes[i], options_.max_bytes);
    if (all) {
      put(*all, std::move(one), owner, i);
    } else if (is_batched) {
      batched_.push_back({{std::move(one), owner, i}, bytes, last_serial_});
      batched_bytes_ += bytes;
      ++batched_by_client_[x.client];
    } else if (x.background) {
      background_.push_back({std::move(one), owner, i});
    } else {
      put(open_entry(1, bytes), std::move(one), owner, i);
    }
  }
  wake_();
}

void proposals::note_start(priority x) { recent_starts_.at(static_cast<size_t>(x)) = entries_to_remember_starts; }

// -- on their way --------------------------------------------------------------

bool proposals::may_go() const {
  if (in_flight_.empty())
    return true;
  auto commands = gathered_.empty() ? 0 : gathered_.front().batch.commands.size();
  auto is_worth_it = gathered_.size() > 1 || batched_bytes_ > options_.max_bytes ||
                     commands + batched_.size() + background_.size() >= options_.worth_overlap;
  return in_flight_.size() < options_.max_in_flight && is_worth_it;
}

bool proposals::yields_to_starts(const command& x) const {
  const auto* submit = std::get_if<submit_command>(&x);
  if (submit == nullptr)
    return false;
  const auto more_urgent = std::span{recent_starts_}.first(static_cast<size_t>(submit->task.spec->importance));
  return std::ranges::any_of(more_urgent, [](size_t left) { return left > 0; });
}

// `to` has left `gathered_`. The first command of the slice may be larger than the slice.
void proposals::add_batch_slice(entry& to) {
  const auto least = options_.max_bytes / least_slice_divisor;
  const auto is_free = [this](const batched_command& x) {
    return gathered_.empty() || gathered_.front().serial > x.after;
  };
  if (batched_.empty())
    return;
  const auto end =
    yields_to_starts(batched_.front().queued.what) ? to.bytes + least : std::max(options_.max_bytes, to.bytes + least);
  for (auto limit = max_atomic_bytes; !batched_.empty() && is_free(batched_.front()); limit = end) {
    auto& [queued, bytes, after] = batched_.front();
    if (to.bytes + bytes > limit)
      return;
    to.bytes += bytes;
    batched_bytes_ -= bytes;
    if (const auto count = batched_by_client_.find(queued.owner->number); --count->second == 0)
      batched_by_client_.erase(count);
    put(to, std::move(queued.what), queued.owner, queued.result);
    batched_.pop_front();
  }
}

// The slice grows with the entry, so retention can delete tasks faster than the other commands create and finish them.
void proposals::add_background_slice(entry& to) {
  auto left = std::max(options_.background_slice, 2 * to.batch.commands.size());
  for (; left > 0 && !background_.empty() && to.bytes <= max_shared_bytes; --left) {
    auto& [what, owner, result] = background_.front();
    to.bytes += encoded_size(what);
    put(to, std::move(what), owner, result);
    background_.pop_front();
  }
}

std::optional<proposal> proposals::next(uint64_t number, const std::function<void(command_batch&)>& add_starts) {
  if (!may_go())
    return std::nullopt;
  entry x;
  const auto is_alone = !gathered_.empty() && gathered_.front().serial == 0;
  if (!gathered_.empty()) {
    x = std::move(gathered_.front());
    gathered_.pop_front();
  }
  if (!is_alone)
    add_batch_slice(x);
  add_background_slice(x);
  x.first_start = x.batch.commands.size();
  if (x.bytes <= max_shared_bytes)
    add_starts(x.batch);
  if (x.batch.commands.empty())
    return std::nullopt;
  for (auto& left : recent_starts_)
    left -= left > 0 ? 1 : 0;
  proposal result{number, std::exchange(x.batch, {})};
  in_flight_.emplace(number, std::move(x));
  return result;
}

size_t proposals::answer_clients(const applied_entry& x) {
  auto proposed = std::move(in_flight_.extract(x.proposal).mapped());
  for (const auto& [owner, first_command, first_result, count] : proposed.clients) {
    auto first = x.results.begin() + static_cast<std::ptrdiff_t>(first_command);
    std::copy_n(first, count, owner->reply.results.begin() + static_cast<std::ptrdiff_t>(first_result));
    owner->missing -= count;
    if (owner->missing == 0)
      owner->done(std::move(owner->reply));
  }
  return proposed.first_start;
}

bool proposals::cancels(const task_spec& x) const {
  auto has_one = [&](const entry& y) {
    return !y.cancels.empty() && (y.cancels.count(x.id) > 0 || y.cancels.count(x.workflow) > 0);
  };
  return std::any_of(in_flight_.begin(), in_flight_.end(), [&](const auto& y) { return has_one(y.second); }) ||
         std::any_of(gathered_.begin(), gathered_.end(), has_one);
}

void proposals::give_up() {
  auto fail = [](const std::shared_ptr<client>& owner, const failure& why) {
    if (owner && std::exchange(owner->missing, 0))
      owner->done(make_error(why));
  };
  const failure unknown{ec::timed_out,
                        {},
                        "this node lost the partition's leadership during the request; the outcome is unknown: check "
                        "the result, or retry with the same id"};
  const failure not_proposed{ec::not_leader, {}, "this node is not the partition's leader; try again"};
  for (const auto& [number, x] : in_flight_)
    for (const auto& part : x.clients)
      fail(part.owner, unknown);
  for (const auto& x : gathered_)
    for (const auto& part : x.clients)
      fail(part.owner, not_proposed);
  for (const auto& x : background_)
    fail(x.owner, not_proposed);
  for (const auto& x : batched_)
    fail(x.queued.owner, not_proposed);
  batched_.clear();
  batched_bytes_ = 0;
  batched_by_client_.clear();
  in_flight_.clear();
  gathered_.clear();
  background_.clear();
}

} // namespace overwatch
