#include "config/text/json.hpp"
#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"
#include "runtime/cli/commands/doctor/checks.hpp"
#include "runtime/cli/commands/doctor/separate_look.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/setting_options.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>
#include <algorithm>
#include <chrono>
#include <memory>
#include <ostream>
#include <unistd.h>

/// `overwatch doctor`
namespace overwatch::cli::doctor {

namespace {

namespace json = boost::json;

using steady = std::chrono::steady_clock;

constexpr std::chrono::seconds longest_look{10};
constexpr std::chrono::seconds longest_examination{30};

// Another user's node: only he and root see what he sees.
bool may_look_as_owner(const subject& x) { return ::geteuid() == 0 || ::geteuid() == x.owner.user; }

bool can_look(const check& x, const subject& node) {
  return x.needs == sight::answers || (node.here && (x.needs == sight::machine || may_look_as_owner(node)));
}

finding what_was_left_out(const subject& x) {
  if (!x.here)
    return {grade::note, "machine",
            "files, ports and limits can be checked only on the node's machine: also run `overwatch doctor` there"};
  return {grade::note, "machine",
          "the node runs as " + x.owner.name +
            ", and only that user can read its files: run `sudo overwatch doctor` to check them"};
}

std::vector<finding> run_check(const check& one, const subject& x) {
  report out{one.name};
  const auto is_for_other = one.needs == sight::owner && ::geteuid() == 0 && x.owner.user != 0;
  if (is_for_other && !become(x.owner))
    out.note("cannot run this check as " + x.owner.name);
  else
    one.look(x, out);
  return out.findings();
}

// What a look at the machine found that was made in a process of its own.
std::vector<finding> awaited(const check& one, separate_look& look, steady::time_point until) {
  const auto content = look.await(until);
  auto found = content ? findings_in(*content) : std::nullopt;
  return found ? std::move(*found)
               : std::vector<finding>{{grade::problem, one.name,
                                       "the check timed out: a disk or file server is not responding (see `dmesg`), or "
                                       "the machine is low on memory"}};
}

std::vector<finding> examine(const subject& x) {
  std::vector<std::pair<const check*, std::optional<separate_look>>> looks;
  for (const auto& one : checks) {
    if (!can_look(one, x))
      continue;
    auto& look = looks.emplace_back(&one, std::nullopt).second;
    if (x.here)
      look.emplace([&one, &x] { return to_json(run_check(one, x)); });
  }
  const auto end = steady::now() + longest_look;
  std::vector<finding> result;
  for (auto& [one, look] : looks) {
    const auto found = look ? awaited(*one, *look, end) : run_check(*one, x);
    result.insert(result.end(), found.begin(), found.end());
  }
  if (!x.here || !may_look_as_owner(x))
    result.push_back(what_was_left_out(x));
  return result;
}

size_t count_of_grade(const std::vector<finding>& findings, grade how) {
  return static_cast<size_t>(
    std::count_if(findings.begin(), findings.end(), [how](const auto& x) { return x.how == how; }));
}

exit_code code_of(const subject& x, const std::vector<finding>& findings, bool strict) {
  const auto is_wrong = [](const finding& found) {
    return found.how == grade::problem && found.check == "configuration";
  };
  if (std::any_of(findings.begin(), findings.end(), is_wrong))
    return exit_code::usage;
  if (!x.answers.good())
    return x.answers.code;
  const auto is_bad =
    count_of_grade(findings, grade::problem) > 0 || (strict && count_of_grade(findings, grade::warning) > 0);
  return is_bad ? exit_code::failed : exit_code::good;
}

void print(const console& console, const std::vector<finding>& findings) {
  fact_list lines;
  for (const auto& x : findings)
    lines.add(name_of(x.how), x.check + ": " + x.message,
              x.how == grade::problem   ? colour::red
              : x.how == grade::warning ? colour::yellow
              : x.how == grade::note    ? colour::dim
                                        : colour::plain);
  lines.print(console);
  const auto problems = count_of_grade(findings, grade::problem);
  const auto warnings = count_of_grade(findings, grade::warning);
  console.out << '\n'
              << (problems + warnings == 0 ? "no problems found"
                                           : counted(problems, "problem") + ", " + counted(warnings, "warning"))
              << '\n';
}

// Also to learn which node is meant may take for ever: its settings name directories.
json::value find_and_examine(const command_context& context, const setting_options& given, bool strict) {
  const auto x = find_subject(context, given);
  const auto findings = examine(x);
  return json::object{{"code", static_cast<int>(code_of(x, findings, strict))}, {"findings", to_json(findings)}};
}

exit_code run_doctor(const command_context& context, const setting_options& given, bool strict) {
  separate_look whole{[&] { return find_and_examine(context, given, strict); }};
  const auto result = whole.await(steady::now() + longest_examination);
  const auto findings = result ? findings_in(list_of(*result, "findings")) : std::nullopt;
  if (!findings)
    throw command_failure{exit_code::failed, "the diagnosis timed out: a disk or file server named in the settings is "
                                             "not responding (see `dmesg`), or the machine is low on memory"};
  const auto code = static_cast<exit_code>(count_of(*result, "code"));
  if (context.options.json)
    context.print_raw(json_of(json::object{{"ok", code == exit_code::good}, {"findings", to_json(*findings)}}));
  else
    print(context.console, *findings);
  return code;
}

} // namespace

} // namespace overwatch::cli::doctor

namespace overwatch::cli {

void add_doctor_command(CLI::App& app, command_context& context) {
  auto* command = app.add_subcommand("doctor", "Diagnose a node and its machine, and suggest fixes");
  auto given = add_setting_options(command, context);
  auto strict = std::make_shared<bool>(false);
  command->add_flag("--strict", *strict, "Treat warnings as problems (exit code 1)");
  command->footer(
    R"(Changes nothing and finishes within 30 s, whether or not a node is running.
By default it examines the local node, or else the installed service. Given the flags of `start`, it explains why
such a node would not start.
Exit codes: 0 no problems; 2 invalid configuration; 3 no node is reachable; 4 the node rejected the request;
5 the node failed or timed out; 1 any other problem.
Examples:
  overwatch doctor
  overwatch doctor --url http://10.0.0.2:8765
  overwatch doctor --json | jq -r '.findings[] | select(.grade == "problem") | .message')");
  runs(command, context, [&context, given, strict] { return doctor::run_doctor(context, *given, *strict); });
}

} // namespace overwatch::cli
