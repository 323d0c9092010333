#include "runtime/tasks/executor/internal_workers.hpp"

#include "config/settings/cluster_nodes.hpp"
#include "http/compat/executor/options.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>

#include <algorithm>

namespace overwatch {

namespace {

const std::string problem_type{http::executor::task_type};

constexpr std::chrono::seconds answer_limit{10};
constexpr std::chrono::seconds look_again_after{1}; // while there is no leader
constexpr uint32_t most_numbers = 1'000;            // one of each node

bool has_solver(const settings& config) { return config.commands.count(config.executor.command) > 0; }

bool starts_by_itself(const settings& config) {
  const auto& text = config.executor.auto_start;
  return text == "true" || text == "yes" || text == "on" || text == "1";
}

// Keys and values below `internal_workers_key`: how many a client wanted last, and with how many each node started.
using known_numbers = std::map<std::string, std::string>;

std::string key_of(const std::string& node) { return std::string{http::executor::internal_workers_key} + '/' + node; }

// The number of slots is one for all nodes and stays in the log, so a node that starts sets it only when its own
// settings are new. It does not take those away that others begin with.
bool sets_slots(known_numbers known, const std::string& own_key, uint32_t workers) {
  auto is_first_start = known.erase(own_key) == 0;
  auto client_scaled = known.erase(std::string{http::executor::internal_workers_key}) > 0;
  if (workers > 0)
    return !is_first_start || !client_scaled;
  return !is_first_start && std::all_of(known.begin(), known.end(), [](const auto& x) { return x.second == "0"; });
}

caf::behavior starter(caf::event_based_actor* self, const gateway_actor& front, const std::string& own_key,
                      uint32_t workers) {
  auto retry = [self](const caf::error&) { self->delayed_send(self, look_again_after, caf::tick_atom::value); };
  auto set = [=](std::string_view key, const std::string& value, auto then) {
    self->request(front, answer_limit, settings_request{{{std::string{key}, value}}}).then(then, retry);
  };
  auto remember = [=] {
    self->request(front, answer_limit, put_key_request{own_key, std::to_string(workers), {}})
      .then([self](const key_record&) { self->quit(); }, retry);
  };
  // The number of slots is refused where the type is not known yet.
  auto start = [=] {
    set(http::executor::type_setting, "1", [=](const settings_reply&) {
      set(http::executor::slots_setting, workers > 0 ? std::to_string(workers) : std::string{},
          [=](const settings_reply&) { remember(); });
    });
  };
  self->send(self, caf::tick_atom::value);
  return {
    [=](caf::tick_atom) {
      list_keys_request wanted{std::string{http::executor::internal_workers_key}, {}, most_numbers, true, {}};
      self->request(front, answer_limit, std::move(wanted))
        .then(
          [=](const key_page& page) {
            known_numbers known;
            for (const auto& key : page.keys)
              known[key.key] = key.value;
            if (auto own = known.find(own_key); own != known.end() && own->second == std::to_string(workers))
              self->quit();
            else if (sets_slots(known, own_key, workers))
              start();
            else
              remember();
          },
          retry);
    },
  };
}

} // namespace

void begin_without_internal_workers(settings& config) {
  if (has_solver(config))
    config.tasks.slots[problem_type] = 0;
}

void start_internal_workers(caf::actor_system& system, const gateway_actor& front, const settings& config) {
  if (!has_solver(config))
    return;
  auto workers = starts_by_itself(config) ? config.executor.workers : 0;
  // Hidden: a node that stops does not wait for it.
  system.spawn<caf::hidden>(starter, front, key_of(node_name(config)), workers);
}

} // namespace overwatch
