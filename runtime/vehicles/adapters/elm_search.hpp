#pragma once

#include "runtime/vehicles/adapters/elm_adapter.hpp"
#include "runtime/vehicles/adapters/elm_answer.hpp"
#include "runtime/vehicles/adapters/elm_protocols.hpp"

#include <string>
#include <vector>

namespace overwatch::vehicles::elm {

/// A vehicle that answers, and how it does.
struct found_vehicle {
  char number = search_all; ///< of the protocol, as the adapter has it
  std::string protocol;     ///< its name
  form shown;
  bytes greeting;              ///< that it answers: `01 00`, or that of J1979-2
  std::vector<uint32_t> units; ///< who did
  bool echoes = false;         ///< the adapter repeats each command, whatever it was told
};

/// Looks for a vehicle behind an open adapter, and returns what its units answered, or why there is none. Unless one
/// protocol is `chosen`, it tries `remembered` (a name; may be empty), the adapter's automatic search, and then each
/// protocol in turn, because the automatic search of many adapters is missing or broken.
answers find_vehicle(adapter& by, char chosen, const std::string& remembered, found_vehicle& out);

} // namespace overwatch::vehicles::elm
