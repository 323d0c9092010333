#include "actors/state/lifecycle/task_lifecycle.hpp"
#include "actors/state/values/undeclared_gate.hpp"
#include "messages/compensation.hpp"
#include "messages/required_gates.hpp"

/// The gates of new tasks; see `messages/required_gates.hpp`.
namespace overwatch {

failure task_lifecycle::check_gates(const task_spec& x) const {
  if (context_.format < known_gates_format || x.further.get(checks_gates) != true)
    return {};
  auto find_undeclared = [this](const task_spec& task, const char* place) -> failure {
    for (size_t i = 0; i < task.required_gates.size(); ++i)
      if (documents_.find(document_kind::gate, task.required_gates[i]) == nullptr) {
        auto fault = undeclared_gate(task.required_gates[i], i);
        fault.field.insert(0, place);
        return fault;
      }
    return {};
  };
  if (auto fault = find_undeclared(x, ""))
    return fault;
  const auto undo = x.further.get(compensating_task);
  return undo && undo->spec ? find_undeclared(*undo->spec, "/compensation") : failure{};
}

} // namespace overwatch
