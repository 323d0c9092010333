#include "tests/simulation/planted_bugs.hpp"

#include "actors/interfaces/actors.hpp"
#include "actors/interfaces/log.hpp"
#include "actors/state/documents/rollout_hold.hpp"
#include "messages/codec.hpp"
#include "runtime/replication/raft_log.hpp"

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>

namespace overwatch::simulation {

namespace {

constexpr std::chrono::seconds answer_patience{20};

// Stores the scheduled run before the newest as the newest.
void forget_newest_slot(propose_request& x) {
  auto* put = std::get_if<put_command>(&x.commands.back());
  schedule_record record;
  if (!put || !put->value || x.commands.size() < 2 || !decode(*put->value, record) || !record.handled)
    return;
  *record.handled -= record.definition.interval;
  put->value = encode(record);
}

void drop_placements(propose_request& x) {
  for (auto& one : x.commands)
    if (auto* submit = std::get_if<submit_command>(&one)) {
      auto spec = std::make_shared<task_spec>(*submit->task.spec);
      spec->placement = {};
      submit->task.spec = std::move(spec);
    }
}

// Does not store the nodes of a rollout, or does not withdraw its tasks.
void spoil_rollout(propose_request& x, mutation fault) {
  for (auto& one : x.commands) {
    auto* put = std::get_if<put_command>(&one);
    if (put == nullptr || !put->name.contains('/'))
      continue;
    if (fault == mutation::forget_rollout_nodes && !put->name.starts_with(rollout_hold_prefix))
      put->value.reset();
    if (fault == mutation::keep_rollout_tasks && put->value == withdrawn_hold)
      put->value = active_hold;
  }
}

// Changes proposals in front of the scheduler. `mutation::split_slots`: a schedule and its tasks get separate entries.
caf::actor make_mistakes(caf::actor_system& system, const scheduler_actor& scheduler, mutation fault) {
  auto between = [scheduler, fault](caf::event_based_actor* self) -> caf::behavior {
    return {
      [=](const scheduler_status_request& x) { return self->delegate(scheduler, x); },
      [=](const settle_request& x) { return self->delegate(scheduler, x); },
      [=](const resources_request& x) { return self->delegate(scheduler, x); },
      [=](propose_request& x) -> caf::result<propose_reply> {
        spoil_rollout(x, fault);
        if (fault == mutation::forget_slot)
          forget_newest_slot(x);
        if (fault == mutation::repair_anywhere)
          drop_placements(x);
        if (fault != mutation::split_slots || x.commands.size() < 2)
          return self->delegate(scheduler, std::move(x));
        auto promise = self->make_response_promise<propose_reply>();
        propose_request put;
        put.commands.push_back(std::move(x.commands.back()));
        x.commands.pop_back();
        auto failed = [promise](caf::error& why) mutable { promise.deliver(std::move(why)); };
        self->request(scheduler, answer_patience, std::move(put))
          .then(
            [=](propose_reply& stored) mutable {
              self->request(scheduler, answer_patience, std::move(x))
                .then(
                  [promise, stored](propose_reply& made) mutable {
                    made.results.push_back(stored.results.front());
                    promise.deliver(std::move(made));
                  },
                  failed);
            },
            failed);
        return promise;
      },
    };
  };
  return system.spawn(between);
}

// Stands in front of a replica and reports that it leads, whichever does.
caf::actor make_lonely(caf::actor_system& system, const replica_actor& replica) {
  auto between = [replica](caf::event_based_actor* self) -> caf::behavior {
    return {
      [](const confirm_request&) { return uint64_t{1}; },
      [=](const get_request& x) { return self->delegate(replica, x); },
      [=](const wait_request& x) { return self->delegate(replica, x); },
      [=](const document_request& x) { return self->delegate(replica, x); },
      [=](const flush_request& x) { return self->delegate(replica, x); },
      [=](const group_request& x) { return self->delegate(replica, x); },
    };
  };
  return system.spawn(between);
}

// Before that the group has its first members.
constexpr uint64_t formed = 10;

/// A log that says of what is proposed that it is committed: `mutation::acknowledge_early`.
class hasty_log final : public raft_log {
public:
  using raft_log::raft_log;

  std::optional<uint64_t> propose(std::string bytes, log_update& update) override {
    auto index = raft_log::propose(std::move(bytes), update);
    if (index && commit_index() > formed)
      update.commit_index = *index;
    return index;
  }
};

/// A follower that is not told that the connection with its leader failed: `mutation::sleep_on`.
class deaf_log final : public raft_log {
public:
  using raft_log::raft_log;

  log_update reach(log_time now, member_id id, bool in_reach) override {
    return in_reach || leads() ? raft_log::reach(now, id, in_reach) : log_update{};
  }
};

} // namespace

caf::actor plant_bug(caf::actor_system& system, mutation fault, std::string_view user, caf::actor target) {
  if (user == "gate_manager" && fault == mutation::hasty_gate)
    return nullptr; // it has no mirror to wait for
  if (user == "gateway" && fault == mutation::believe_alone)
    return make_lonely(system, caf::actor_cast<replica_actor>(target));
  if ((user == "generator" && (fault == mutation::forget_slot || fault == mutation::split_slots)) ||
      (user == "rollout_manager" &&
       (fault == mutation::forget_rollout_nodes || fault == mutation::keep_rollout_tasks)) ||
      (user == "health_manager" && fault == mutation::repair_anywhere))
    return make_mistakes(system, caf::actor_cast<scheduler_actor>(target), fault);
  return target;
}

std::unique_ptr<replicated_log> make_small_log(log_setup x, unsigned seed, mutation fault) {
  raft_log_options options;
  options.id = x.self;
  options.initial_members = std::move(x.initial_members);
  options.seed = seed;
  options.read_entries = std::move(x.read_entries);
  options.avoids_leadership = std::move(x.avoids_leadership);
  options.election_timeout = log_time{600}; // as `make_raft_log` has it
  options.max_inflight = 32;
  options.recent_bytes = 4'096;
  options.max_append_bytes = 2'048;
  options.max_inflight_bytes = 8'192;
  options.max_unacknowledged_bytes = 16'384;
  if (fault != mutation::accept_stale) // that one is found where much happens
    options.quiet_after = log_time{300};
  if (fault == mutation::sleep_on)
    return std::make_unique<deaf_log>(std::move(options));
  if (fault == mutation::acknowledge_early)
    return std::make_unique<hasty_log>(std::move(options));
  return std::make_unique<raft_log>(std::move(options));
}

} // namespace overwatch::simulation
