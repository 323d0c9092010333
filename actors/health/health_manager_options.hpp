#pragma once

#include "actors/health/checks/metric_board.hpp"
#include "actors/health/checks/ping_tokens.hpp"
#include "actors/health/delivery/receiver_book.hpp"
#include "actors/interfaces/actors.hpp"
#include "actors/seams/notification.hpp"

#include <functional>

namespace overwatch {

struct health_manager_options {
  std::string node;                     ///< where it runs
  std::vector<receiver_rule> receivers; ///< of the configuration
  receiver_terms managed;               ///< for managed receivers
  notification_writer write;            ///< of their messages
  watcher_actor watcher;                ///< of this node: records and exports pushed values; may be null
  std::function<timestamp()> clock = now;
  uint64_t seed = 1;                       ///< of the ids
  std::set<std::string> task_types;        ///< that are known beside those that settings declare
  std::vector<std::string> snapshot_roots; ///< under which the paths of a snapshot scope lie
  std::function<failure(const monitor_definition&)> check_monitor; ///< what cannot be looked at; may be empty
  std::shared_ptr<metric_board> board;                             ///< gets all values; may be null
  std::function<std::string()> make_ping_token = random_ping_token;
  milliseconds request_timeout{30'000}; ///< of a change
};

health_manager_actor spawn_health_manager(caf::actor_system& system, health_manager_options options,
                                          scheduler_actor scheduler, replica_actor replica);

} // namespace overwatch
