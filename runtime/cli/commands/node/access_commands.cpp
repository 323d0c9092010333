#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/duration_text.hpp"
#include "config/text/json.hpp"
#include "messages/access.hpp"
#include "runtime/cli/client/access_key.hpp"
#include "runtime/cli/client/account.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>
#include <memory>
#include <ostream>

/// `overwatch access ...`
namespace overwatch::cli {

namespace {

namespace json = boost::json;

// What a key is limited to: `build, test in ci`.
std::string scope_of_key(const json::value& key) {
  auto result = joined_field(key, "task_types");
  if (const auto subsystem = text_of(key, "subsystem"); !subsystem.empty())
    result = (result.empty() ? "any" : result) + " in " + subsystem;
  return result;
}

void print_mode(const console& console, const json::value& access) {
  const bool open = text_of(access, "mode") == "open";
  console.out << paint(console, open ? colour::yellow : colour::green, open ? "open" : "closed")
              << (open ? ": authentication is disabled, so every client has full access; create an access key or run "
                         "`overwatch access close`\n"
                       : ": remote clients need an access key\n");
}

exit_code list_access(const command_context& context) {
  const auto reply = context.client().request("GET", "/access");
  return answer(context, reply, [&](const json::value& access) {
    print_mode(context.console, access);
    table keys{{{"KEY"},
                {"ROLE", false, true},
                {"TASKS", false, false, 2},
                {"EXPIRES"},
                {"MADE", false, false, 1},
                {"BY", false, false, 1}}};
    for (const auto& key : list_of(access, "keys")) {
      const bool expired = is_true(key, "expired");
      const auto end = short_time(text_of(key, "expires_at"));
      keys.add({text_of(key, "name"),
                text_of(key, "role"),
                scope_of_key(key),
                {end.empty() ? "never" : end, expired ? colour::red : colour::plain},
                short_time(text_of(key, "created_at")),
                text_of(key, "by")});
    }
    if (keys.empty())
      context.console.out << "no access keys\n";
    else
      keys.print(context.console);
  });
}

constexpr uint32_t most_requests_per_minute = 1'000'000; // the node's own limit

struct key_options {
  std::string name, role, expires, subsystem, fairness_key, by;
  std::vector<std::string> task_types;
  std::optional<uint32_t> rate;
  bool keep = false;
};

json::object body_of(const key_options& options) {
  auto body = body_of(account{{}, options.by});
  body["name"] = options.name;
  body["role"] = options.role;
  if (!options.task_types.empty())
    body["task_types"] = to_array(options.task_types);
  if (!options.subsystem.empty())
    body["subsystem"] = options.subsystem;
  if (!options.fairness_key.empty())
    body["fairness_key"] = options.fairness_key;
  if (options.rate)
    body["requests_per_minute"] = *options.rate;
  if (!options.expires.empty()) // `90d` is meant as `+90d`
    body["expires_at"] = time_text((parse_duration(options.expires) ? "+" : "") + options.expires, "--expires");
  return body;
}

// The secret alone goes to standard output, so that it can go on into a file or a vault.
exit_code create_key(const command_context& context, const key_options& options) {
  if (options.keep)
    check_no_own_key();
  const auto reply = context.client().request("POST", "/access/keys", json_of(body_of(options)));
  auto& console = context.console;
  if (options.keep) {
    keep_own_key(text_of(content_of(reply), "secret"));
    console.err << "the access key is saved in " << printable(own_key_file())
                << ": this user's commands send it automatically\n";
    return exit_code::good;
  }
  return answer(context, reply, [&](const json::value& key) {
    console.out << printable(text_of(key, "secret")) << std::endl;
    console.err << "the access key is shown only once. Programs send it as `Authorization: Bearer KEY`; `overwatch` "
                   "reads it from --key-file or OVERWATCH_KEY\n";
  });
}

void add_create_key_command(CLI::App* access, command_context& context) {
  auto options = std::make_shared<key_options>();
  auto* create =
    access->add_subcommand("create", "Create an access key and print it once; the first key enables authentication");
  create->add_option("NAME", options->name, "Name of the user or program, as shown in histories")->required();
  create
    ->add_option(
      "--role", options->role,
      "viewer: read only; worker: claim and finish tasks; operator: manage tasks, gates and similar; admin: everything")
    ->required()
    ->check(CLI::IsMember(texts_of(access_role_names)));
  create->add_option("--expires", options->expires, "Expire after this duration or at this time [never]")
    ->type_name("DURATION|TIME");
  add_list_option(create, "--task-type", options->task_types, "Restrict the key to this task type; repeatable", "TYPE");
  create->add_option("--subsystem", options->subsystem, "Restrict the key to tasks of this subsystem")
    ->type_name("NAME");
  create->add_option("--fairness-key", options->fairness_key, "Fairness key for the tasks submitted with this key")
    ->type_name("TEXT");
  create->add_option("--rate", options->rate, "Maximum requests per minute [http.rate-limit of the node]")
    ->type_name("N")
    ->check(CLI::Range(1U, most_requests_per_minute));
  create->add_flag("--keep", options->keep, "Save it as your default key instead of printing it");
  create->add_option("--by", options->by, "Name to record in the history [your login name]")->type_name("WHO");
  create->footer("Examples:\n"
                 "  overwatch access create ann --role admin --keep\n"
                 "  overwatch access create ci --role operator --task-type build --expires 90d > ci.key");
  runs(create, context, [&context, options] { return create_key(context, *options); });
}

exit_code revoke_key(const command_context& context, const std::string& name, const std::string& by) {
  const auto path = "/access/keys/" + percent_encode(name) + query_of(account{{}, by});
  return answer(context, context.client().request("DELETE", path),
                [&](const json::value&) { context.console.out << printable(name) << "  revoked on all nodes\n"; });
}

void add_revoke_command(CLI::App* access, command_context& context) {
  auto name = std::make_shared<std::string>();
  auto by = std::make_shared<std::string>();
  auto* revoke = access->add_subcommand("revoke", "Revoke an access key");
  revoke->add_option("NAME", *name, "Key name")->required();
  revoke->add_option("--by", *by, "Name to record in the history [your login name]")->type_name("WHO");
  revoke->footer("Example:\n  overwatch access revoke ci");
  runs(revoke, context, [&context, name, by] { return revoke_key(context, *name, *by); });
}

exit_code show_log(const command_context& context, uint32_t limit) {
  const auto reply = context.client().request("GET", "/access/log?limit=" + std::to_string(limit));
  return answer(context, reply, [&](const json::value& log) {
    table result{
      {{"TIME", false, true}, {"KEY"}, {"ROLE", false, true, 1}, {"FROM"}, {"STATUS", true, true}, {"REQUEST"}}};
    for (const auto& one : list_of(log, "entries")) {
      const auto status = text_of(one, "status");
      result.add({short_time(text_of(one, "time")),
                  text_of(one, "key"),
                  text_of(one, "role"),
                  text_of(one, "address"),
                  {status, status.empty() || status.front() < '4' ? colour::plain : colour::red},
                  text_of(one, "method") + ' ' + text_of(one, "path")});
    }
    if (result.empty())
      context.console.out << "the audit log is empty\n";
    else
      result.print(context.console);
  });
}

void add_log_command(CLI::App* access, command_context& context) {
  constexpr uint32_t most_entries = 10'000; // the node's own limit
  auto limit = std::make_shared<uint32_t>(100);
  auto* log =
    access->add_subcommand("log", "Show this node's audit log of changes and rejected requests, newest first");
  log->add_option("--limit", *limit, "Maximum number of entries")
    ->type_name("N")
    ->check(CLI::Range(uint32_t{1}, most_entries))
    ->capture_default_str();
  log->footer("Example:\n  overwatch access log --limit 20");
  runs(log, context, [&context, limit] { return show_log(context, *limit); });
}

// `access open` and `access close`.
void add_mode_command(CLI::App* access, command_context& context, const char* name, const char* meaning,
                      access_mode mode) {
  auto by = std::make_shared<std::string>();
  auto* command = access->add_subcommand(name, meaning);
  command->add_option("--by", *by, "Name to record in the history [your login name]")->type_name("WHO");
  command->footer(std::string{"Example:\n  overwatch access "} + name);
  runs(command, context, [&context, by, mode] {
    auto body = body_of(account{{}, *by});
    body["mode"] = name_of(mode);
    const auto reply = context.client().request("PUT", "/access", json_of(body));
    return answer(context, reply, [&](const json::value& access) { print_mode(context.console, access); });
  });
}

} // namespace

void add_access_commands(CLI::App& app, command_context& context) {
  const auto list = [&context] { return list_access(context); };
  auto* access = add_group(app, context, "access", "Manage access keys and authentication (default: list)", list);
  access->footer("Examples:\n"
                 "  overwatch access\n"
                 "  overwatch access create ci --role operator --expires 90d");
  add_create_key_command(access, context);
  auto* all = access->add_subcommand("list", "List access keys and show whether authentication is enabled");
  all->footer("Example:\n  overwatch access list");
  runs(all, context, list);
  add_revoke_command(access, context);
  add_log_command(access, context);
  add_mode_command(access, context, "open", "Disable authentication: allow every client that can reach a node",
                   access_mode::open);
  add_mode_command(access, context, "close", "Enable authentication: require an access key from remote clients",
                   access_mode::closed);
}

} // namespace overwatch::cli
