#pragma once

#include "runtime/cli/commands/doctor/checks.hpp"
#include "runtime/cli/render/json_fields.hpp"

#include <gmock/gmock.h>

#include <map>
#include <string>
#include <unistd.h>
#include <vector>

namespace overwatch::cli::doctor {

/// A node elsewhere that says this, by path.
inline subject answering(const std::map<std::string, std::string>& answers) {
  subject result;
  result.here = false;
  result.answers.url = "http://n1:8765";
  for (const auto& [path, text] : answers)
    result.answers.by_path[path] = parse_json(text).value();
  return result;
}

/// A node that does not run, on this machine and by this user.
inline subject planned_in(const std::string& directory) {
  subject result;
  result.flags["node.data-dir"] = directory;
  result.config = result.load();
  result.owner = {::geteuid(), ::getegid(), "ann"};
  result.answers.code = exit_code::unreachable;
  result.answers.problem = "no node answers";
  return result;
}

/// `warning: what is so`, one for each finding.
inline std::vector<std::string> found_by(void (*look)(const subject&, report&), const subject& x) {
  report out{"test"};
  look(x, out);
  std::vector<std::string> result;
  for (const auto& one : out.findings())
    result.push_back(name_of(one.how) + ": " + one.message);
  return result;
}

} // namespace overwatch::cli::doctor
