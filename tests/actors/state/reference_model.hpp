#pragma once

#include "actors/state/log/command.hpp"
#include "messages/gate.hpp"

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overwatch::test {

/// What a partition must do, told again in the simplest way: maps, loops over everything, no store, nothing kept that
/// can be found out. Written from the description of the model, not from `partition_state`.
struct reference_model {
  struct task {
    task_spec spec;
    task_status status = task_status::pending;
    fencing_token fence;
    uint32_t failures = 0;
    uint32_t lost_in_a_row = 0;
    bool cancel_requested = false;
    bool has_place = false;
    std::optional<timestamp> due;
    std::string waits_for;
    std::set<task_id> parents; // unfinished ones
    std::set<std::string> approved;
    violation error = violation::none;
    rollback_status rollback = rollback_status::none;
    std::optional<timestamp> undo_until;
    std::map<std::string, std::pair<std::string, uint64_t>> saved; // keys as they were before the newest attempt
    std::string result;
  };

  struct stored_value {
    std::string value;
    uint64_t version = 0;
  };

  struct held_key {
    task_id by;
    std::optional<timestamp> until;
  };

  struct cached {
    std::string result;
    timestamp made;
    timestamp until;
  };

  /// Applies one command at `at`; true when it is accepted.
  bool apply(const command& x, timestamp at);

  /// The workflow's status as its members say.
  workflow_status status_of(const workflow_record& x) const;

  std::map<task_id, task> tasks;
  std::map<std::string, stored_value> keys;
  std::map<std::string, std::pair<gate_record, uint64_t>> gates; // with their versions
  std::map<std::string, held_key> unique;
  std::map<std::string, cached> cache;
  std::map<std::string, timestamp> full_at; // by rate key
  std::map<task_id, workflow_record> workflows;
  uint64_t versions = 0;
  uint64_t epoch = 0;
  uint64_t submitted = 0, completed = 0, failed = 0, cancelled = 0, attempts = 0, retries = 0;
  timestamp time;

private:
  bool run(const submit_command& x) { return add(x.task); }
  bool run(const start_command& x);
  bool run(const finish_command& x);
  bool run(const violate_command& x);
  bool run(const cancel_command& x);
  bool run(const promote_command& x);
  bool run(const remove_command& x);
  bool run(const setting_command&) { return true; }
  bool run(const lead_command& x);
  bool run(const put_command& x);
  bool run(const patch_command& x);
  bool run(const approve_command& x);
  bool run(const rollback_command& x);
  bool run(const workflow_command& x);
  bool run(const cancel_workflow_command& x);
  bool run(const compensated_command& x);
  bool run(const forget_command&) { return true; }
  bool run(const mirror_command&) { return false; }       // it is the control partition
  bool run(const parents_ended_command&) { return true; } // there is no other partition
  bool run(const clock_command&) { return true; }         // time only goes on
  bool run(const move_times_command&) { return true; }
  bool run(const drive_command&) { return false; } // driven_state_test.cpp, imported_state_test.cpp
  bool run(const import_command&) { return false; }
  bool run(const output_command&) { return false; }     // output_table_test.cpp
  bool run(const write_steps_request&) { return true; } // steps_test.cpp
  bool run(const signal_request&) { return true; }      // likewise
  bool run(const series_command&) { return true; }      // tests/monitoring/series/replication_test.cpp
  bool run(const retry_command&) { return false; }      // these three: retry_links_test.cpp
  bool run(const retry_workflow_command&) { return false; }
  bool run(const compensate_command&) { return false; }
  bool run(const park_command&) { return false; }
  bool run(const step_aside_command&) { return true; } // lock_order_test.cpp
  bool run(const continue_command&) { return true; }
  bool run(const overdue_undo_command&) { return false; } // scenarios/undo.py
  bool run(const give_up_undo_request&) { return false; } // likewise
  bool run(const defer_undo_command&) { return false; }   // later_undos_test.cpp
  bool run(const undo_verdict_command&) { return false; } // likewise
  bool run(const run_now_request&) { return false; }      // incident_actions_test.cpp
  bool run(const free_keys_command&) { return false; }    // lock_keepers_test.cpp
  bool run(const unpin_request&) { return false; }        // task_pins_test.cpp
  bool run(const change_limit_request&) { return true; }  // scheduling_simulation_test.cpp

  task* find(const task_id& id);
  bool add(const submission& given);
  void admit(task& x);
  void enqueue(task& x);
  void park(task& x, const std::string& reason);
  void end(task& x, task_status status);
  void fail(task& x, violation kind);
  bool cancel(task& x);
  void cancel_members(const workflow_record& x);
  void settle();
  void put_back(task& x);
  void set_key(const std::string& name, std::optional<std::string> value);
  std::string closed_gate(const task& x) const;
  std::string obstacle(const task& x) const;
  std::string held_scope_that_overlaps(const task_spec& spec) const;
  uint32_t holders(const std::string& name, bool key) const;
  bool is_unique(const task_spec& x) const;

  std::deque<task_id> ended_;
};

} // namespace overwatch::test
