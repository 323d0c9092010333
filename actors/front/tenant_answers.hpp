#pragma once

#include "actors/front/gateway_context.hpp"

/// Pauses, resumes and lists tenants; see `actors/state/values/tenant_setting.hpp`.
namespace overwatch {

caf::result<paused_tenants_reply> pause_tenant(gateway_context& gateway, const pause_tenant_request& x);
caf::result<paused_tenants_reply> list_paused_tenants(gateway_context& gateway, const paused_tenants_request& x);

} // namespace overwatch
