#pragma once

#include "runtime/vehicles/adapters/elm_answer.hpp"

#include <string_view>

/// The protocols that an ELM327 speaks with vehicles.
namespace overwatch::vehicles::elm {

struct protocol {
  char number; ///< as `ATSP` takes it, and `ATDPN` says it
  std::string_view name;
  form::bus speaks;
};

inline constexpr char search_all = '0';

/// Null: it is none for diagnostics of cars.
const protocol* find_protocol(char number);

/// The one whose name `text` has in it: `AUTO, ISO 9141-2`. Null: none.
const protocol* find_protocol(std::string_view text);

} // namespace overwatch::vehicles::elm
