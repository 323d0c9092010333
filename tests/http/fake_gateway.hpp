#pragma once

#include "messages/actors.hpp"

#include <caf/actor_system.hpp>

#include <memory>
#include <mutex>
#include <optional>

/// A gateway that keeps tasks in memory and does what the test wants. Fields are guarded by `mutex`.
struct fake_node {
  std::mutex mutex;

  // Set by tests.
  overwatch::failure error;            ///< answers everything, when set
  bool silent = false;                 ///< answers nothing
  bool hold_submits = false;           ///< keeps submits until `release`
  uint32_t keys_per_page = UINT32_MAX; ///< as if their values were large
  overwatch::node_status status;
  std::map<std::string, std::string> settings;
  std::vector<overwatch::event> events;

  // Read and set by tests.
  std::map<overwatch::task_id, overwatch::task_record> tasks;
  std::map<std::string, overwatch::gate_record> gates;
  std::map<std::string, overwatch::key_record> keys;
  std::map<overwatch::task_id, overwatch::workflow_record> workflows;
  std::map<std::string, overwatch::schedule_record> schedules;
  std::map<std::string, overwatch::rule_record> rules;
  std::map<std::string, overwatch::monitor_record> monitors;
  std::map<overwatch::task_id, overwatch::alert_record> alerts;
  std::map<std::string, overwatch::silence_record> silences;
  std::map<std::string, overwatch::edge_record> edges;
  overwatch::failure edges_error; ///< the response to a request for the edge nodes, when set
  bool leaderless = false;
  overwatch::access_reply access;              ///< with the hashes of the keys
  std::map<std::string, std::string> labels;   ///< of the only node
  std::vector<overwatch::resource_state> seen; ///< what a look for trial, and a push, finds

  std::vector<overwatch::claimed_attempt> claimable; ///< what the next claims get
  std::vector<overwatch::attempt_stop> stops;        ///< what claims and heartbeats are told
  std::map<std::string, overwatch::register_worker_request> workers;
  std::set<std::string> subsystems; ///< that they name

  // Read by tests.
  size_t unanswered = 0; ///< requests that came while it was silent
  std::vector<overwatch::claim_request> claims;
  std::vector<overwatch::heartbeat_request> heartbeats;
  std::vector<overwatch::finish_request> finishes;
  std::vector<overwatch::attach_request> attachments;
  std::vector<overwatch::sync_request> syncs;
  std::vector<overwatch::create_join_token_request> join_tokens;
  std::map<overwatch::task_id, overwatch::rollout_record> rollouts;
  std::vector<size_t> submit_sizes;
  std::vector<overwatch::list_request> lists;
  std::vector<overwatch::event_request> polls;
  std::vector<overwatch::dispatch_request> dispatches;
  std::vector<overwatch::cancel_request> cancels;
  std::vector<overwatch::patch_request> patches;
  std::vector<overwatch::drive_request> drives;
  std::vector<overwatch::import_request> imports;
  std::vector<overwatch::submit_workflow_request> submitted_workflows;
  std::vector<overwatch::test_rule_request> tested_rules;
  std::vector<overwatch::alerts_request> alert_lists;
  std::vector<overwatch::change_alert_request> alert_changes;
  std::vector<overwatch::try_monitor_request> tried_monitors;
  std::vector<overwatch::pushed_metric> pushed;
  std::vector<overwatch::ping_request> pings;
  overwatch::failure refusal;        ///< of what is said of monitors and their values, when it is one
  std::vector<std::string> removers; ///< who removed monitors and silences

  overwatch::task_id_generator ids{7};
  uint64_t version = 0; ///< of the newest change of a key

  fake_node();
  size_t submit_count();
};

using fake_gateway_actor =
  overwatch::gateway_actor::extend<caf::reacts_to<caf::tick_atom>, caf::reacts_to<caf::idle_atom>>;

fake_gateway_actor spawn_fake_gateway(caf::actor_system& system, std::shared_ptr<fake_node> node);

/// Answers held submits, and looks at held event polls.
void release(const fake_gateway_actor& gateway);
