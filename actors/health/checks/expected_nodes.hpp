#pragma once

#include "actors/state/log/command.hpp"
#include "actors/state/documents/document_table.hpp"

#include <vector>

namespace overwatch {

/// The monitor document that lists the nodes which have reported, so that a new health manager notices those that do
/// not. No monitor can have this name.
inline constexpr const char* expected_nodes_document = "/nodes";

/// For a restored store, whose nodes belong to another cluster: commands that clear that list and resolve the open
/// alerts about missing reports.
std::vector<command> forget_expected_nodes(const document_table& documents, timestamp now);

} // namespace overwatch
