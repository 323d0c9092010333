#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/json.hpp"
#include "runtime/cli/client/account.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/commands/tasks/rollout_follower.hpp"
#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <memory>
#include <ostream>

/// `overwatch rollouts`
namespace overwatch::cli {

namespace {

struct rollout_command_options {
  std::string id;
  bool detach = false;
};

std::string rollout_counts_text(const boost::json::value& rollout) {
  std::string text;
  if (const auto* counts = find_field(rollout, "counts"); counts != nullptr && counts->is_object())
    for (const auto& x : counts->get_object())
      text += (text.empty() ? "" : ", ") + format_count(count_of(*counts, x.key())) + ' ' + std::string{x.key()};
  return text;
}

exit_code list_rollouts(const command_context& context) {
  return answer(context, context.client().request("GET", "/rollouts?limit=1000"), [&](const boost::json::value& page) {
    const auto& rollouts = list_of(page, "rollouts");
    const auto ids = shown_ids(context.console, texts_of(rollouts, "id"));
    table rows{{{"ID", false, true}, {"COMMAND"}, {"STATUS", false, true}, {"CREATED", false, true, 1}, {"NODES"}}};
    for (size_t i = 0; i < rollouts.size(); ++i) {
      const auto status = text_of(rollouts[i], "status");
      rows.add({ids[i],
                text_of(rollouts[i], "name"),
                {status, colour_of_status(status)},
                short_time(text_of(rollouts[i], "created_at")),
                rollout_counts_text(rollouts[i])});
    }
    if (rows.empty())
      context.console.out << "no rollouts; `overwatch run` creates one\n";
    else
      rows.print(context.console);
  });
}

rest_reply request_rollout(const rest_client& client, const std::string& id, const std::string& action = {}) {
  const auto path = "/rollouts/" + percent_encode(whole_id(client, id, "rollouts"));
  return action.empty() ? client.request("GET", path)
                        : client.request("POST", path + '/' + action, json_of(signed_body()));
}

exit_code show_rollout(const command_context& context, const rollout_command_options& x) {
  return answer(context, request_rollout(context.client(), x.id), [&](const boost::json::value& rollout) {
    const auto status = text_of(rollout, "status");
    fact_list facts;
    facts.add("rollout", text_of(rollout, "id"));
    facts.add("command", text_of(rollout, "name"));
    facts.add("status", status, colour_of_status(status));
    facts.add("labels", joined_field(rollout, "labels"));
    facts.add("parallel", text_of(rollout, "parallel"));
    facts.add("max failures", text_of(rollout, "max_failures"));
    facts.add("timeout", format_duration(number_of(rollout, "timeout").value_or(0)));
    facts.add("created", short_time(text_of(rollout, "created_at")));
    facts.add("created by", text_of(rollout, "created_by"));
    facts.add("finished", short_time(text_of(rollout, "finished_at")));
    facts.add("cancelled by", text_of(rollout, "cancelled_by"));
    facts.print(context.console);
    context.console.out << '\n';
    print_rollout_nodes(context, rollout);
  });
}

exit_code follow_stored_rollout(const command_context& context, const rollout_command_options& x) {
  const auto client = context.client();
  return follow_rollout(context, client, content_of(request_rollout(client, x.id)), on_interrupt::detach);
}

exit_code cancel_rollout(const command_context& context, const rollout_command_options& x) {
  return answer(context, request_rollout(context.client(), x.id, "cancel"), [&](const boost::json::value& rollout) {
    context.console.out << (text_of(rollout, "status") == "running" ? "cancelling" : "cancelled") << " rollout "
                        << printable(text_of(rollout, "id")) << '\n';
  });
}

exit_code resume_rollout(const command_context& context, const rollout_command_options& x) {
  const auto client = context.client();
  auto rollout = content_of(request_rollout(client, x.id, "resume"));
  return x.detach ? print_detached_rollout(context, rollout)
                  : follow_rollout(context, client, std::move(rollout), on_interrupt::cancel);
}

} // namespace

void add_rollout_commands(CLI::App& app, command_context& context) {
  const auto list = [&context] { return list_rollouts(context); };
  auto* group = add_group(app, context, "rollouts", "Manage the rollouts of `overwatch run` (default: list)", list);
  group->footer("Examples:\n  overwatch rollouts\n  overwatch rollouts follow 019ab3d2");
  auto* listing = group->add_subcommand("list", "List rollouts, newest first");
  listing->footer("Example:\n  overwatch rollouts list");
  runs(listing, context, list);
  const auto x = std::make_shared<rollout_command_options>();
  const auto add = [&](const std::string& name, const char* meaning, const std::string& note, auto action) {
    auto* command = group->add_subcommand(name, meaning);
    command->add_option("ID", x->id, "Rollout id, or its first digits")->required();
    command->footer(note + "Example:\n  overwatch rollouts " + name + " 019ab3d2");
    runs(command, context, [&context, x, action] { return action(context, *x); });
    return command;
  };
  add("show", "Show a rollout and the status of each node", "", show_rollout);
  add("follow", "Wait for a rollout and show its results",
      "The exit code is that of `overwatch run`. Ctrl-C leaves the rollout running.\n", follow_stored_rollout);
  add("cancel", "Skip the waiting nodes and cancel the unfinished tasks", "", cancel_rollout);
  add("resume", "Run a finished rollout again on the nodes that did not complete",
      "It follows the rollout as `overwatch run` does, so Ctrl-C cancels it.\n", resume_rollout)
    ->add_flag("--detach", x->detach, "Print the id and return at once");
}

} // namespace overwatch::cli
