#include "actors/front/gateway_context.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/state/documents/declared_types.hpp"
#include "actors/state/documents/drain_setting.hpp"
#include "actors/state/values/format.hpp"
#include "actors/state/values/submission_rules.hpp"
#include "messages/receiving_server.hpp"

#include <algorithm>

namespace overwatch {

namespace {

bool stores_user_value(const command& x) {
  const auto* put = std::get_if<put_command>(&x);
  return put && put->kind == document_kind::key && put->value;
}

} // namespace

void gateway_context::set_up(gateway_interface::pointer actor, gateway_options x) {
  self = actor;
  options = std::move(x);
  ids = task_id_generator{options.seed};
  types = options.task_types;
}

// -- requests ------------------------------------------------------------------

// While the disk is full, writes either still fit, or are blocked until there is space.
milliseconds gateway_context::timeout() const {
  constexpr milliseconds full_disk_timeout{5'000};
  return disk.state == disk_state::full ? std::min(options.request_timeout, full_disk_timeout)
                                        : options.request_timeout;
}

caf::error gateway_context::blame_full_disk(caf::error error) const {
  if (disk.state != disk_state::full || error != caf::sec::request_timeout)
    return error;
  return make_error(ec::no_space, "the disk of node " + options.status.node +
                                    " is full: free some space. The requested change may still take effect afterwards");
}

answer<uint64_t> gateway_context::when_current(consistency level) {
  return level == consistency::local ? uint64_t{0} : ask(links.replica, confirm_request{});
}

answer<uint64_t> gateway_context::when_mirrored() {
  return links.mirror ? ask(links.mirror, settle_request{}) : uint64_t{0};
}

answer<propose_reply> gateway_context::propose(std::vector<command> commands) {
  // The remaining space is for revocations, deletions and the outcomes of running tasks.
  if (disk.state == disk_state::full && std::ranges::any_of(commands, stores_user_value))
    return make_error(ec::no_space,
                      "the disk of node " + options.status.node + " is full: writes are rejected until space is freed");
  return ask(links.scheduler, propose_request{std::move(commands)});
}

answer<command_result> gateway_context::change(command x) {
  std::vector<command> commands;
  commands.push_back(std::move(x));
  return first_accepted(propose(std::move(commands)));
}

answer<command_result> first_accepted(answer<propose_reply> proposal) {
  auto reply = co_await std::move(proposal);
  if (const auto& fault = reply.results.front().error)
    co_return make_error(fault);
  co_return std::move(reply.results.front());
}

// -- types and gates that may be declared in a moment ----------------------------

void gateway_context::learn_types(const std::map<std::string, std::string>& settings) {
  types = options.task_types;
  types.merge(declared_types(settings));
  constraints = type_constraint_table{settings};
  drained_servers.clear();
  for (const auto& [key, value] : settings)
    if (auto node = drained_node(key))
      drained_servers.insert(std::move(*node));
}

bool gateway_context::knows(const submission& x) const {
  return !x.spec || (types.contains(x.spec->task_type) &&
                     (!needs_lock_of_type(*x.spec) || !needs_lock_of_type(*as_checked(x, constraints).spec)));
}

failure gateway_context::check_task(const submission& x) const {
  if (is_placed_by_receiver(x) && drained_servers.contains(x.spec->placement.node))
    return {ec::invalid, "/placement",
            "the task would use the files of server " + x.spec->placement.node +
              ", which is drained: name the node that is meant with --node (placement.node)"};
  if (x.spec && needs_lock_of_type(*x.spec))
    return check_submission(as_checked(x, constraints), types, options.snapshot_roots);
  return check_submission(x, types, options.snapshot_roots);
}

answer<std::map<std::string, std::string>> gateway_context::read_settings(std::vector<std::string> keys) {
  co_return (co_await ask(links.scheduler, scheduler_status_request{std::move(keys)})).settings;
}

answer<uint32_t> gateway_context::read_format() {
  std::vector<std::string> keys{std::string{format_setting}};
  co_return format_of(co_await read_settings(std::move(keys)));
}

answer<done> gateway_context::read_declared_types() {
  if (options.partition != control_partition && links.front)
    learn_types((co_await ask(links.front, settings_request{})).values);
  else
    learn_types((co_await read(links.scheduler, scheduler_status_request{})).settings);
  co_return done{};
}

answer<done> gateway_context::when_declared(std::function<bool()> is_known) {
  co_await read_declared_types();
  if (is_known() || !may_await_declaration())
    co_return done{};
  co_await pause(options.declaration_patience);
  co_return co_await read_declared_types();
}

bool gateway_context::may_await_declaration() const {
  constexpr size_t max_waiting = 1'000;
  return options.declaration_patience.count() > 0 && paused_.size() < max_waiting;
}

answer<done> gateway_context::pause(milliseconds duration) {
  self->delayed_send(self, duration, caf::tick_atom::value);
  return paused_.emplace_back(self).pending();
}

void gateway_context::end_pause() {
  const auto oldest = std::move(paused_.front());
  paused_.pop_front();
  done now;
  oldest(now);
}

} // namespace overwatch
