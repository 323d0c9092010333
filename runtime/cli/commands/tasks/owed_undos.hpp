#pragma once

#include "runtime/cli/client/command.hpp"

#include <string>

/// The forms of `overwatch rollback` that deal with owed restores and compensations.
namespace overwatch::cli {

exit_code list_owed_undos(const command_context& context);

/// `id` is that of a task or a workflow, or its first digits. `body` is the JSON of the request.
exit_code give_up_undos(const command_context& context, const std::string& id, const std::string& body);

} // namespace overwatch::cli
