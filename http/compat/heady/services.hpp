#pragma once

#include "http/transport/bridge.hpp"
#include "http/compat/heady/json.hpp"

#include <caf/expected.hpp>

#include <string>
#include <vector>

/// Services: those that programs tell of, and those that monitors look at. What is told is kept in the key-value space.
namespace overwatch::http::heady {

inline constexpr size_t max_told_services = 1'000;

/// All, or one.
caf::expected<std::vector<service_status>> find_services(bridge& gateway, milliseconds timeout,
                                                         const std::string& name = {});

/// A program tells of one. `status` may be empty: it is as before. Fails with `ec::invalid` when it is none of the
/// four.
caf::error tell_service(bridge& gateway, milliseconds timeout, const std::string& name, const std::string& status,
                        const std::string& metadata);

} // namespace overwatch::http::heady
