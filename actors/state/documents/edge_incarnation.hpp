#pragma once

#include "actors/state/documents/edge_documents.hpp"
#include "messages/further_fields.hpp"

#include <cstdint>

namespace overwatch {

/// Changes when the node has restarted. The record of a node that last connected with 0.2.0 has only its logins.
inline uint64_t incarnation_of(const edge_node_document& x) { return x.incarnation != 0 ? x.incarnation : x.epoch; }

/// Of a rollout's task on an edge node: the node's incarnation when the newest attempt was assigned.
inline constexpr further_field<uint64_t> started_in_incarnation{86};

} // namespace overwatch
