#pragma once

#include "http/api/service.hpp"
#include "messages/declarations.hpp"

#include <optional>
#include <string>
#include <vector>

/// The member `declarations` of a worker's registration.
namespace overwatch::http {

struct stated_declarations {
  worker_declarations declared;
  std::vector<std::string> other_types; ///< of the app, for the tasks of its schedules; other workers serve them
  std::string json;                     ///< as the worker sent it
};

/// `app` is empty if it has no name. Each schedule's task is marked as that app's.
stated_declarations read_declarations(const input& in, const std::string& app, const std::vector<served_type>& served);

/// Applies the limits of the caller's key, as for a task that it submits.
std::optional<problem> limit_declarations(const caller& who, stated_declarations& x);

/// Restricts the constraints to the subsystems that the worker serves. None: it serves all.
void restrict_to_subsystems(const std::vector<std::string>& subsystems, stated_declarations& x);

/// The same for all workers that run the same code with equal keys.
std::string digest_of(const caller& who, const stated_declarations& x);

/// Blocks until the declarations of the attached worker are in force.
caf::error declare(service& s, const std::string& worker, stated_declarations x);

} // namespace overwatch::http
