#pragma once

#include "actors/front/gateway.hpp"
#include "actors/log/journal.hpp"
#include "actors/log/replica.hpp"
#include "actors/scheduling/retention.hpp"
#include "actors/scheduling/scheduler.hpp"
#include "tests/support/memory_store.hpp"
#include "tests/support/virtual_actors.hpp"

namespace overwatch::test {

/// A pool that a test plays: it remembers what it was given and sends the outcomes that the test wants. Asked what it
/// holds, it says the truth.
struct played_pool_state {
  pool_offer offer;                    ///< `held`: all that was assigned and has not ended
  std::vector<std::string> subsystems; ///< that it names
  uint32_t concurrency = 0;            ///< of its worker; 0: no bound
  bool deaf = false;                   ///< what it is told gets lost
  std::vector<assignment> assigned;
  std::vector<stop_attempt> stops;
  std::vector<uint32_t> resized;
  std::vector<deadline_change> deadlines;
  std::vector<settled_outcome> settled;
  std::vector<lease_grant> granted;
  scheduler_actor scheduler;
  static inline const char* name = "played_pool";
};

/// The actors of one node in virtual time, with a store in memory.
class deterministic_node : public virtual_actors {
public:
  deterministic_node();
  ~deterministic_node() override;

  /// Starts the roles on `db`, without router, membership, singletons, pools and watcher.
  void start();

  /// Kills all of them, as kill -9 would, and replaces the store by what a crash leaves of it.
  void crash(memory_store::survival state, uint64_t seed = 0);

  /// Offers `slots` for a task type; the test plays the pool.
  pool_actor offer(const std::string& task_type, uint32_t slots, const std::string& node = "here");
  pool_actor play(pool_offer first, std::vector<std::string> subsystems = {}, uint32_t concurrency = 0);
  void hear_nothing(const pool_actor& pool, bool deaf) { pools_.at(pool.address())->deaf = deaf; }
  std::vector<assignment> take_assigned(const pool_actor& pool);
  std::vector<stop_attempt> take_stops(const pool_actor& pool);
  std::vector<lease_grant> take_grants(const pool_actor& pool);
  std::vector<deadline_change> take_deadlines(const pool_actor& pool);
  std::vector<uint32_t> resized(const pool_actor& pool);
  std::vector<settled_outcome> take_settled(const pool_actor& pool);
  void finish(const assignment& x, violation kind = violation::none, std::string message = {});
  void finish(attempt_outcome outcome);
  static attempt_outcome outcome_of(const assignment& x, violation kind = violation::none, std::string message = {});

  /// The pool itself says it, so that it hears what became of it.
  void report(const pool_actor& pool, attempt_outcome outcome);

  /// Asks and settles; an error fails the test unless `fault` takes it.
  template <class Reply, class Handle, class Request>
  Reply ask(const Handle& handle, const Request& request, failure* fault = nullptr) {
    // Without the types of what is asked: each of them would take half a second to compile. Time stands still here.
    auto response = self_->request(caf::actor_cast<caf::actor>(handle), caf::infinite, caf::make_message(request));
    settle();
    return receive_reply<Reply>(response, fault);
  }

  /// Submits through the gateway; `change` may set any field.
  template <class Change>
  submit_receipt submit(const std::string& name, Change change) {
    auto spec = std::make_shared<task_spec>();
    spec->name = name;
    spec->task_type = "noop";
    change(*spec);
    submit_request request{{{spec, std::make_shared<const std::string>("{}")}}};
    auto reply = ask<submit_reply>(gateway_handle, request);
    return reply.receipts.empty() ? submit_receipt{} : reply.receipts.front();
  }
  submit_receipt submit(const std::string& name) {
    return submit(name, [](task_spec&) {});
  }
  task_record get(const task_id& id) { return ask<task_record>(gateway_handle, get_request{id}); }
  task_status status_of(const task_id& id) { return get(id).state.status; }

  std::unique_ptr<memory_store> db = std::make_unique<memory_store>();
  scheduler_options scheduling;
  retention_options retaining;
  replica_options replication;
  journal_options journaling;
  gateway_options gateway_settings;
  gateway_state::interface gateway_handle;
  gateway_links links;

protected:
  void kill_all();
  void forget(const attempt_outcome& outcome);

  std::map<caf::actor_addr, played_pool_state*> pools_;
};

} // namespace overwatch::test
