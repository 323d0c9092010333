#include "runtime/cli/commands/vehicles/commands.hpp"

#include "config/text/json.hpp"
#include "runtime/cli/client/account.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/views/task_view.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/report_view.hpp"
#include "runtime/cli/commands/vehicles/vehicle_choice.hpp"

#include <boost/json.hpp>
#include <istream>
#include <memory>
#include <ostream>

namespace overwatch::cli {

namespace {

constexpr const char* clearing_gate = "clear-codes";

struct clear_options {
  std::string name;
  bool approved = false;
  boost::json::object account; ///< `by` and `reason`
};

// Clearing is a task behind an approval gate, after one that stores a report.
class clearing {
public:
  clearing(const command_context& context, const clear_options& options)
    : context_{context}, options_{options}, client_{context.client()} {}

  exit_code run() {
    const auto name = find_vehicle(context_, options_.name).name;
    const auto reply =
      client_.request("POST", "/vehicles/" + percent_encode(name) + "/clear", json_of(options_.account));
    const auto task = content_of(reply);
    id_ = text_of(task, "id");
    if (!show_report(task))
      return exit_code::failed;
    if (!options_.approved && !is_wanted())
      return leave(reply);
    auto approval = options_.account;
    approval["gate"] = clearing_gate;
    approval.emplace("reason", "requested on the command line");
    client_.request("POST", path_of(id_) + "/approve", json_of(approval));
    return finish();
  }

private:
  static std::string path_of(const std::string& id) { return "/tasks/" + percent_encode(id); }

  void print(const boost::json::value& task) const {
    const auto* result = find_field(task, "result");
    if (result == nullptr || !print_vehicle(context_.console, *result))
      print_task(context_.console, task);
  }

  // The report that is stored before; false: there is none, so nothing can be cleared.
  bool show_report(const boost::json::value& task) const {
    for (const auto& parent : list_of(task, "depends_on")) {
      const auto id = text_of(parent);
      const auto reply = context_.options.json ? wait_for_task(client_, id, std::nullopt)
                                               : follow_task(context_, client_, id, std::nullopt, true);
      const auto report = content_of(reply);
      if (!context_.options.json)
        print(report);
      if (outcome_of(report) != exit_code::good) {
        context_.console.err << "nothing was cleared, because the vehicle could not be read\n";
        return false;
      }
    }
    return true;
  }

  // Only somebody who sees the report can be asked.
  bool is_wanted() {
    if (!context_.console.terminal || context_.options.json)
      return false;
    context_.console.out
      << "\nClearing also erases freeze frames and resets the readiness monitors, which must run again before an "
         "emissions test.\nThe engine must be off and the ignition on. Clear the trouble codes? "
         "[y/N] "
      << std::flush;
    std::string answer;
    std::getline(context_.console.in, answer);
    return answer == "y" || answer == "Y" || answer == "yes";
  }

  // Somebody else may approve it; who said no has ended it.
  exit_code leave(const rest_reply& reply) const {
    if (context_.options.json) {
      context_.print_raw(reply.body);
    } else if (context_.console.terminal) {
      client_.request("POST", path_of(id_) + "/cancel", R"({"reason": "declined after reviewing the report"})");
      context_.console.out << "nothing was cleared\n";
    } else {
      context_.console.out << "\ntask " << printable(id_)
                           << "  is waiting for approval. After reviewing this report, run:\n  "
                           << "overwatch approve " << printable(id_) << " --gate " << clearing_gate
                           << " --reason TEXT\n";
    }
    return exit_code::good;
  }

  exit_code finish() const {
    const auto reply = context_.options.json ? wait_for_task(client_, id_, std::nullopt)
                                             : follow_task(context_, client_, id_, std::nullopt, true);
    const auto task = content_of(reply);
    if (context_.options.json) {
      const auto* result = find_field(task, "result");
      context_.print_raw(result == nullptr || result->is_null() ? reply.body : json_of(*result));
    } else {
      print(task);
    }
    return outcome_of(task);
  }

  const command_context& context_;
  const clear_options& options_;
  rest_client client_;
  std::string id_;
};

} // namespace

void add_clear_command(CLI::App* group, command_context& context) {
  auto options = std::make_shared<clear_options>();
  auto* command =
    group->add_subcommand("clear", "Clear a vehicle's trouble codes (DTCs) after a report and an approval");
  command->add_option("NAME", options->name, "Vehicle name in the node's configuration [the only vehicle]");
  command->add_flag(
    "--approve", options->approved,
    "Approve immediately; otherwise prompt on a terminal, or leave the approval to someone else in a script");
  body_flags account{command, context};
  add_account_flags(account, false);
  command->footer("Needs a node, which stores a report first. The engine must be off and the ignition on.\n"
                  "The clear request is never repeated.\n"
                  "Examples:\n"
                  "  overwatch vehicles clear van\n"
                  "  overwatch vehicles clear van --approve --reason \"replaced ignition coil 1\"");
  runs(command, context, [=, &context] {
    options->account = account.read();
    return clearing{context, *options}.run();
  });
}

} // namespace overwatch::cli
