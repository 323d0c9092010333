#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/settings/managed_receiver.hpp"
#include "config/text/encoding.hpp"
#include "config/text/json.hpp"
#include "messages/receiver.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/receiver_view.hpp"
#include "runtime/cli/commands/node/resume_restored.hpp"

#include <boost/json.hpp>

#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <memory>

/// `overwatch receivers ...`
namespace overwatch::cli {

namespace {

struct receiver_arguments {
  std::string name;
  std::string kind;
  std::vector<std::string> options; ///< each NAME=VALUE
  std::vector<std::string> secrets; ///< names of options
  std::vector<std::string> unset;
  bool restored = false;
};

std::string receiver_path(const std::string& name) { return "/receivers/" + percent_encode(name); }

/// Null: there is no such option, which the node reports.
const receiver_field* find_receiver_field(const std::string& name) {
  const auto& all = managed_receiver_fields();
  const auto found = std::ranges::find_if(all, [&](const auto& x) { return x.name == name.substr(0, name.find('.')); });
  return found == all.end() ? nullptr : &*found;
}

/// One line of standard input. A terminal gets a prompt, and does not show what is typed.
std::string read_receiver_secret(const console& console, const std::string& name) {
  termios before{};
  const auto is_terminal = &console.in == &std::cin && ::tcgetattr(STDIN_FILENO, &before) == 0;
  if (is_terminal) {
    auto hidden = before;
    hidden.c_lflag = (hidden.c_lflag & ~tcflag_t{ECHO}) | ECHONL;
    ::tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
    console.err << printable(name) << " of the receiver (not shown): " << std::flush;
  }
  std::string line;
  std::getline(console.in, line);
  if (is_terminal)
    ::tcsetattr(STDIN_FILENO, TCSANOW, &before);
  if (const auto error = text_error(line); !error.empty())
    throw usage_failure("the receiver's " + printable(name) + " " + error);
  line = std::string{without_mark(line)};
  if (!line.empty() && line.back() == '\r')
    line.pop_back();
  if (line.empty())
    throw usage_failure("the receiver's " + printable(name) + " is missing: give it as a line of standard input");
  return line;
}

void add_receiver_option(const console& console, const std::string& text, boost::json::object& out) {
  const auto equals = text.find('=');
  if (equals == std::string::npos || equals == 0)
    throw usage_failure("--option must have the form NAME=VALUE, such as from=critical");
  const auto name = text.substr(0, equals);
  auto value = text.substr(equals + 1);
  const auto* field = find_receiver_field(name);
  if (out.contains(name))
    throw usage_failure("--option " + printable(name) + " is given twice: separate the entries of a list with commas");
  if (field != nullptr && field->type == "lines")
    value = text_argument(value, "--option", max_receiver_option_bytes, console.in);
  else if (field != nullptr && field->secret && shown_receiver_options({{name, value}}).at(name) != value)
    console.err << "warning: other users of this machine can read the command line; use --secret " << printable(name)
                << '\n';
  out[name] = value;
}

// It is asked before any secret is read, because --url is easily taken for the receiver's URL.
void expect_receiver_api(const rest_client& client) {
  constexpr long unauthorized = 401;
  const auto reply = client.send("GET", "/receiver-options");
  const auto content = parse_json(reply.body);
  if (reply.good() && content && !list_of(*content, "kinds").empty())
    return;
  if (reply.status == unauthorized)
    throw failure_of(reply);
  throw command_failure{exit_code::refused,
                        "the server at --url has no managed receivers: --url is the address of a node with release 0.5 "
                        "or later, and the receiver's own URL is read with --secret url"};
}

exit_code store_receiver(const command_context& context, receiver_arguments x, bool is_new) {
  constexpr long precondition_failed = 412;
  boost::json::object options;
  for (const auto& text : x.options)
    add_receiver_option(context.console, text, options);
  for (const auto& name : x.unset)
    options[name] = nullptr;
  const std::string required = x.kind == "telegram" ? "token" : "url";
  if (is_new && receiver_uses(required, x.kind) && !options.contains(required) &&
      std::ranges::find(x.secrets, required) == x.secrets.end())
    x.secrets.insert(x.secrets.begin(), required);
  if (x.kind.empty() && options.empty() && x.secrets.empty())
    throw usage_failure("nothing to change: give --option, --secret, --unset or --kind");
  const auto client = context.client();
  expect_receiver_api(client);
  for (const auto& name : x.secrets)
    options[name] = read_receiver_secret(context.console, name);
  boost::json::object body{{"options", std::move(options)}};
  if (!x.kind.empty())
    body["kind"] = x.kind;
  const auto reply = client.send(is_new ? "PUT" : "PATCH", receiver_path(x.name), json_of(body), {},
                                 rest_client::json_type, is_new ? "If-None-Match: *" : nullptr);
  if (reply.status == precondition_failed)
    throw command_failure{exit_code::refused, "receiver " + printable(x.name) +
                                                " already exists: change it with `overwatch receivers set`"};
  if (!reply.good())
    throw failure_of(reply);
  return answer(context, reply, [&](const boost::json::value& content) {
    print_receiver(context.console, content);
    context.console.out << "\n`overwatch receivers test " << printable(x.name) << "` sends a test notification\n";
  });
}

rest_reply pause_receiver(const command_context& context, const std::string& name, bool paused) {
  auto reply = context.client().request("PATCH", receiver_path(name), json_of(boost::json::object{{"paused", paused}}));
  if (!context.options.json)
    context.console.out << (paused ? "paused" : "resumed") << " receiver " << printable(name) << '\n';
  return reply;
}

exit_code resume_receivers(const command_context& context, const receiver_arguments& x) {
  if (x.name.empty() != x.restored)
    throw usage_failure("give either NAME or --restored");
  return x.restored ? resume_restored(context)
                    : answer(context, pause_receiver(context, x.name, false), [](const auto&) {});
}

std::string receiver_option_help() {
  std::string result = "Options, as in the configuration file:\n";
  std::string line;
  for (const auto& x : managed_receiver_fields()) {
    constexpr size_t help_width = 80;
    line += "  " + x.name + (x.type == "map" ? ".NAME" : "") + (x.secret ? " (secret)" : "");
    if (line.size() > help_width || &x == &managed_receiver_fields().back())
      result += std::exchange(line, {}) + '\n';
  }
  return result + "`overwatch receivers options` describes them. A secret may be secret:NAME, a file in "
                  "notify.secrets-dir.\n";
}

exit_code show_receiver_options(const command_context& context, const std::string& kind) {
  return answer(context, context.client().request("GET", "/receiver-options"), [&](const boost::json::value& content) {
    fact_list facts;
    for (const auto& x : list_of(content, "options"))
      if (const auto& kinds = list_of(x, "kinds");
          kind.empty() || std::ranges::any_of(kinds, [&](const auto& y) { return text_of(y) == kind; }))
        facts.add(text_of(x, "name"), text_of(x, "description") +
                                        (text_of(x, "default").empty() ? "" : " [" + text_of(x, "default") + ']'));
    facts.print(context.console);
  });
}

} // namespace

void add_receiver_commands(CLI::App& app, command_context& context) {
  const auto list = [&context] {
    return answer(context, context.client().request("GET", "/receivers"),
                  [&context](const boost::json::value& content) { print_receivers(context.console, content); });
  };
  auto* group = add_group(app, context, "receivers", "Manage the receivers of notifications (default: list)", list);
  group->footer("The cluster stores these receivers. Those in a configuration file are listed, and are read-only.\n"
                "Examples:\n"
                "  overwatch receivers add phone --kind ntfy --option from=critical\n"
                "  overwatch receivers test phone");
  auto x = std::make_shared<receiver_arguments>();
  const auto kinds = CLI::IsMember(texts_of(receiver_kind_names()));
  auto add_command = [&](const char* name, const char* meaning, const std::string& example) {
    return group->add_subcommand(name, meaning)->footer("Example:\n  overwatch receivers " + (name + example));
  };
  auto add_named = [&](const char* name, const char* meaning) {
    auto* command = add_command(name, meaning, " phone");
    command->add_option("NAME", x->name, "Receiver name")->required();
    return command;
  };
  auto add_definition = [&](CLI::App* command, const std::string& examples) {
    add_list_option(command, "--option", x->options, "Option; ca and body may be @FILE; repeatable", "NAME=VALUE");
    add_list_option(command, "--secret", x->secrets,
                    "Read this option from a prompt or a line of standard input; repeatable", "NAME");
    command->footer(receiver_option_help() + examples);
    return command->add_option("--kind", x->kind, "Delivery method")->check(kinds);
  };

  runs(add_command("list", "List the receivers, and whether they fail", ""), context, list);
  runs(add_named("show", "Show a receiver, without its secrets"), context, [&context, x] {
    return answer(context, context.client().request("GET", receiver_path(x->name)),
                  [&context](const boost::json::value& content) { print_receiver(context.console, content); });
  });

  auto* add = add_named("add", "Add a receiver");
  add_definition(add, "The url, or the token of a Telegram bot, is read first even without --secret.\n"
                      "Examples:\n"
                      "  overwatch receivers add phone --kind ntfy --option from=critical\n"
                      "  overwatch receivers add chat --kind slack < slack.url\n"
                      "  overwatch receivers add mail --kind email --option to=ops@example.org --option user=ops "
                      "--secret password")
    ->required();
  runs(add, context, [&context, x] { return store_receiver(context, *x, true); });

  auto* set = add_named("set", "Change options of a receiver");
  add_definition(set, "Examples:\n"
                      "  overwatch receivers set phone --option tags=db,web --unset from\n"
                      "  overwatch receivers set phone --secret token");
  add_list_option(set, "--unset", x->unset, "Return this option to its default; repeatable", "NAME");
  runs(set, context, [&context, x] { return store_receiver(context, *x, false); });

  runs(add_named("remove", "Remove a receiver and cancel its notifications"), context, [&context, x] {
    return answer(context, context.client().request("DELETE", receiver_path(x->name)),
                  [&](const auto&) { context.console.out << "removed receiver " << printable(x->name) << '\n'; });
  });
  runs(add_named("test", "Send a test notification from every server; exit code 1 if one fails"), context,
       [&context, x] {
         return print_receiver_test(
           context, x->name, context.client().request("POST", receiver_path(x->name) + "/test?all_servers=true"));
       });
  runs(add_named("pause", "Send a receiver no notifications until it is resumed"), context,
       [&context, x] { return answer(context, pause_receiver(context, x->name, true), [](const auto&) {}); });

  auto* resume = add_command("resume", "Resume a paused receiver", " --restored");
  resume->add_option("NAME", x->name, "Receiver name");
  resume->add_flag("--restored", x->restored, "The same as `overwatch resume --restored`");
  runs(resume, context, [&context, x] { return resume_receivers(context, *x); });

  auto* options = add_command("options", "Describe the options of receivers", " --kind email");
  options->add_option("--kind", x->kind, "Only those of this kind")->check(kinds);
  runs(options, context, [&context, x] { return show_receiver_options(context, x->kind); });
}

} // namespace overwatch::cli
