#pragma once

#include "actors/seams/probe.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace overwatch::monitors {

/// What a command has to say: the last line of its output that is not blank, as JSON. Either `{"name": 5, ...}`, with
/// true and false as 1 and 0, or `{"metrics": [{"name": "depth", "value": 5, "unit": "MB", "resource": "a"}, ...]}`;
/// `"problem": "a sentence"` says that the resource is unhealthy. Values without a resource belong to `resource_id`.
/// Fills `found`; empty, or a sentence that says what is wrong with the line.
std::string read_command_values(std::string_view output, const std::string& resource_id,
                                std::vector<probe_finding>& found);

} // namespace overwatch::monitors
