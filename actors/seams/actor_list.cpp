#include "actors/seams/actor_list.hpp"

#include <mutex>

namespace overwatch {

namespace {

using actor_list_key = std::pair<const caf::actor_system*, caf::actor_id>;

struct actor_list {
  std::mutex mutex;
  std::map<actor_list_key, listed_actor> actors;
};

// Never destroyed, because a detached actor may exit after `main` has returned.
actor_list& the_actor_list() {
  static auto* const list = new actor_list;
  return *list;
}

template <class Change>
void change_listed(const actor_list_key& key, Change change) {
  auto& list = the_actor_list();
  const std::lock_guard lock{list.mutex};
  if (const auto found = list.actors.find(key); found != list.actors.end())
    change(found->second);
}

} // namespace

void list_actor(const caf::local_actor* supervisor, const caf::strong_actor_ptr& actor, actor_role role) {
  if (!actor)
    return;
  const actor_list_key key{actor->home_system, actor->id()};
  auto& list = the_actor_list();
  {
    const std::lock_guard lock{list.mutex};
    list.actors[key] = {actor->address(), supervisor == nullptr ? 0 : supervisor->id(), std::move(role)};
  }
  actor->get()->attach_functor([&list, key] { // runs at once if the actor has exited
    const std::lock_guard lock{list.mutex};
    list.actors.erase(key);
  });
}

void count_restart(const caf::local_actor& supervisor, std::string_view kind) {
  change_listed({&supervisor.home_system(), supervisor.id()}, [kind](listed_actor& x) { ++x.restarts[kind]; });
}

void set_probed_at(const caf::actor_addr& actor, std::optional<caf::actor_clock::time_point> time) {
  change_listed({&actor.home_system(), actor.id()}, [time](listed_actor& x) { x.probed_at = time; });
}

std::vector<listed_actor> listed_actors(const caf::actor_system& system) {
  auto& list = the_actor_list();
  const std::lock_guard lock{list.mutex};
  std::vector<listed_actor> result;
  for (auto i = list.actors.lower_bound({&system, 0}); i != list.actors.end() && i->first.first == &system; ++i)
    result.push_back(i->second);
  return result;
}

} // namespace overwatch
