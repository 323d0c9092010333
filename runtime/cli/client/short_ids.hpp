#pragma once

#include "runtime/cli/render/console.hpp"
#include "runtime/cli/client/rest_client.hpp"

#include <string>
#include <vector>

/// Ids of tasks, workflows and alerts by their first characters.
namespace overwatch::cli {

/// The id that begins so, of all `tasks`, `workflows` or `alerts`; other text stays as it is, and the node judges it.
/// Throws when there is none, and when there are several: then it names them. `query` makes the list show all of them.
std::string whole_id(const rest_client& client, const std::string& text, const std::string& collection = "tasks",
                     const std::string& query = {});

/// What a table shows of ids: all of them where the console has no limit, else fronts that are long enough to tell them
/// apart.
std::vector<std::string> shown_ids(const console& console, std::vector<std::string> ids);

} // namespace overwatch::cli
