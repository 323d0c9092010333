#pragma once

#include "messages/codec.hpp"
#include "messages/gate.hpp"

#include <string>
#include <string_view>

namespace overwatch {

/// The gate in a stored document. An unreadable document is a closed manual gate, so that the tasks which it protects
/// do not run until an operator sets or removes it.
inline gate_record read_gate(const std::string& name, std::string_view document) {
  if (gate_record gate; decode(document, gate))
    return gate;
  gate_record closed;
  closed.name = name;
  closed.open = false;
  auto& change = closed.history.emplace_back();
  change.open = false;
  change.by = "overwatch";
  change.reason = "its stored definition is unreadable: define the gate again, or remove it";
  return closed;
}

} // namespace overwatch
