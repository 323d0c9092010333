#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/duration_text.hpp"
#include "config/text/json.hpp"
#include "messages/access.hpp"
#include "runtime/cli/client/access_key.hpp"
#include "runtime/cli/client/account.hpp"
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

// `90d` is meant as `+90d`.
std::string expiry_text(const std::string& text, const char* flag) {
  return time_text((parse_duration(text) ? "+" : "") + text, flag);
}

// The secret alone goes to standard output, so that it can go on into a file or a vault.
exit_code create_key(const command_context& context, const json::object& body, bool keep) {
  if (keep)
    check_no_own_key();
  const auto reply = context.client().request("POST", "/access/keys", json_of(body));
  auto& console = context.console;
  if (keep) {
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
  auto keep = std::make_shared<bool>();
  auto* create =
    access->add_subcommand("create", "Create an access key and print it once; the first key enables authentication");
  body_flags key{create, context};
  key.text("NAME", "name", "Name of the user or program, as shown in histories")->required();
  key
    .choice(
      "--role", "role",
      "viewer: read only; worker: claim and finish tasks; operator: manage tasks, gates and similar; admin: everything",
      access_role_names)
    ->required();
  key.value("--expires", "expires_at", "Expire after this duration or at this time [never]", "DURATION|TIME",
            expiry_text);
  key.list("--task-type", "task_types", "Restrict the key to this task type; repeatable", "TYPE");
  key.text("--subsystem", "subsystem", "Restrict the key to tasks of this subsystem", "NAME");
  key.text("--fairness-key", "fairness_key", "Fairness key for the tasks submitted with this key");
  key.number<uint32_t>("--rate", "requests_per_minute", "Maximum requests per minute [http.rate-limit of the node]")
    ->type_name("N")
    ->check(CLI::Range(1U, most_requests_per_minute));
  create->add_flag("--keep", *keep, "Save it as your default key instead of printing it");
  add_author_flag(key);
  create->footer("Examples:\n"
                 "  overwatch access create ann --role admin --keep\n"
                 "  overwatch access create ci --role operator --task-type build --expires 90d > ci.key");
  runs(create, context, [=, &context] { return create_key(context, key.read(), *keep); });
}

exit_code revoke_key(const command_context& context, const std::string& name, const json::object& query) {
  const auto path = "/access/keys/" + percent_encode(name) + '?' + query_text(query);
  return answer(context, context.client().request("DELETE", path),
                [&](const json::value&) { context.console.out << printable(name) << "  revoked on all nodes\n"; });
}

void add_revoke_command(CLI::App* access, command_context& context) {
  auto* revoke = access->add_subcommand("revoke", "Revoke an access key");
  const auto name = required_argument(revoke, "NAME", "Key name");
  body_flags query{revoke, context};
  add_author_flag(query);
  revoke->footer("Example:\n  overwatch access revoke ci");
  runs(revoke, context, [=, &context] { return revoke_key(context, *name, query.read()); });
}

exit_code show_log(const command_context& context, const json::object& query) {
  const auto reply = context.client().request("GET", "/access/log?" + query_text(query));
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
  auto* log =
    access->add_subcommand("log", "Show this node's audit log of changes and rejected requests, newest first");
  body_flags query{log, context};
  query.count("--limit", "limit", "Maximum number of entries", 100, most_entries)->type_name("N");
  log->footer("Example:\n  overwatch access log --limit 20");
  runs(log, context, [=, &context] { return show_log(context, query.read()); });
}

// `access open` and `access close`.
void add_mode_command(CLI::App* access, command_context& context, const char* name, const char* meaning,
                      access_mode mode) {
  auto* command = access->add_subcommand(name, meaning);
  body_flags change{command, context};
  add_author_flag(change);
  command->footer(std::string{"Example:\n  overwatch access "} + name);
  runs(command, context, [=, &context] {
    const auto reply = context.client().request("PUT", "/access", json_of(change.read({{"mode", name_of(mode)}})));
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
