#pragma once

#include "config/fs/thread_name.hpp"

#include <caf/actor_addr.hpp>
#include <caf/actor_cast.hpp>
#include <caf/actor_clock.hpp>
#include <caf/local_actor.hpp>

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// The list of running actors and their supervisors, which CAF does not keep. It is one table for the process, so that
/// no actor needs a handle for it. It only describes actors: it keeps none alive, and no decision depends on it. All
/// functions are thread-safe.
namespace overwatch {

struct actor_role {
  std::string_view kind; ///< a literal
  std::string serves{};
  bool blocks = false; ///< it runs attempts or checks, and handles no message meanwhile
};

struct listed_actor {
  caf::actor_addr actor;
  caf::actor_id supervisor = 0; ///< 0: none
  actor_role role;
  std::map<std::string_view, uint32_t> restarts{};         ///< of its children, by kind
  std::optional<caf::actor_clock::time_point> probed_at{}; ///< of a probe that is still in its mailbox
};

/// Lists an actor until it exits. `supervisor` may be null.
void list_actor(const caf::local_actor* supervisor, const caf::strong_actor_ptr& actor, actor_role role);

/// The same for the result of a `spawn`, which it returns.
template <class Handle>
Handle listed(const caf::local_actor* supervisor, Handle actor, actor_role role) {
  list_actor(supervisor, caf::actor_cast<caf::strong_actor_ptr>(actor), std::move(role));
  return actor;
}

/// A child of this kind has failed and is replaced.
void count_restart(const caf::local_actor& supervisor, std::string_view kind);

void set_probed_at(const caf::actor_addr& actor, std::optional<caf::actor_clock::time_point> time);

/// In the order of their starts.
std::vector<listed_actor> listed_actors(const caf::actor_system& system);

/// Names the thread of a detached actor. Call it in the actor's factory function.
template <class Name>
void name_own_thread(const caf::local_actor* self, const Name& name) {
  if (self->getf(caf::abstract_actor::is_detached_flag))
    name_this_thread(name);
}

} // namespace overwatch
