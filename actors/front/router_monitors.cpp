#include "actors/front/router_requests.hpp"

#include "config/monitors/monitor_home.hpp"
#include "config/text/json.hpp"
#include "config/text/json_member.hpp"
#include "messages/compensation.hpp"
#include "messages/fields/tables.hpp"
#include "messages/receiving_server.hpp"
#include "messages/schedule_home.hpp"
#include "messages/machine_tasks.hpp"
#include "messages/steps.hpp"

namespace overwatch {

// A released request cannot grow, so the home is an option.
void router_state::propose_home(monitor_definition& x) const {
  x.options.erase(home_option);
  if (is_machine_target(name_of(x.kind), x.target) &&
      x.options.size() < fields::monitor_fields().find("options")->max_entries)
    set_home(x.options, {options_.node, peers_.empty()});
}

void router_state::propose_home(schedule_definition& x) const {
  if (!x.task.spec || !is_machine_task(x.task.spec->task_type))
    return;
  auto spec = std::make_shared<task_spec>(*x.task.spec);
  spec->further.set(home_of_schedule, {options_.node, {}});
  x.task.spec = std::move(spec);
}

// Any other server has other files under the same paths.
void router_state::place_here(submission& x) const {
  if (peers_.empty() || !x.spec)
    return;
  if (auto undo = x.spec->further.get(compensating_task);
      undo && undo->spec && is_machine_task(undo->spec->task_type)) {
    place_here(*undo);
    auto step = std::make_shared<task_spec>(*x.spec);
    step->further.set(compensating_task, *undo);
    x.spec = std::move(step);
  }
  const auto& given = *x.spec;
  if (!is_machine_task(given.task_type) || !given.placement.node.empty() || !given.placement.labels.empty() ||
      (given.origin.kind != origin_kind::api && given.origin.kind != origin_kind::task) ||
      given.further.get(parent_task) || given.further.get(placed_by_receiver).has_value())
    return;
  boost::json::value payload;
  const auto is_readable = x.payload && !parse_json(*x.payload, {}, payload);
  if (!works_with_local_files(given.task_type, is_readable ? member_text(&payload, "source") : ""))
    return;
  auto spec = std::make_shared<task_spec>(given);
  spec->placement.node = options_.node;
  spec->further.set(placed_by_receiver, true);
  x.spec = std::move(spec);
}

// An edge node takes no tests, so only a service that is the same from everywhere is checked in its place.
caf::result<resources_state_reply> router_state::test_monitor(try_monitor_request& x) {
  const auto& what = x.definition;
  const auto node = what.node.empty() ? home_in(what.options).server : what.node;
  const auto is_server = peers_.contains(node);
  const auto is_remote_service =
    what.kind == monitor_kind::service && !is_machine_target(name_of(what.kind), what.target);
  if (node.empty() || node == options_.node || (!is_server && is_remote_service))
    return here<resources_state_reply>(x);
  if (!is_server)
    return make_error(ec::invalid,
                      "this monitor checks node \"" + node +
                        "\", which is not a server, and only servers run tests; save the monitor and read its status",
                      "/node");
  const auto to = gateway_of(node, control_partition);
  if (!to)
    return make_error(ec::unavailable,
                      "this monitor checks node " + node + ", which is unreachable; try again when it is up");
  auto promise = self_->make_response_promise<resources_state_reply>();
  send_request(
    to, options_.request_timeout + what.timeout, x,
    [promise](resources_state_reply& reply) mutable { promise.deliver(std::move(reply)); },
    [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

} // namespace overwatch
