#pragma once

#include "actors/automation/declaration_keeper.hpp"
#include "actors/automation/generator_options.hpp"
#include "actors/automation/removed_servers.hpp"
#include "actors/automation/rule_keeper.hpp"
#include "actors/automation/schedule_keeper.hpp"
#include "actors/interfaces/actors.hpp"

#include <set>

namespace overwatch {

/// Creates tasks by itself: schedules and rules, which it loads from the documents of the control partition. It gives
/// both the way to the log and the time, knows the task types, and has the rules judged at the interval; the rest is
/// done by `schedule_keeper` and `rule_keeper`, which know nothing of each other. The `declaration_keeper` turns
/// what workers declare into schedules and constraints.
///
/// Hears what is applied of all partitions, from the replicas of its node; those that do not lead may be behind.
///
/// Talks to the replicas (applied entries, stats; that of the control partition: documents, and the tasks of
/// schedules), the scheduler of the control partition (proposals, nodes), the event hub and its rule_worker.
class generator_state {
public:
  static inline const char* name = "generator";
  using pointer = generator_actor::stateful_pointer<generator_state>;

  void set_up(pointer self, generator_options options, scheduler_actor scheduler, std::vector<replica_actor> replicas);
  void applied(const applied_entry& entry);
  void timer(uint64_t number);
  void set_event_hub(event_hub_actor hub);
  void set_interval(std::chrono::seconds interval);

  schedule_keeper& schedules() { return *schedules_; }
  rule_keeper& rules() { return *rules_; }
  declaration_keeper& declarations() { return *declarations_; }

private:
  using census_taker = std::function<void(caf::expected<node_census>)>;

  keeper_links make_links();
  schedule_links make_schedule_links();
  void read_run(const task_id& id, const std::function<void(caf::expected<std::optional<ended_run>>)>& done);
  void read_retry(const task_id& id, const std::function<void(caf::expected<std::optional<schedule_retry>>)>& done);
  void ask_servers(const std::function<void(caf::expected<std::vector<std::string>>)>& done);
  void ask_nodes(const census_taker& done);
  declaration_links make_declaration_links();
  rule_links make_rule_links();
  void take_setting(const std::string& key, const std::string& value);
  void start_worker();
  void load();
  void load_later();
  void load_all(std::vector<document_kind> kinds);
  void take_document(document_kind kind, const document& x);
  void go();
  failure check_task(const submission& x) const;
  void declare_types(const std::set<std::string>& declared);
  void arm_interval();

  pointer self_ = nullptr;
  generator_options options_;
  scheduler_actor scheduler_;
  std::vector<replica_actor> replicas_; // by partition
  rule_worker_actor worker_;
  task_id_generator ids_{1};
  std::optional<schedule_keeper> schedules_;
  std::optional<declaration_keeper> declarations_;
  std::optional<rule_keeper> rules_;
  std::optional<removed_servers> removed_;
  std::chrono::seconds interval_{60}; // in force
  bool loaded_ = false;
  uint64_t last_timer_ = 0;
  uint64_t load_timer_ = 0;
  uint64_t interval_timer_ = 0;
  uint64_t slot_timer_ = 0;
  uint64_t census_timer_ = 0;
  uint64_t declaration_timer_ = 0;
  type_constraint_table constraints_;
  caf::actor_clock::time_point started_;
  std::vector<census_taker> census_takers_; // that wait for the labels of a server
  std::set<std::string> declared_types_;    // by settings
  std::set<std::string> types_;             // that are known, of whatever source
};

/// `replicas`: those of this node, by partition. `scheduler`: of the control partition.
generator_actor::behavior_type generator(generator_state::pointer self, generator_options options,
                                         scheduler_actor scheduler, std::vector<replica_actor> replicas);

} // namespace overwatch
