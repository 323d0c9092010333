#pragma once

#include "actors/seams/series_store.hpp"
#include "messages/monitor.hpp"

#include <string>

/// What an edge node may report and repair. The node applies these rules, and the servers enforce them.
namespace overwatch {

inline constexpr size_t max_edge_resources = 200; ///< of one node
inline constexpr size_t max_edge_alerts = 100;    ///< that are open, of one node
inline constexpr size_t max_edge_id_bytes = 512;
inline constexpr size_t max_edge_metric_bytes = 128;
inline constexpr size_t max_edge_unit_bytes = 32;
inline constexpr size_t max_edge_text_bytes = 256;                   ///< of a problem or note; longer ones are cut
inline constexpr size_t max_edge_repair_steps = 2 * max_edge_alerts; ///< of one status change

/// The orders of an edge node carry its silences as the options of a monitor with this name, which no monitor can have.
inline constexpr const char* edge_silences_monitor = "/silences";

/// The version of an edge node's orders has this bit if one of its monitors has that kind. A server can therefore check
/// samples without the orders themselves.
inline uint64_t edge_kind_bit(monitor_kind x) { return uint64_t{1} << static_cast<unsigned>(x); }
inline constexpr unsigned edge_kind_bits = 16;
static_assert(monitor_kind_names.size() < edge_kind_bits);

/// True if the id is `NODE:...`, or that of the node's own `system` resource. No node name has a colon or a space.
bool belongs_to_edge(const std::string& node, const std::string& resource_type, const std::string& resource_id);

/// False for a name that is empty, too long, or one of the health manager's own.
bool is_edge_metric(const std::string& name);

/// Sets the node, cuts texts and removes invalid readings. False: the node cannot have this resource.
bool make_edge_resource(resource_state& x, const std::string& node);

/// True if this edge node starts the monitor's repair itself. The cluster then starts none.
bool repairs_on_edge(const monitor_definition& x, const std::string& node);

} // namespace overwatch
