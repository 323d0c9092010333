#include "actors/front/gateway_context.hpp"

#include "actors/state/documents/declared_types.hpp"

namespace overwatch {

void gateway_context::set_up(gateway_interface::pointer actor, gateway_options x) {
  self = actor;
  options = std::move(x);
  ids = task_id_generator{options.seed};
  types = options.task_types;
}

void gateway_context::learn_types(const std::map<std::string, std::string>& settings) {
  types = options.task_types;
  types.merge(declared_types(settings));
}

bool gateway_context::may_await_declaration() const {
  constexpr size_t max_waiting = 1'000;
  return options.declaration_patience.count() > 0 && undeclared.size() < max_waiting;
}

void gateway_context::look_again() {
  auto waiting = std::move(undeclared.front());
  undeclared.pop_front();
  waiting();
}

} // namespace overwatch
