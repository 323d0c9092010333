#include "config/text/strings.hpp"
#include "runtime/cli/commands/doctor/checks.hpp"
#include "runtime/cli/render/json_fields.hpp"

/// Does every actor of the node answer a probe?
namespace overwatch::cli::doctor {

void check_actors(const subject& x, report& out) {
  for (const auto& group : list_of(x.answers.at("/actors"), "actors")) {
    if (count_of(group, "unanswered") == 0)
      continue;
    const auto serves = strings::join(list_of(group, "silent_for"), ", ", [](const auto& y) { return text_of(y); });
    out.warn("the actor " + text_of(group, "kind") + (serves.empty() ? "" : " (" + serves + ")") +
             " does not answer: the node is overloaded or stuck; if `overwatch actors` keeps showing it, restart "
             "the node");
  }
}

} // namespace overwatch::cli::doctor
