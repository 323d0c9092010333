#include "actors/scheduling/proposals.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

size_t bytes_of(const command& x) {
  if (const auto* submit = std::get_if<submit_command>(&x))
    return submit->task.payload->size() + 512;
  if (const auto* drive = std::get_if<drive_command>(&x))
    return (drive->result ? drive->result->size() : 0) + 128;
  if (const auto* import = std::get_if<import_command>(&x))
    return import->task.payload->size() + (import->result ? import->result->size() : 0) + size_of_log(import->log) +
           32 * import->log.size() + 1024;
  if (const auto* output = std::get_if<output_command>(&x))
    return output->chunk.lines.size() + 128;
  if (const auto* series = std::get_if<series_command>(&x))
    return series->bytes();
  if (const auto* steps = std::get_if<write_steps_request>(&x))
    return size_of_steps(*steps);
  if (const auto* signal = std::get_if<signal_request>(&x))
    return signal->data.size() + 128;
  return 128;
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

void proposals::put(entry& to, command x) {
  if (const auto* one = std::get_if<cancel_command>(&x))
    to.cancels.insert(one->id);
  else if (const auto* all = std::get_if<cancel_workflow_command>(&x))
    to.cancels.insert(all->id);
  to.batch.commands.push_back(std::move(x));
  wake_();
}

void proposals::add(command x, size_t bytes) { put(open_entry(1, bytes), std::move(x)); }

void proposals::add_first(command x) { put(gathered_.emplace_front(), std::move(x)); }

void proposals::add(propose_request&& x, answer done) {
  if (x.commands.empty()) {
    done(propose_reply{});
    return;
  }
  auto owner = std::make_shared<client>();
  owner->done = std::move(done);
  owner->reply.results.resize(x.commands.size());
  owner->missing = x.commands.size();
  entry* all = nullptr;
  if (x.together) {
    size_t bytes = 0;
    for (const auto& one : x.commands)
      bytes += bytes_of(one);
    all = &open_entry(x.commands.size(), bytes);
  }
  for (size_t i = 0; i < x.commands.size(); ++i) {
    auto& to = all ? *all : open_entry(1, bytes_of(x.commands[i]));
    if (to.clients.empty() || to.clients.back().owner != owner)
      to.clients.push_back({owner, to.batch.commands.size(), i, 0});
    ++to.clients.back().count;
    put(to, std::move(x.commands[i]));
  }
}

// -- on their way --------------------------------------------------------------

bool proposals::may_go() const {
  if (in_flight_.empty())
    return true;
  auto commands = gathered_.empty() ? 0 : gathered_.front().batch.commands.size();
  auto is_worth_it = gathered_.size() > 1 || commands >= options_.worth_overlap;
  return in_flight_.size() < options_.max_in_flight && is_worth_it;
}

std::optional<proposal> proposals::next(uint64_t number, const std::function<void(command_batch&)>& add_starts) {
  if (!may_go())
    return std::nullopt;
  entry x;
  if (!gathered_.empty()) {
    x = std::move(gathered_.front());
    gathered_.pop_front();
  }
  x.first_start = x.batch.commands.size();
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
  auto fail = [](entry& x, const failure& why) {
    for (auto& part : x.clients)
      if (std::exchange(part.owner->missing, 0))
        part.owner->done(make_error(why));
  };
  for (auto& [number, x] : in_flight_)
    fail(x, {ec::timed_out,
             {},
             "this node lost the partition's leadership during the request; the outcome is unknown: check the result, "
             "or retry with the same id"});
  for (auto& x : gathered_)
    fail(x, {ec::not_leader, {}, "this node is not the partition's leader; try again"});
  in_flight_.clear();
  gathered_.clear();
}

} // namespace overwatch
