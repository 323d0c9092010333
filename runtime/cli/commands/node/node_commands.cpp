#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/client/node_directory.hpp"
#include "runtime/cli/client/node_process.hpp"
#include "runtime/cli/client/setting_options.hpp"
#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/views/alert_view.hpp"
#include "runtime/cli/views/receiver_view.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/views/task_view.hpp"
#include "runtime/cli/render/text.hpp"
#include "config/text/json.hpp"
#include "messages/restore_pause.hpp"
#include "runtime/cli/commands/node/resume_restored.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <memory>
#include <ostream>

namespace overwatch::cli {

namespace {

// Without the list and object members: those have lines of their own.
void add_plain_fields(fact_list& facts, const boost::json::value& value) {
  if (const auto* object = value.if_object())
    for (const auto& member : *object)
      if (!member.value().is_object() && !member.value().is_array())
        facts.add(printable({member.key().data(), member.key().size()}), text_of(member.value()));
}

void add_scheduler_facts(fact_list& facts, const boost::json::value& scheduler) {
  facts.add("waiting", format_count(count_of(scheduler, "queue_size")));
  facts.add("running", format_count(count_of(scheduler, "running_tasks")));
  facts.add("completed", format_count(count_of(scheduler, "completed_tasks")));
  facts.add("failed", format_count(count_of(scheduler, "failed_tasks")));
  facts.add("average time", duration_field(scheduler, "average_execution_time"));
}

void add_node_facts(fact_list& facts, const boost::json::value& node) {
  facts.add("node", text_of(node, "name"));
  facts.add("version", text_of(node, "version"));
  facts.add("problem", text_of(node, "problem"), colour::red);
  facts.add("data directory", text_of(node, "data_dir"));
  const auto disk = text_of(node, "disk");
  const auto free = number_of(node, "disk_free_bytes");
  facts.add("disk", disk + (free ? ", " + format_bytes(*free) + " free" : ""),
            disk == "ok" ? colour::plain : colour::red);
}

void add_receiver_facts(fact_list& facts, const command_context& context) {
  const auto reply = context.client().send("GET", "/receivers");
  if (!reply.good())
    return;
  const auto content = content_of(reply);
  for (const auto& receiver : list_of(content, "receivers"))
    if (const auto failure = receiver_failure_text(receiver); !failure.empty())
      facts.add("receiver", text_of(receiver, "name") + " is " + failure, colour::red);
  const auto gaps = context.client().send("GET", "/routing/gaps");
  for (const auto& notice : receiver_notices(content, gaps.good() ? content_of(gaps) : boost::json::value{}))
    facts.add("notifications", notice, colour::yellow);
}

// One line. Without a leader nobody knows them, and the status must not wait for that.
// Returns whether the leader has responded.
bool add_alert_fact(fact_list& facts, const command_context& context) {
  constexpr milliseconds longest_wait{2'000};
  rest_reply reply;
  try {
    reply = context.client(longest_wait).send("GET", "/alerts?limit=1");
  } catch (const command_failure&) {
    reply.status = 0;
  }
  if (!reply.good()) {
    facts.add("alerts", "unknown: the leader is not responding", colour::yellow);
    return false;
  }
  const auto page = content_of(reply);
  facts.add("alerts", open_alerts_text(page), count_of(page, "open") > 0 ? colour::red : colour::green);
  add_receiver_facts(facts, context);
  return true;
}

void add_tenant_facts(fact_list& facts, const command_context& context) {
  constexpr size_t most_shown = 10;
  const auto reply = context.client().send("GET", "/paused-tenants");
  if (!reply.good()) // the status is useful without them
    return;
  const auto content = content_of(reply);
  const auto& tenants = list_of(content, "tenants");
  for (size_t i = 0; i < std::min(tenants.size(), most_shown); ++i)
    facts.add("paused tenant",
              text_of(tenants[i], "fairness_key") + ", since " + short_time(text_of(tenants[i], "since")),
              colour::yellow);
  if (tenants.size() > most_shown)
    facts.add("paused tenants", format_count(tenants.size() - most_shown) + " more: see `overwatch limits tenants`",
              colour::yellow);
}

exit_code show_readiness(const command_context& context) {
  return answer(context, context.first_node().request("GET", "/health/ready"),
                [&](const boost::json::value&) { context.console.out << "ready\n"; });
}

exit_code show_status(const command_context& context) {
  const auto client = context.client();
  const auto reply = client.request("GET", "/status");
  const auto address = client.url();
  const auto status = content_of(reply);
  const auto health = text_of(status, "health_status");
  const auto result = health == "unhealthy" ? exit_code::failed : exit_code::good;
  if (context.options.json) {
    context.print_raw(reply.body);
    return result;
  }
  const bool running = is_true(status, "running");
  fact_list facts;
  facts.add("health", health,
            health == "healthy"    ? colour::green
            : health == "degraded" ? colour::yellow
                                   : colour::red);
  const auto has_leader = add_alert_fact(facts, context);
  const auto pause = is_true(status, "paused_by_restore") ? "paused by a restore: " + std::string{restore_pause_fix}
                                                          : "paused: run `overwatch resume` to continue";
  facts.add("dispatch", running ? "running" : pause, running ? colour::green : colour::yellow);
  if (has_leader)
    add_tenant_facts(facts, context);
  facts.add("address", address);
  if (text_of(status, "access") == "open")
    facts.add("access", "open: authentication is disabled; create an access key or run `overwatch access close`",
              colour::yellow);
  facts.add("uptime", duration_field(status, "uptime"));
  if (const auto* node = find_field(status, "node"))
    add_node_facts(facts, *node);
  if (const auto* scheduler = find_field(status, "scheduler_stats"))
    add_scheduler_facts(facts, *scheduler);
  facts.add("last generation", short_time(text_of(status, "last_generation")));
  facts.add("generation every", duration_field(status, "generation_interval"));
  facts.print(context.console);
  return result;
}

// An edge node has no API, so only its process can be checked.
exit_code show_local_edge(const command_context& context, const std::string& data_dir) {
  const auto node = find_node(context, {data_dir, {}});
  const auto state = send_to_node(node.pid, 0);
  if (state == stop_result::not_running || state == stop_result::not_a_node)
    throw not_running(node);
  if (context.options.json) {
    context.print_raw(json_of(boost::json::object{{"edge", true}, {"pid", node.pid}, {"data_dir", data_dir}}));
    return exit_code::good;
  }
  fact_list facts;
  facts.add("edge node", "running as process " + std::to_string(node.pid), colour::green);
  facts.add("data directory", data_dir);
  facts.add("connection", "see the node log, or run `overwatch cluster status` against a server");
  facts.print(context.console);
  return exit_code::good;
}

// Without an option, the API comes first: a server may run on the machine of an edge node.
exit_code show_any_status(const command_context& context, const node_choice& local, bool ready) {
  auto data_dir = [&local] {
    setting_options given;
    given.config_file = local.config_file;
    return local.data_dir.empty() ? given.load().values.node.data_dir : local.data_dir;
  };
  if (!local.data_dir.empty() || !local.config_file.empty()) {
    if (!is_edge_directory(data_dir()))
      throw command_failure{exit_code::unreachable, printable(data_dir()) +
                                                      " is not the data directory of an edge node; "
                                                      "select a server with --url"};
    return show_local_edge(context, data_dir());
  }
  try {
    return ready ? show_readiness(context) : show_status(context);
  } catch (const command_failure& failure) {
    if (failure.code != exit_code::unreachable || context.options.url_given || !is_edge_directory(data_dir()))
      throw;
    return show_local_edge(context, data_dir());
  }
}

exit_code show_stats(const command_context& context) {
  const auto reply = context.client().request("GET", "/stats");
  if (context.options.json) {
    context.print_raw(reply.body);
    return exit_code::good;
  }
  const auto stats = content_of(reply);
  fact_list facts;
  add_plain_fields(facts, stats);
  facts.print(context.console);
  for (const auto* name : {"by_status", "by_priority", "by_type", "violations"}) {
    const auto* counts = find_field(stats, name);
    if (counts == nullptr || !counts->is_object() || counts->get_object().empty())
      continue;
    context.console.out << '\n' << paint(context.console, colour::bold, name) << '\n';
    fact_list lines;
    for (const auto& member : counts->get_object())
      lines.add("  " + printable({member.key().data(), member.key().size()}), text_of(member.value()));
    lines.print(context.console);
  }
  const auto& recent = list_of(stats, "recent_tasks");
  if (!recent.empty()) {
    context.console.out << '\n' << paint(context.console, colour::bold, "recent tasks") << '\n';
    print_tasks(context.console, recent, now());
  }
  return exit_code::good;
}

exit_code pause_dispatch(const command_context& context, bool now_too) {
  const auto reply = context.client().request("POST", now_too ? "/stop?now=true" : "/stop", "{}");
  return answer(context, reply, [&](const boost::json::value& content) {
    context.console.out << (!is_true(content, "changed") ? "dispatch was already paused" : "dispatch is paused")
                        << ": no task starts until `overwatch resume`; running tasks "
                        << (now_too ? "are being cancelled\n" : "continue\n");
  });
}

exit_code resume_dispatch(const command_context& context) {
  const auto reply = context.client().request("POST", "/start", "{}");
  return answer(context, reply, [&](const boost::json::value& content) {
    context.console.out << (!is_true(content, "changed") ? "dispatch was not paused\n"
                                                         : "dispatch is resumed: tasks start again\n");
  });
}

exit_code switch_task_type(const command_context& context, const std::string& task_type, bool pause) {
  const auto path = "/task-types/" + percent_encode(task_type) + (pause ? "/pause" : "/resume");
  return answer(context, context.client().request("POST", path, "{}"), [&](const boost::json::value&) {
    const auto name = printable(task_type);
    context.console.out
      << name
      << (pause ? " is paused: running tasks finish, and no others start until `overwatch resume --type " + name + "`\n"
                : " is resumed\n");
  });
}

exit_code switch_fairness_key(const command_context& context, const std::string& key, bool pause) {
  if (key.empty())
    throw usage_failure("--fairness-key is empty: name the fairness key of the tenant's tasks");
  const auto path = "/paused-tenants/" + percent_encode(key);
  const auto client = context.client();
  const auto reply = pause ? client.request("PUT", path, "{}") : client.request("DELETE", path);
  return answer(context, reply, [&](const boost::json::value&) {
    const auto name = printable(key);
    context.console.out
      << "tenant " << name
      << (pause ? " is paused: running tasks finish, and no others start until `overwatch resume --fairness-key " +
                    name + "`\n"
                : " is resumed\n");
  });
}

exit_code generate_tasks(const command_context& context) {
  const auto reply = context.client().request("POST", "/tasks/generate", "{}");
  return answer(context, reply, [&](const boost::json::value& content) {
    context.console.out << printable(text_of(content, "message")) << '\n';
  });
}

exit_code show_metrics(const command_context& context) {
  context.print_raw(context.first_node().request("GET", "/metrics").body);
  return exit_code::good;
}

} // namespace

void add_node_commands(CLI::App& app, command_context& context) {
  auto ready = std::make_shared<bool>(false);
  auto* status = app.add_subcommand("status", "Show the node's health; exit code 1 if it is unhealthy");
  status->add_flag("--ready", *ready,
                   "Check readiness only; exit code 5 if the node is not ready. Needs no access key");
  auto local = std::make_shared<node_choice>();
  status->add_option("--data-dir", local->data_dir, "Check the local edge node with this data directory")
    ->type_name("DIR");
  status->add_option("--config-file", local->config_file, "Check the local edge node with this configuration file")
    ->type_name("FILE");
  status->footer("Examples:\n  overwatch status\n  overwatch status --ready && overwatch list-tasks\n"
                 "  overwatch status --json | jq .scheduler_stats");
  runs(status, context, [&context, local, ready] { return show_any_status(context, *local, *ready); });

  auto* stats = app.add_subcommand("stats", "Show task counters and the newest tasks");
  stats->footer("Example:\n  overwatch stats --json | jq .total_failed");
  runs(stats, context, [&context] { return show_stats(context); });

  auto now_too = std::make_shared<bool>(false);
  auto* pause = app.add_subcommand("pause", "Stop starting tasks; running tasks continue");
  auto task_type = std::make_shared<std::string>();
  auto* now_flag = pause->add_flag("--now", *now_too, "Also cancel running tasks");
  auto* paused =
    pause->add_option("--type", *task_type, "Pause only this task type")->type_name("TYPE")->excludes(now_flag);
  auto tenant = std::make_shared<std::string>();
  auto* paused_key = pause->add_option("--fairness-key", *tenant, "Pause only the tasks of this tenant")
                       ->type_name("KEY")
                       ->excludes(now_flag)
                       ->excludes(paused);
  pause->footer("The pause persists across restarts until `overwatch resume`.\nExample:\n  overwatch pause --now");
  runs(pause, context, [&context, now_too, task_type, paused, tenant, paused_key] {
    if (paused_key->count() > 0)
      return switch_fairness_key(context, *tenant, true);
    return paused->count() > 0 ? switch_task_type(context, *task_type, true) : pause_dispatch(context, *now_too);
  });

  auto* resume = app.add_subcommand("resume", "Resume starting tasks after a pause");
  auto* resumed = resume->add_option("--type", *task_type, "Resume only this task type")->type_name("TYPE");
  auto* resumed_key =
    resume->add_option("--fairness-key", *tenant, "Resume only this tenant")->type_name("KEY")->excludes(resumed);
  auto* restored = resume->add_flag("--restored")
                     ->description("Resume the dispatch and the receivers that a restore has paused")
                     ->excludes(resumed)
                     ->excludes(resumed_key);
  resume->footer("Example:\n  overwatch resume");
  runs(resume, context, [&context, task_type, resumed, tenant, resumed_key, restored] {
    if (restored->count() > 0)
      return resume_restored(context);
    if (resumed_key->count() > 0)
      return switch_fairness_key(context, *tenant, false);
    return resumed->count() > 0 ? switch_task_type(context, *task_type, false) : resume_dispatch(context);
  });

  auto* generate = app.add_subcommand("generate", "Create the node's periodic tasks now");
  generate->footer("Example:\n  overwatch generate");
  runs(generate, context, [&context] { return generate_tasks(context); });

  auto* metrics = app.add_subcommand("metrics", "Print the node's metrics in Prometheus text format");
  metrics->footer("Example:\n  overwatch metrics | promtool check metrics");
  runs(metrics, context, [&context] { return show_metrics(context); });
}

} // namespace overwatch::cli
