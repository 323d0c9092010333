#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace overwatch::http {

/// What agents can do: each tool is a route of the API, so both check the same and say the same.
struct mcp_tool {
  std::string_view name;
  std::string_view title;
  std::string_view description; ///< for the model that chooses among them
  std::string_view method;
  std::string_view path;  ///< `{id}` is the argument `id`. The others are the query of a GET, or else the body
  std::string_view input; ///< JSON schema of the arguments
  bool waits = false;     ///< answers when the task has ended
  std::string_view usual_query = {};   ///< what counts unless an argument says otherwise
  std::string_view body_argument = {}; ///< if set, this argument alone is the body
};

const std::vector<mcp_tool>& mcp_tools();

/// Null when there is none.
const mcp_tool* find_mcp_tool(std::string_view name);

/// The names of the arguments without which it is not called.
std::vector<std::string> needed_arguments(const mcp_tool& x);

/// As `tools/list` shows it: JSON in one line.
std::string listed_tool(const mcp_tool& x);

} // namespace overwatch::http
