#include "actors/roles/supervisor.hpp"

#include "config/log/log.hpp"

#include <caf/actor_system.hpp>

#include <algorithm>

namespace overwatch {

namespace {

constexpr size_t max_failures = 3;
constexpr auto failure_window = std::chrono::minutes{1};

struct role_state {
  static inline const char* name = "role";
  std::shared_ptr<supervisor> role;
};

} // namespace

supervisor::~supervisor() {
  for (const auto& [id, x] : components_)
    caf::anon_send_exit(x.handle, caf::exit_reason::kill);
}

role_actor supervisor::run(caf::actor_system& system, std::shared_ptr<supervisor> role, node_setup_ptr setup,
                           directory_actor directory) {
  role->setup_ = std::move(setup);
  role->directory_ = std::move(directory);
  auto behavior = [](role_actor::stateful_pointer<role_state> self,
                     std::shared_ptr<supervisor> own) -> role_actor::behavior_type {
    auto& it = *(self->state.role = std::move(own));
    it.self_ = self;
    self->set_down_handler([&it](const caf::down_msg& x) { it.component_down(x); });
    it.update();
    return {
      [&it](role_entries& x) {
        it.take_entries(std::exchange(it.entries_, std::move(x)));
        it.update();
      },
      [&it](const leader_report& x) { it.take_leader(x); },
      [&it](const leader_in_sight& x) { it.take_scheduler(x); },
      [&it](const new_setup& x) {
        it.setup_ = x.setup;
        if (!it.leaving_)
          it.reconfigure(x);
        it.update();
      },
      [&it](const pause_before_stop&) { return it.pause(); },
      [&it](const stop_step& x) { return it.take_step(x); },
      [&it](const identity_report& x) { it.take_identity(x); },
      [&it](const peer_report& x) { it.take_peer(x); },
      [&it](caf::tick_atom) { it.tick(); },
    };
  };
  return system.spawn(behavior, std::move(role));
}

void supervisor::update() {
  auto is_stopping = [](const auto& x) { return x.second.stopping; };
  if (!leaving_ && std::ranges::none_of(components_, is_stopping))
    start_missing();
  if (std::exchange(changed_, false) && !closing_)
    publish();
}

void supervisor::add(const component& x) {
  self_->monitor(x.handle);
  components_[x.handle->id()] = x;
  changed_ = true;
  setup_->on_start(x.name, x.handle);
}

void supervisor::end(const caf::actor& handle, bool await) {
  if (!runs(handle))
    return;
  if (await)
    components_.at(handle->id()).stopping = true;
  else
    components_.erase(handle->id());
  changed_ = true;
  self_->send_exit(handle, caf::exit_reason::kill);
}

void supervisor::stop_all() {
  for (auto& [id, x] : components_)
    if (!x.stopping && (x.life != lifetime::stops_last || components_.size() == 1))
      end(x.handle, true);
}

void supervisor::component_down(const caf::down_msg& x) {
  const auto found = components_.find(x.source.id());
  if (found == components_.end())
    return;
  const auto ended = std::move(found->second);
  components_.erase(found);
  if (closing_) {
    close();
    return;
  }
  if (!ended.stopping && !leaving_) {
    if (x.reason || ended.life != lifetime::may_exit)
      count_failure(ended.name, x.reason);
    recover(ended.name);
  }
  update();
}

void supervisor::count_failure(std::string_view name, const caf::error& why) {
  failures_.push_back(self_->clock().now());
  while (failures_.front() < failures_.back() - failure_window)
    failures_.pop_front();
  count_restart(*self_, name);
  const auto reason = self_->system().render(why);
  log_line(severity::error, "root", "a component failed; restarting it from durable state",
           {{"failed", std::string{name}}, {"reason", reason}, {"times", failures_.size()}});
  if (failures_.size() >= max_failures)
    setup_->give_up("component " + std::string{name} + " failed " + std::to_string(failures_.size()) +
                    " times within a minute: " + reason);
  self_->send(directory_, caf::add_atom::value);
  changed_ = true;
}

caf::result<drain_reply> supervisor::take_step(const stop_step& x) {
  auto promise = self_->make_response_promise<drain_reply>();
  step_ = promise;
  leaving_ = true;
  if (x.what == stop_step::kind::leave)
    leave();
  else if (x.what == stop_step::kind::drain)
    drain(x.limit);
  else
    close();
  return promise;
}

void supervisor::step_done(drain_reply reply) {
  if (step_ && (!closing_ || components_.empty()))
    std::exchange(step_, std::nullopt)->deliver(reply);
}

void supervisor::close() {
  closing_ = true;
  stop_all();
  if (!components_.empty())
    return;
  step_done();
  self_->quit();
}

} // namespace overwatch
