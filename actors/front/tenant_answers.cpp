#include "actors/front/tenant_answers.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/state/values/tenant_setting.hpp"

namespace overwatch {

namespace {

using tenants_promise = caf::typed_response_promise<paused_tenants_reply>;

paused_tenants_reply paused_tenants_in(const scheduler_status& status, const std::string& prefix = {}) {
  paused_tenants_reply reply;
  const auto first = std::string{paused_tenants_setting} + prefix;
  for (auto i = status.settings.lower_bound(first); i != status.settings.end() && setting_suffix(i->first, first); ++i)
    reply.tenants.push_back(
      {i->first.substr(paused_tenants_setting.size()), timestamp{std::chrono::microseconds{std::stoll(i->second)}}});
  return reply;
}

// It is proposed even if nothing changes, so that the reply waits for an earlier request that is still in progress.
void change_tenant(gateway_context& gateway, const pause_tenant_request& x, const scheduler_status& before,
                   tenants_promise promise) {
  setting_command change{std::string{paused_tenants_setting} + x.fairness_key, {}};
  const auto known = before.settings.find(change.key);
  if (x.paused && known == before.settings.end() && paused_tenants_in(before).tenants.size() >= max_paused_tenants) {
    promise.deliver(make_error(
      ec::too_large, std::to_string(max_paused_tenants) + " tenants are paused, which is the limit: resume one first",
      "/fairness_key"));
    return;
  }
  if (x.paused)
    change.value = known != before.settings.end() ? known->second
                                                  : std::to_string(gateway.options.clock().time_since_epoch().count());
  auto reply = [&gateway, promise] {
    gateway.ask(
      gateway.links.scheduler, scheduler_status_request{},
      [promise = promise](const scheduler_status& after) mutable { promise.deliver(paused_tenants_in(after)); },
      promise);
  };
  gateway.propose(
    {std::move(change)}, [&gateway, reply, promise](const propose_reply&) { gateway.when_mirrored(reply, promise); },
    promise);
}

} // namespace

caf::result<paused_tenants_reply> pause_tenant(gateway_context& gateway, const pause_tenant_request& x) {
  auto promise = gateway.self->make_response_promise<paused_tenants_reply>();
  gateway.look_up(
    gateway.links.scheduler, scheduler_status_request{},
    [&gateway, x, promise](const scheduler_status& before) { change_tenant(gateway, x, before, promise); }, promise);
  return promise;
}

caf::result<paused_tenants_reply> list_paused_tenants(gateway_context& gateway, const paused_tenants_request& x) {
  auto promise = gateway.self->make_response_promise<paused_tenants_reply>();
  gateway.look_up(
    gateway.links.scheduler, scheduler_status_request{},
    [x, promise](const scheduler_status& status) mutable { promise.deliver(paused_tenants_in(status, x.prefix)); },
    promise);
  return promise;
}

} // namespace overwatch
