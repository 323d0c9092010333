#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/json.hpp"
#include "messages/edge.hpp"
#include "runtime/cli/client/account.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/edge_view.hpp"

#include <boost/json.hpp>
#include <memory>
#include <ostream>

/// `overwatch cluster join-token|join-tokens|edge`
namespace overwatch::cli {

namespace {

exit_code print_join_token(const command_context& context, const boost::json::value& body) {
  const auto uses = count_of(body, "uses");
  const auto fleet = is_true(body, "fleet");
  if (uses > 1 && !text_of(body, "node").empty())
    throw usage_failure("--uses: a token with --name admits one node");
  const auto reply = context.client().request("POST", "/edges/tokens", json_of(body));
  return answer(context, reply, [&](const boost::json::value& token) {
    context.console.out << printable(text_of(token, "token")) << '\n' << std::flush;
    context.console.err << "This token is a secret. It admits " << (fleet ? "any number of" : format_count(uses))
                        << (uses == 1 && !fleet ? " node" : " nodes") << " until "
                        << printable(short_time(text_of(token, "expires_at")))
                        << ".\nSave it in a file on the machine, and run there: overwatch start --join-file FILE\n";
  });
}

exit_code list_or_revoke_join_tokens(const command_context& context, const std::string& revoked) {
  const auto reply = revoked.empty()
                       ? context.client().request("GET", "/join-tokens")
                       : context.client().request("DELETE", "/join-tokens/" + percent_encode(revoked) + author_query());
  return answer(context, reply, [&](const boost::json::value& content) {
    if (revoked.empty())
      print_join_tokens(context.console, list_of(content, "tokens"));
    else
      context.console.out << "revoked join token " << printable(revoked) << "; its nodes stay in the cluster\n";
  });
}

exit_code show_or_change_edge(const command_context& context, const std::string& node,
                              const boost::json::object& change) {
  const auto path = "/edges/" + percent_encode(node);
  const auto reply = change.empty() ? context.client().request("GET", path)
                                    : context.client().request("PATCH", path, json_of(signed_body(change)));
  return answer(context, reply, [&](const boost::json::value& edge) { print_edge(context.console, edge); });
}

void add_join_token_command(CLI::App* group, command_context& context) {
  auto* command = group->add_subcommand("join-token", "Print a token with which machines join as edge nodes");
  body_flags token{command, context};
  token.labels("labels", "Label of the nodes that join; repeatable");
  token.duration("--offline", "offline", "How long they may be offline before they are overdue [10m]");
  token.sets("--any-work", "any_work", "They also take tasks that are not placed on them by name or label");
  token.text("--name", "node", "Name of the node that joins [its node.name or host name]", "NODE");
  token.count("--uses", "uses", "Number of nodes that can join", 1, max_edge_nodes);
  token
    .sets("--fleet", "fleet",
          "A lasting token for a device image: any number of nodes can join, and a re-imaged device takes its "
          "name again while the old one is offline")
    ->excludes("--uses");
  token.duration("--expires", "expires_in", "How long the token is valid [1h; with --fleet 3650d]");
  token.list("--address", "addresses", "Address that the nodes connect to; repeatable [the servers' edge.advertise]",
             "HOST:PORT");
  command->footer("At least one server must run with --edge ADDRESS:PORT. Only the token goes to standard output.\n"
                  "Examples:\n"
                  "  overwatch cluster join-token --label role=web --uses 20 > web.token\n"
                  "  overwatch cluster join-token --fleet --label role=shop > image.token\n"
                  "  overwatch cluster join-token --name van --label vehicle.van=yes --offline 72h");
  runs(command, context, [=, &context] { return print_join_token(context, signed_body(token.read())); });
}

void add_join_tokens_command(CLI::App* group, command_context& context) {
  auto revoked = std::make_shared<std::string>();
  auto* command = group->add_subcommand("join-tokens", "List the valid join tokens, or revoke one");
  command->add_option("--revoke", *revoked, "Revoke this token; nodes that joined with it stay")->type_name("ID");
  command->footer("Examples:\n"
                  "  overwatch cluster join-tokens\n"
                  "  overwatch cluster join-tokens --revoke 9f2c41d07be3");
  runs(command, context, [&context, revoked] { return list_or_revoke_join_tokens(context, *revoked); });
}

void add_one_edge_command(CLI::App* group, command_context& context) {
  auto* command = group->add_subcommand("edge", "Show or change an edge node");
  const auto node = required_argument(command, "NODE", "Node name", "NODE");
  body_flags change{command, context};
  auto* labels = change.labels("labels", "Replace all its labels; repeatable");
  change.sets("--no-labels", "labels", "Remove all its labels", boost::json::object{})->excludes(labels);
  change.duration("--offline", "offline", "How long it may be offline before it is overdue");
  auto* any = change.sets("--any-work", "any_work", "Also take tasks that are not placed on it");
  change.sets("--no-any-work", "any_work", "Take only tasks placed on it by name or label", false)->excludes(any);
  command->footer("Examples:\n"
                  "  overwatch cluster edge van\n"
                  "  overwatch cluster edge van --label role=van --label depot=north --offline 72h");
  runs(command, context, [=, &context] { return show_or_change_edge(context, *node, change.read()); });
}

} // namespace

void add_edge_commands(CLI::App* group, command_context& context) {
  add_join_token_command(group, context);
  add_join_tokens_command(group, context);
  add_one_edge_command(group, context);
}

} // namespace overwatch::cli
