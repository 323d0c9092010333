#pragma once

#include "runtime/cli/commands/definitions/concurrent_client.hpp"

#include <boost/json/object.hpp>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace overwatch::cli {

struct stored_definition {
  boost::json::object body;      ///< a PUT of it changes nothing
  bool built_in = false;         ///< never pruned
  std::optional<bool> is_open{}; ///< of a manual gate
};

/// Reads a node's definitions in the form in which they are written. Failures throw `command_failure`.
class node_definitions {
public:
  /// Reads the writable fields from the node's OpenAPI document. `client` must outlive this object.
  explicit node_definitions(const concurrent_client& client);

  /// By name. Silences that have ended and the receivers of configuration files are left out.
  std::map<std::string, stored_definition> list(std::string_view section) const;

  /// A record of the API without its name and state.
  boost::json::object body_of(std::string_view section, const boost::json::value& record) const;

private:
  const concurrent_client& client_;
  std::map<std::string_view, std::set<std::string>> writable_; // by section
};

/// The task types that the node accepts, each with whether it is declared instead of built in.
std::map<std::string, bool> known_task_types(const concurrent_client& client);

/// The field that pauses a schedule, monitor or rule.
struct pause_field {
  const char* name;
  bool when_active; ///< its value without a pause
};

/// None for the other sections.
std::optional<pause_field> pause_field_of(std::string_view section);

/// Whether a worker declares this schedule in its code, and so creates, updates and removes it.
bool is_declared_by_app(const boost::json::value& schedule);

/// Whether this silence has an absolute `ends_at` in the past.
bool silence_has_ended(const boost::json::value& silence);

} // namespace overwatch::cli
