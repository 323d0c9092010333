#include "actors/front/tenant_answers.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/state/values/tenant_setting.hpp"

namespace overwatch {

namespace {

paused_tenants_reply paused_tenants_in(const scheduler_status& status, const std::string& prefix = {}) {
  paused_tenants_reply reply;
  const auto first = tenant_paused_at.key(prefix);
  for (auto i = status.settings.lower_bound(first); i != status.settings.end() && setting_suffix(i->first, first); ++i)
    reply.tenants.push_back({i->first.substr(paused_tenants_setting.size()), tenant_paused_at.decode(i->second)});
  return reply;
}

} // namespace

// It is proposed even if nothing changes, so that the reply waits for an earlier request that is still in progress.
answer<paused_tenants_reply> tenant_answers::pause(pause_tenant_request x) {
  const auto before = co_await gateway_.read(gateway_.links.scheduler, scheduler_status_request{});
  const auto known = tenant_paused_at.in(before.settings, x.fairness_key);
  if (x.paused && !known && paused_tenants_in(before).tenants.size() >= max_paused_tenants)
    co_return make_error(
      ec::too_large, std::to_string(max_paused_tenants) + " tenants are paused, which is the limit: resume one first",
      "/fairness_key");
  setting_command change{tenant_paused_at.key(x.fairness_key), {}};
  if (x.paused)
    change.value = tenant_paused_at.encode(known.value_or(gateway_.options.clock()));
  co_await gateway_.change(std::move(change));
  co_await gateway_.when_mirrored();
  co_return paused_tenants_in(co_await gateway_.ask(gateway_.links.scheduler, scheduler_status_request{}));
}

answer<paused_tenants_reply> tenant_answers::list(paused_tenants_request x) {
  co_return paused_tenants_in(co_await gateway_.read(gateway_.links.scheduler, scheduler_status_request{}), x.prefix);
}

} // namespace overwatch
