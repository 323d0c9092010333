#include "actors/front/task_intake.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/state/values/format.hpp"
#include "actors/state/values/submission_rules.hpp"
#include "actors/state/values/task_memory.hpp"
#include "actors/state/values/wrong_clock.hpp"
#include "messages/receiving_server.hpp"
#include "messages/required_gates.hpp"
#include "messages/settlement.hpp"

#include <algorithm>

namespace overwatch {

failure task_intake::cannot_take(size_t tasks, size_t bytes, bool is_batch) const {
  if (!gateway_.links.scheduler)
    return node_not_ready();
  if (gateway_.disk.state != disk_state::ok)
    return {ec::no_space,
            {},
            "the disk of node " + gateway_.options.status.node + " is nearly full (" +
              std::to_string(gateway_.disk.free_bytes >> 20) +
              " MiB left): stored tasks are safe, but new ones are rejected until space is freed"};
  if (tasks > max_submit_tasks)
    return {ec::too_large,
            {},
            std::to_string(tasks) + " tasks in one request; at most " + std::to_string(max_submit_tasks) +
              " are allowed: split the request"};
  if (tasks > gateway_.options.max_tasks_in_flight)
    return {ec::overloaded,
            {},
            std::to_string(tasks) + " tasks in one request; at most " +
              std::to_string(gateway_.options.max_tasks_in_flight) +
              " can be in flight: send fewer at once, or raise tasks.max-in-flight-tasks"};
  return budget_.check({{tasks, bytes}, is_batch});
}

std::function<void()> task_intake::take_off(const in_flight_budget::claim& x) {
  budget_.take(x);
  return [this, x] { budget_.give_back(x); };
}

answer<propose_reply> task_intake::propose_all(std::vector<command> commands, size_t tasks, bool is_batch) {
  size_t bytes = 0;
  for (const auto& x : commands)
    bytes += encoded_size(x);
  if (auto fault = cannot_take(tasks, bytes, is_batch))
    co_return make_error(fault);
  const auto land = take_off({{tasks, bytes}, is_batch});
  propose_request request{.commands = std::move(commands), .is_batch = is_batch};
  auto reply = co_await gates_.propose(std::move(request), caf::duration{gateway_.options.request_timeout}).or_error();
  land();
  if (!reply)
    co_return gateway_.blame_full_disk(std::move(reply.error()));
  co_return std::move(*reply);
}

answer<propose_reply> task_intake::propose(command x, size_t tasks) {
  std::vector<command> commands;
  commands.push_back(std::move(x));
  return propose_all(std::move(commands), tasks);
}

caf::result<submit_reply> task_intake::submit(submit_request& x) {
  auto promise = gateway_.self->make_response_promise<submit_reply>();
  auto known = [this](const submit_request& y) {
    return std::all_of(y.tasks.begin(), y.tasks.end(), [this](const auto& task) { return gateway_.knows(task); });
  };
  if (known(x) && std::ranges::none_of(x.tasks, is_placed_by_receiver)) { // else the drains are read, too
    admit(x, promise);
    return promise;
  }
  auto held = std::make_shared<submit_request>(std::move(x));
  gateway_.when_declared([known, held] { return known(*held); })
    .then([this, held, promise](done) { admit(*held, promise); }, promise);
  return promise;
}

void task_intake::admit(submit_request& x, submit_promise promise) {
  auto is_usual = [this](const submission& task) {
    return !task.spec || task.spec->id.is_nil() || task.spec->id.partition() == gateway_.options.partition;
  };
  if (std::all_of(x.tasks.begin(), x.tasks.end(), is_usual)) {
    store(x, promise);
    return;
  }
  std::map<partition_id, std::vector<task_id>> others;
  for (const auto& task : x.tasks)
    if (task.spec && task.spec->id.partition() != gateway_.options.partition &&
        task.spec->id.partition() < gateway_.links.replicas.size())
      others[task.spec->id.partition()].push_back(task.spec->id);
  find_elsewhere(std::move(others))
    .then([this, x = std::move(x), promise](const tasks_by_id& known) mutable { store(x, promise, known); }, promise);
}

// Of the tasks that are `known` to be elsewhere only the receipts are passed on.
void task_intake::store(submit_request& x, submit_promise promise, const tasks_by_id& known) {
  size_t bytes = 0;
  for (const auto& task : x.tasks)
    bytes += task.spec && task.payload ? memory_bytes(*task.spec) + task.payload->size() : 0;
  const auto is_large = is_batch(load_of(x));
  if (auto fault = cannot_take(x.tasks.size(), bytes, is_large)) {
    promise.deliver(make_error(fault));
    return;
  }
  submit_reply reply;
  reply.receipts.resize(x.tasks.size());
  std::vector<command> commands;
  std::vector<size_t> places;
  commands.reserve(x.tasks.size());
  places.reserve(x.tasks.size());
  auto time = gateway_.options.clock();
  for (size_t i = 0; i < x.tasks.size(); ++i) {
    auto& task = x.tasks[i];
    if (auto there = task.spec ? known.find(task.spec->id) : known.end(); there != known.end()) {
      const auto& other = there->second;
      auto fault = check_same_type(*task.spec, other.spec);
      if (!fault && task.spec->further.get(submit_signal)) // its unique key would have put that task here
        fault = {ec::conflict, "/id",
                 "another task has the id " + to_string(other.spec.id) + ": give each submit its own"};
      reply.receipts[i] = {other.spec.id, other.state.status, !fault, fault};
      continue;
    }
    auto fault = gateway_.check_task(task);
    if (!fault)
      fault = check_new_task(task);
    if (fault) {
      reply.receipts[i].error = std::move(fault);
      continue;
    }
    auto from_client = !task.spec->id.is_nil();
    // The caller gave the spec away with the message; only one that is shared needs a copy.
    auto spec = task.spec.use_count() == 1 ? std::const_pointer_cast<task_spec>(task.spec)
                                           : std::make_shared<task_spec>(*task.spec);
    if (!from_client)
      spec->id = gateway_.ids.next(time, gateway_.options.partition);
    if (spec->created_at == timestamp{})
      spec->created_at = time;
    count_from(time, *spec);
    if (!spec->further.empty())
      remove_task_links(*spec);
    ask_for_gate_check(*spec);
    commands.emplace_back(submit_command{{std::move(spec), std::move(task.payload)}, from_client});
    places.push_back(i);
  }
  if (commands.empty()) {
    promise.deliver(std::move(reply));
    return;
  }
  auto flight = begin(std::move(promise), {{commands.size(), bytes}, is_large});
  // The flight has the deadline, so that all submits share one timer; see `end_overdue`.
  gates_.propose({.commands = std::move(commands), .is_batch = is_large, .client = x.client.value_or(0)}, caf::infinite)
    .then(
      [flight, reply = std::move(reply), places = std::move(places)](const propose_reply& done) mutable {
        for (size_t i = 0; i < places.size(); ++i) {
          const auto& x = done.results[i];
          reply.receipts[places[i]] = {x.id, x.status, x.existing, x.error};
        }
        flight->end(std::move(reply));
      },
      [flight](caf::error& error) { flight->end(std::move(error)); });
}

std::shared_ptr<task_intake::flight> task_intake::begin(submit_promise promise, const in_flight_budget::claim& x) {
  while (!flights_.empty() && flights_.front()->ended)
    flights_.pop_front();
  auto limit = gateway_.options.request_timeout;
  if (!std::exchange(watches_, true))
    gateway_.self->delayed_send(gateway_.self, limit, caf::update_atom::value);
  flights_.push_back(
    std::make_shared<flight>(flight{std::move(promise), take_off(x), gateway_.self->clock().now() + limit}));
  return flights_.back();
}

void task_intake::end_overdue() {
  auto time = gateway_.self->clock().now();
  for (; !flights_.empty() && (flights_.front()->ended || flights_.front()->until <= time); flights_.pop_front())
    flights_.front()->end(gateway_.disk.state != disk_state::ok
                            ? make_error(ec::no_space, "the disk became full while the task was being written; the "
                                                       "outcome is unknown: submit it again with the same id")
                            : caf::make_error(caf::sec::request_timeout));
  watches_ = !flights_.empty();
  if (watches_)
    gateway_.self->delayed_send(gateway_.self, flights_.front()->until - time, caf::update_atom::value);
}

// -- ids of the clients ---------------------------------------------------------

// The same id may have been submitted for the partition that it names: then it is that task.
answer<task_intake::tasks_by_id> task_intake::find_elsewhere(std::map<partition_id, std::vector<task_id>> ids) {
  std::vector<answer<submit_reply>> partitions;
  for (auto& [partition, own] : ids)
    partitions.push_back(gateway_.ask(gateway_.links.front, receipts_request{partition, std::move(own)}));
  std::vector<answer<task_record>> tasks; // for their types
  for (auto& partition : partitions) {
    const auto there = co_await std::move(partition);
    for (const auto& receipt : there.receipts)
      tasks.push_back(gateway_.ask(gateway_.links.front, get_request{receipt.id}));
  }
  tasks_by_id found;
  for (auto& one : tasks) {
    auto task = co_await std::move(one);
    const auto id = task.spec.id;
    found.emplace(id, task_record{std::move(task.spec), std::move(task.state), {}, {}});
  }
  co_return found;
}

} // namespace overwatch
