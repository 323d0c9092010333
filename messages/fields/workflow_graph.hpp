#pragma once

#include "messages/workflow.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::fields {

/// One thing that is wrong with a graph of tasks.
struct graph_fault {
  size_t task = 0;              ///< its position
  std::string_view field;       ///< of the task: `name` or `depends_on`
  std::optional<size_t> parent; ///< position in `depends_on`
  std::string message;          ///< a sentence that names the name
};

struct checked_graph {
  std::vector<graph_fault> faults;
  std::vector<size_t> order; ///< without faults: the positions of the tasks, parents first and otherwise as written
};

/// C++ programs have always been allowed to list a parent twice.
enum class repeated_parents : uint8_t { refuse, accept };

/// Checks that names are names and not doubled, that parents exist, and that no task waits for itself by whatever way.
/// All faults of names; one cycle only when there are none.
checked_graph check_graph(const std::vector<workflow_task>& tasks, repeated_parents repeats = repeated_parents::refuse);

} // namespace overwatch::fields
