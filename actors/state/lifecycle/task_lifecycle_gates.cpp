#include "actors/state/lifecycle/task_lifecycle.hpp"
#include "actors/state/values/undeclared_gate.hpp"
#include "messages/compensation.hpp"
#include "messages/required_gates.hpp"

/// The gates of new tasks; see `messages/required_gates.hpp`.
namespace overwatch {

failure task_lifecycle::check_gates(const task_spec& x) const {
  if (context_.format < known_gates_format || x.further.get(checks_gates) != true)
    return {};
  auto find_undeclared = [this](const std::vector<std::string>& gates) -> failure {
    for (size_t i = 0; i < gates.size(); ++i)
      if (documents_.find(document_kind::gate, gates[i]) == nullptr)
        return undeclared_gate(gates[i], i);
    return {};
  };
  auto fault = find_undeclared(x.required_gates);
  if (const auto undo = x.further.get(compensating_task); !fault && undo && undo->spec)
    if ((fault = find_undeclared(undo->spec->required_gates)))
      fault.field = "/compensation" + fault.field;
  return fault;
}

} // namespace overwatch
