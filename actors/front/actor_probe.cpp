#include "actors/front/actor_probe.hpp"

#include "actors/seams/actor_list.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>
#include <set>
#include <utility>

namespace overwatch {

namespace {

constexpr milliseconds busy_after{100};           // for an actor that blocks
constexpr std::chrono::minutes probe_lifetime{1}; // after it, a silent actor may get another probe

void add_actor_subject(std::vector<std::string>& to, const std::string& subject) {
  const auto place = std::ranges::lower_bound(to, subject);
  if (subject.empty() || (place != to.end() && *place == subject))
    return;
  to.insert(place, subject);
  to.resize(std::min(to.size(), max_actor_subjects));
}

class actor_probe_state {
public:
  static inline const char* name = "actor_probe";

  void begin(caf::event_based_actor* self, std::string node) {
    self_ = self;
    reply_.node = std::move(node);
    promise_ = self->make_response_promise<actors_reply>();
    began_ = self->clock().now();
    const auto all = listed_actors(self->system());
    for (const auto& x : all)
      children_[x.supervisor].push_back(&x);
    add_groups(children_[0], {}, 0);
    children_.clear();
    self->delayed_send(self, busy_after, caf::tick_atom::value);
    self->delayed_send(self, actor_probe_limit, caf::tick_atom::value);
    deliver_if_done();
  }

  void deliver_if_done() {
    const auto now = self_->clock().now();
    auto is_awaited = [&](const auto& x) {
      return x.second.is_own && now - began_ < (x.second.role.blocks ? busy_after : milliseconds{actor_probe_limit});
    };
    if (!promise_ || std::ranges::any_of(pending_, is_awaited))
      return;
    for (const auto& [id, x] : pending_) {
      auto& group = reply_.groups[x.group];
      if (x.role.blocks) {
        ++group.busy;
        continue;
      }
      record_wait(x, now);
      if (now - x.since >= actor_probe_limit) {
        ++group.unanswered;
        add_actor_subject(group.silent_for, x.role.serves);
      }
    }
    std::exchange(promise_, std::nullopt)->deliver(reply_);
  }

private:
  using actors = std::vector<const listed_actor*>;

  struct probe {
    size_t group = 0;
    actor_role role;
    caf::actor_clock::time_point since;
    bool is_own = false; // else an earlier request sent it
  };

  // Groups `members` by kind, in the order in which the kinds started.
  void add_groups(const actors& members, const std::map<std::string_view, uint32_t>& restarts, uint32_t depth) {
    std::set<std::string_view> done;
    for (const auto* first : members) {
      const auto kind = first->role.kind;
      if (!done.insert(kind).second)
        continue;
      const auto index = reply_.groups.size();
      reply_.groups.push_back({depth, std::string{kind}});
      if (const auto found = restarts.find(kind); found != restarts.end())
        reply_.groups[index].restarts = found->second;
      actors below;
      std::map<std::string_view, uint32_t> restarts_below;
      for (const auto* x : members) {
        if (x->role.kind != kind)
          continue;
        add_member(index, *x);
        const auto& children = children_[x->actor.id()];
        below.insert(below.end(), children.begin(), children.end());
        for (const auto& [child_kind, count] : x->restarts)
          restarts_below[child_kind] += count;
      }
      add_groups(below, restarts_below, depth + 1);
    }
  }

  // Every CAF actor answers this system message, in the order of its mailbox. An error ends the probe, too.
  void add_member(size_t index, const listed_actor& x) {
    auto& group = reply_.groups[index];
    add_actor_subject(group.serves, x.role.serves);
    const auto handle = caf::actor_cast<caf::actor>(x.actor);
    if (++group.count > max_probed_actors || !handle)
      return;
    const auto now = self_->clock().now();
    pending_[x.actor.id()] = {index, x.role, x.probed_at.value_or(now), !x.probed_at};
    if (x.probed_at)
      return;
    set_probed_at(x.actor, now);
    self_->request(handle, probe_lifetime, caf::sys_atom::value, caf::get_atom::value, std::string{"info"})
      .then([this, actor = x.actor](caf::ok_atom, const std::string&, const caf::strong_actor_ptr&,
                                    const std::string&) { answered(actor); },
            [this, actor = x.actor](const caf::error&) { answered(actor); });
  }

  void answered(const caf::actor_addr& actor) {
    set_probed_at(actor, std::nullopt);
    record_wait(pending_.extract(actor.id()).mapped(), self_->clock().now());
    deliver_if_done();
    if (!promise_ && std::ranges::none_of(pending_, [](const auto& x) { return x.second.is_own; }))
      self_->quit();
  }

  void record_wait(const probe& x, caf::actor_clock::time_point now) {
    auto& wait = reply_.groups[x.group].wait;
    wait = std::max(wait, std::chrono::duration_cast<std::chrono::microseconds>(now - x.since));
  }

  caf::event_based_actor* self_ = nullptr;
  std::optional<caf::typed_response_promise<actors_reply>> promise_; // none: it was delivered
  actors_reply reply_;
  caf::actor_clock::time_point began_;
  std::map<caf::actor_id, actors> children_; // only during `begin`
  std::map<caf::actor_id, probe> pending_;
};

} // namespace

actor_probe spawn_actor_probe(caf::actor_system& system, std::string node) {
  auto behavior = [node = std::move(node)](caf::stateful_actor<actor_probe_state>* self) -> caf::behavior {
    return {[self, node](const actors_request&) { self->state.begin(self, node); },
            [self](caf::tick_atom) { self->state.deliver_if_done(); }};
  };
  return caf::actor_cast<actor_probe>(system.spawn<caf::hidden>(std::move(behavior)));
}

} // namespace overwatch
