#pragma once

#include "messages/control.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// A server or an edge node, whether it is up or not.
struct node_record {
  bool is_edge = false;
  /// None: a server that has neither reported to this leader nor stored a record. It may have any labels.
  std::optional<std::map<std::string, std::string>> labels;
  bool present = false;  ///< it is connected to the leader
  bool expected = false; ///< it is a member, or no server has recorded its disconnect
  bool draining = false;
  uint64_t incarnation = 0; ///< changes when it has restarted; 0: unknown
  std::string version;
  std::string instance;                ///< of a server: the process that stored the record
  std::optional<timestamp> started_at; ///< of that process, by its own clock
};

/// What rollouts, schedules and monitors know of nodes: their replicated records, combined with who is connected. Not
/// thread-safe.
class node_records {
public:
  /// Takes any document of the kind `edge`; a null value: it was removed.
  void set(const std::string& name, const std::string* value);

  /// Null: there is no such edge node.
  const node_record* find_edge(const std::string& node) const;

  /// All nodes by name, without the removed ones. `servers` are the members of the control partition, and `reports`
  /// come from its scheduler.
  std::map<std::string, node_record> all(const std::vector<std::string>& servers,
                                         const std::vector<node_resources>& reports) const;

private:
  std::map<std::string, node_record> edges_;
  std::map<std::string, node_record> servers_;
};

} // namespace overwatch
