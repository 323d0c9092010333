#include "runtime/tasks/executor/silent_workers.hpp"

#include "http/compat/executor/workers.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>

namespace overwatch {

namespace {

constexpr std::chrono::seconds look_limit{10}; // of an answer
constexpr uint32_t most_keys = 1'000;          // there are no more names

using http::executor::worker_record;

// Other nodes do so, too: what comes second is refused. What fails is tried again with the next look.
void give_to_others(caf::event_based_actor* self, const gateway_actor& front, const worker_record& worker,
                    uint32_t max_lost) {
  auto ignore = [](const caf::error&) {};
  self->request(front, look_limit, get_request{worker.task})
    .then(
      [=](const task_record& task) {
        if (http::executor::has_task(worker, task))
          self
            ->request(front, look_limit,
                      http::executor::step_without(worker, task, max_lost,
                                                   "its worker " + worker.name + " sends no heartbeats any more"))
            .then([](const task_record&) {}, ignore);
      },
      ignore);
}

// What this node knows by itself is good enough, and wakes nobody.
void check_workers(caf::event_based_actor* self, const gateway_actor& front, uint32_t max_lost, std::string after) {
  list_keys_request wanted{std::string{http::executor::worker_keys}, std::move(after), most_keys, true,
                           consistency::local};
  self->request(front, look_limit, std::move(wanted))
    .then(
      [=](const key_page& page) {
        for (const auto& key : page.keys)
          if (auto worker = http::executor::parse_worker(key);
              worker && !worker->task.is_nil() && http::executor::is_silent(*worker, now()))
            give_to_others(self, front, *worker, max_lost);
        if (page.more && !page.keys.empty())
          check_workers(self, front, max_lost, page.keys.back().key);
      },
      [](const caf::error&) {});
}

caf::behavior watcher(caf::event_based_actor* self, const gateway_actor& front, const silent_workers_options& options) {
  self->link_to(front.address());
  self->delayed_send(self, options.grace, caf::tick_atom::value);
  return {
    [=](caf::tick_atom) {
      self->delayed_send(self, options.interval, caf::tick_atom::value);
      check_workers(self, front, options.max_lost, {});
    },
  };
}

} // namespace

void watch_silent_workers(caf::actor_system& system, const gateway_actor& front,
                          const silent_workers_options& options) {
  system.spawn<caf::hidden>(watcher, front, options);
}

} // namespace overwatch
