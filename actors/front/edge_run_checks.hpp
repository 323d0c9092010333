#pragma once

#include "actors/state/log/command.hpp"

#include <caf/expected.hpp>

#include <set>
#include <string>
#include <string_view>
#include <vector>

/// What may be stored of a run that an edge node reports. The node may be stolen, so nothing is trusted.
namespace overwatch {

/// The type of a run whose own type the cluster does not know. That one is in its context, under `task_type`.
inline constexpr std::string_view unknown_run_type = "unknown";

inline constexpr size_t max_run_chunks = 4'096; ///< of one request

/// The command that stores the run: pinned to `node`, with no time after `now`, and without anything that has a meaning
/// for other tasks. `types`: the known task types. Fails with `invalid` and the field.
caf::expected<import_command> checked_run(const std::string& node, task_record task, const std::set<std::string>& types,
                                          timestamp now);

/// The commands that store output of task `id`. `limit`: bytes that an attempt keeps. Fails with `invalid`.
/// This guards the request between cluster nodes; `sanitize` guards the edge connection, which also carries results.
caf::expected<std::vector<command>> checked_run_output(const task_id& id, std::vector<output_command> output,
                                                       uint64_t limit, timestamp now);

} // namespace overwatch
