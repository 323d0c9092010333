#pragma once

#include "runtime/vehicles/adapters/elm_protocols.hpp"
#include "runtime/vehicles/adapters/lines.hpp"

#include <functional>
#include <memory>
#include <string>

namespace overwatch::vehicles::elm {

/// Opens the line to an adapter, also again when it was lost. Null: `problem` says why.
using line_opener = std::function<std::unique_ptr<adapter_line>(std::string& problem)>;

/// A vehicle behind an ELM327, a clone of it, or an OBDLink. `place`: where that is, for sentences about it.
/// `chosen`: the number of the only protocol to use, or `search_all`.
std::unique_ptr<channel> make_elm_channel(line_opener open, std::string place, stop_check stop,
                                          char chosen = search_all);

} // namespace overwatch::vehicles::elm
