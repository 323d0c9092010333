#include "config/text/strings.hpp"
#include "runtime/monitoring/monitors/command_values.hpp"
#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/nagios_output.hpp"
#include "runtime/monitoring/monitors/options.hpp"
#include "runtime/platform/system/system_program.hpp"
#include "runtime/tasks/user_task/command_options.hpp"

namespace overwatch::monitors {

namespace {

/// Values that a command of the configuration prints.
class command_probe : public probe {
public:
  command_probe(const monitor_definition& x, named_command command)
    : name_{text_option(x, "command")}, resource_id_{x.target.empty() ? name_ : x.target},
      is_nagios_plugin_{text_option(x, "format") == "nagios"}, command_{std::move(command)} {}

  std::vector<probe_finding> look(milliseconds limit) override {
    auto options = options_of(command_);
    options.environment["OVERWATCH_MONITOR_TARGET"] = resource_id_;
    auto answer = run_program(-1, options, limit);
    if (is_nagios_plugin_ && answer.problem.empty()) {
      auto found = read_nagios_output(answer);
      found.resource_id = resource_id_;
      return {std::move(found)};
    }
    std::vector<probe_finding> result;
    probe_finding failed;
    failed.resource_id = resource_id_;
    failed.unreachable = !answer.problem.empty();
    if (failed.unreachable)
      failed.problem = answer.problem;
    else if (auto fault = read_command_values(answer.output, resource_id_, result); answer.exit_status != 0)
      failed.problem = "command " + name_ + " failed with exit status " + std::to_string(answer.exit_status) + ": " +
                       answer.complaint();
    else if (!fault.empty())
      failed.problem = "command " + name_ + ": " + answer.secrets.hide(fault);
    for (auto& x : result) { // names and values stay as they are, because thresholds depend on them
      x.problem = answer.secrets.hide(x.problem);
      for (auto& value : x.values)
        value.note = answer.secrets.hide(value.note);
    }
    if (failed.problem.empty())
      return result;
    for (auto& x : result)
      if (x.resource_id == resource_id_) { // it failed, and has values all the same
        x.problem = x.problem.empty() ? failed.problem : x.problem;
        return result;
      }
    result.push_back(std::move(failed));
    return result;
  }

private:
  const std::string name_;
  const std::string resource_id_;
  const bool is_nagios_plugin_;
  const named_command command_;
};

/// Its values are pushed.
class pushed_probe : public probe {
public:
  std::vector<probe_finding> look(milliseconds) override { return {}; }
};

std::string names_of(const std::map<std::string, named_command>& commands) {
  const auto result = strings::join_keys(commands, ", ");
  return result.empty() ? "none is configured" : "configured: " + result;
}

} // namespace

std::unique_ptr<probe> make_pushed_probe() { return std::make_unique<pushed_probe>(); }

made_probe make_custom_probe(const monitor_definition& x, const std::map<std::string, named_command>& commands) {
  auto name = text_option(x, "command");
  if (name.empty() && text_option(x, "format") == "nagios")
    return wrong_option(x, "command", "the named command that runs the Nagios plugin (" + names_of(commands) + ")");
  if (name.empty())
    return make_pushed_probe();
  auto command = commands.find(name);
  if (command == commands.end())
    return wrong_option(x, "command",
                        "a named command in this node's configuration (" + names_of(commands) +
                          "): commands { NAME { argv = [\"/path/to/program\"] } }");
  return std::unique_ptr<probe>{std::make_unique<command_probe>(x, command->second)};
}

} // namespace overwatch::monitors
