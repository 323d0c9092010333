#include "actors/scheduling/proposals.hpp"

#include "actors/seams/replicated_log.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

namespace overwatch {

namespace {

constexpr size_t max_atomic_bytes = max_entry_bytes - batch_header_bytes;

// Starts and background commands are small and bounded in number, so they fit into the other half of an entry.
constexpr size_t max_shared_bytes = max_entry_bytes / 2;

// With more, submits outrun the starts and outcomes of the same entries. Tasks then reach the store before they end,
// and are written twice.
constexpr size_t max_submits_per_entry = 640;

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
    gathered_.emplace_back();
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
  auto* all = x.together ? &open_entry(x.commands.size(), atomic_bytes) : nullptr;
  for (size_t i = 0; i < x.commands.size(); ++i)
    if (x.background && !all)
      background_.push_back({std::move(x.commands[i]), owner, i});
    else
      put(all ? *all : open_entry(1, share_of_entry(x.commands[i], sizes[i], options_.max_bytes)),
          std::move(x.commands[i]), owner, i);
  wake_();
}

// -- on their way --------------------------------------------------------------

bool proposals::may_go() const {
  if (in_flight_.empty())
    return true;
  auto commands = gathered_.empty() ? 0 : gathered_.front().batch.commands.size();
  auto is_worth_it = gathered_.size() > 1 || commands + background_.size() >= options_.worth_overlap;
  return in_flight_.size() < options_.max_in_flight && is_worth_it;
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
  if (!gathered_.empty()) {
    x = std::move(gathered_.front());
    gathered_.pop_front();
  }
  add_background_slice(x);
  x.first_start = x.batch.commands.size();
  if (x.bytes <= max_shared_bytes)
    add_starts(x.batch);
  if (x.batch.commands.empty())
    return std::nullopt;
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
  in_flight_.clear();
  gathered_.clear();
  background_.clear();
}

} // namespace overwatch
