#include "actors/roles/directory.hpp"

#include <caf/actor_system.hpp>

#include <utility>

namespace overwatch {

namespace {

struct directory_state {
  static inline const char* name = "directory";

  struct partition {
    leader_report leader;
    caf::strong_actor_ptr scheduler; // that was reported last
  };

  template <class Message>
  void broadcast(const Message& x) {
    for (const auto& listener : listeners)
      caf::anon_send(listener, x);
  }

  // A replica host that restarts reports its leaders and peers again.
  void take_host(host_entry x) {
    const auto restarted = x.journal != entries.host.journal;
    entries.host = std::move(x);
    broadcast(entries);
    if (!restarted)
      return;
    peers.clear();
    for (auto& [number, one] : partitions)
      one.leader = {};
    locate_all();
  }

  void locate_all() {
    for (auto& [number, one] : partitions)
      locate(number, one);
  }

  void locate(partition_id number, partition& one) {
    leader_in_sight x{number, nullptr};
    if (one.leader.here) {
      x.scheduler = caf::actor_cast<caf::strong_actor_ptr>(entries.host.schedulers.at(number));
    } else if (auto found = peers.find(one.leader.node); found != peers.end()) {
      const auto& peer = found->second;
      if (peer.up && number < peer.handles.schedulers.size())
        x.scheduler = peer.handles.schedulers[number];
    }
    if (std::exchange(one.scheduler, x.scheduler) != x.scheduler)
      broadcast(x);
  }

  role_entries entries;
  std::map<partition_id, partition> partitions;
  std::map<std::string, peer_report> peers;
  std::vector<directory_listener> listeners;
};

directory_actor::behavior_type directory_behavior(directory_actor::stateful_pointer<directory_state> self) {
  auto& state = self->state;
  return {
    [&state](front_entry& x) {
      state.entries.front = std::move(x);
      state.broadcast(state.entries);
    },
    [&state](host_entry& x) { state.take_host(std::move(x)); },
    [&state](executor_entry& x) {
      state.entries.executor = std::move(x);
      state.broadcast(state.entries);
    },
    [&state](caf::add_atom) { ++state.entries.restarts; },
    [&state](const leader_report& x) {
      state.partitions[x.partition].leader = x;
      state.broadcast(x);
      state.locate(x.partition, state.partitions[x.partition]);
    },
    [&state](const peer_report& x) {
      state.peers[x.node] = x;
      state.locate_all();
    },
    [&state](caf::subscribe_atom, const caf::strong_actor_ptr& listener) {
      state.listeners.push_back(caf::actor_cast<directory_listener>(listener));
      caf::anon_send(state.listeners.back(), state.entries);
    },
  };
}

} // namespace

directory_actor start_directory(caf::actor_system& system) { return system.spawn(directory_behavior); }

} // namespace overwatch
