#pragma once

#include "config/text/nearest_name.hpp"
#include "config/text/strings.hpp"
#include "messages/error_code.hpp"

#include <string>
#include <string_view>

namespace overwatch {

inline constexpr std::string_view required_gates_field = "/required_gates/";

/// The refusal of the gate at this position in `required_gates`.
inline failure undeclared_gate(const std::string& name, size_t position, const std::set<std::string>& declared) {
  return {ec::invalid, std::string{required_gates_field} + std::to_string(position),
          "gate \"" + name + "\" is not declared" + strings::nearest_name_hint(name, declared) +
            ": correct the name, or declare the gate with `overwatch gates set " + strings::shell_quoted(name) +
            " --kind KIND`, where KIND is approval, manual, window or health"};
}

/// Of the errors that a log entry returns, only `undeclared_gate` has this field.
inline bool is_undeclared_gate(const failure& x) { return x.field.contains(required_gates_field); }

} // namespace overwatch
