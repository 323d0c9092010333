#pragma once

#include "messages/gate.hpp"
#include "messages/rule.hpp"

#include <set>
#include <string>

namespace overwatch {

/// The metrics of resources that the chunks of a rule name, each as a text in quotes:
/// `metrics["filesystem//var/used_percent"]`. There may be too many to show a chunk all of them.
std::set<std::string> named_metrics(const rule_definition& x);

} // namespace overwatch
