#pragma once

#include "actors/seams/probe.hpp"
#include "actors/seams/rule_judge.hpp"
#include "http/api/definition_validator.hpp"

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace overwatch {

/// What validating a definition needs from a node's configuration.
struct definition_check_options {
  std::string node;
  std::set<std::string> task_types; ///< known without being declared
  std::vector<std::string> snapshot_roots;
  std::shared_ptr<const probe_registry> probes;
  std::function<std::shared_ptr<rule_judge>()> make_judge; ///< called from any thread
};

/// A validator that runs the owning actors' own checks on empty state tables.
std::shared_ptr<const http::definition_validator> make_definition_validator(definition_check_options options);

/// What is wrong with a monitor, as far as this node can tell. Commands are in the configuration of each node.
failure why_not_looked_at(const probe_registry& probes, const monitor_definition& x, const std::string& node);

} // namespace overwatch
