#pragma once

#include "actors/front/gateway_context.hpp"

namespace overwatch {

/// Pauses, resumes and lists tenants; see `actors/state/values/tenant_setting.hpp`.
class tenant_answers {
public:
  explicit tenant_answers(gateway_context& gateway) : gateway_{gateway} {}

  answer<paused_tenants_reply> pause(pause_tenant_request x);
  answer<paused_tenants_reply> list(paused_tenants_request x);

private:
  gateway_context& gateway_;
};

} // namespace overwatch
