#pragma once

#include "actors/interfaces/actors.hpp"
#include "actors/seams/rule_judge.hpp"

#include <functional>
#include <set>

namespace overwatch {

struct generator_options {
  std::chrono::seconds interval{60}; ///< of the rules, as configured; 0: they are judged on request only
  std::function<timestamp()> clock = now;
  uint64_t seed = 1;                      ///< of the task ids
  std::string node;                       ///< its name, for the chunks
  std::vector<rule_record> default_rules; ///< that ship, in the order in which they are judged
  std::vector<native_rule> native_rules;  ///< that the program brings
  std::shared_ptr<rule_judge> judge;
  /// Reads a task as POST /tasks takes it.
  std::function<caf::expected<submission>(const std::string& json)> parse_task;
  /// The reverse, to show in a dry run what a rule in C++ makes; may be empty.
  std::function<std::string(const submission&)> write_task;
  /// Metrics of the host, called on the thread that judges; may be empty.
  std::function<std::map<std::string, double>()> sample;
  /// Metrics of resources by their names, likewise; may be empty.
  std::function<std::optional<double>(const std::string&)> metric;
  std::function<std::set<std::string>()> alerts; ///< what is wrong now; may be empty
  std::set<std::string> task_types;              ///< that are known beside those that settings declare
  std::vector<std::string> snapshot_roots;       ///< under which the paths of a snapshot scope lie
  event_hub_actor events;                        ///< of this node
  bool own_thread = true;                        ///< rules are judged on a thread of their own; without: for tests
};

generator_actor spawn_generator(caf::actor_system& system, generator_options options, scheduler_actor scheduler,
                                std::vector<replica_actor> replicas);

} // namespace overwatch
