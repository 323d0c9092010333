#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/alert_view.hpp"
#include "runtime/cli/views/receiver_view.hpp"

#include <memory>
#include <ostream>

/// `overwatch notify ...`
namespace overwatch::cli {

namespace {

exit_code list_receivers(const command_context& context) {
  const auto reply = context.client().request("GET", "/receivers");
  return answer(context, reply, [&](const boost::json::value& content) {
    table result{{{"RECEIVER"}, {"KIND", false, true}, {"STATUS"}}};
    for (const auto& receiver : list_of(content, "receivers")) {
      const auto failure = receiver_failure_text(receiver);
      result.add(
        {text_of(receiver, "name"),
         text_of(receiver, "kind"),
         {failure.empty() ? text_of(receiver, "status") : failure, failure.empty() ? colour::plain : colour::red}});
    }
    if (result.empty())
      print_receivers(context.console, content);
    else
      result.print(context.console);
  });
}

exit_code test_receiver(const command_context& context, const std::string& name) {
  return print_receiver_test(context, name,
                             context.client().request("POST", "/receivers/" + percent_encode(name) + "/test"));
}

} // namespace

void add_notify_commands(CLI::App& app, command_context& context) {
  const auto list = [&context] { return list_receivers(context); };
  auto* notify = add_group(app, context, "notify", "List and test notification receivers (default: list)", list);
  notify->footer("Receivers are defined with `overwatch receivers`, or in the node's configuration file.\n"
                 "Examples:\n"
                 "  overwatch notify\n"
                 "  overwatch notify test ops");
  auto* all = notify->add_subcommand("list", "List the node's receivers, and whether they fail");
  all->footer("Example:\n  overwatch notify list");
  runs(all, context, list);

  auto name = std::make_shared<std::string>();
  auto* test = notify->add_subcommand("test", "Send a test notification and show the receiver's response");
  test->add_option("NAME", *name, "Receiver name")->required();
  test->footer("The test is delivered like any other notification. The exit code is 1 if it was not accepted.\n"
               "Example:\n"
               "  overwatch notify test ops");
  runs(test, context, [&context, name] { return test_receiver(context, *name); });
}

} // namespace overwatch::cli
