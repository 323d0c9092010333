#include "config/text/strings.hpp"
#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "config/text/json.hpp"

#include <boost/json.hpp>
#include <cmath>
#include <memory>
#include <ostream>

namespace overwatch::cli {

namespace {

constexpr uint32_t most_slots = 10'000; // a slip of the finger, not a pool

// `gates approval; concurrency db (2); rate mail (10 per 1.0 s)`
std::string constraints_text(const boost::json::value& x) {
  std::vector<std::string> parts;
  const auto add = [&](const std::string& label, const char* field, const auto& text) {
    if (const auto& all = list_of(x, field); !all.empty())
      parts.push_back(label + ' ' + strings::join(all, ", ", text));
  };
  const auto name = [](const boost::json::value& one) { return text_of(one); };
  const auto limit = [](const boost::json::value& one) {
    const auto per = number_of(one, "per");
    return text_of(one, "key") + " (" + text_of(one, "limit") + (per ? " per " + format_duration(*per) : "") + ')';
  };
  add("gates", "required_gates", name);
  add("exclusive", "exclusive", name);
  add("concurrency", "concurrency", limit);
  add("rate", "rate", limit);
  return strings::join(parts, "; ");
}

exit_code show_pools(const command_context& context) {
  const auto reply = context.client().request("GET", "/pools");
  if (context.options.json) {
    context.print_raw(reply.body);
    return exit_code::good;
  }
  const auto content = content_of(reply);
  table pools{{{"TYPE"},
               {"SLOTS", true, true},
               {"BUSY", true, true},
               {"WAITING", true, true},
               {"STARTED", true, true, 1},
               {"NODE", false, false, 2},
               {"WHAT IT DOES"}}};
  for (const auto& pool : list_of(content, "pools")) {
    const auto abandoned = count_of(pool, "abandoned");
    const auto busy = text_of(pool, "busy") + (abandoned > 0 ? " +" + std::to_string(abandoned) + " stuck" : "");
    pools.add({text_of(pool, "task_type"),
               text_of(pool, "slots"),
               {busy, abandoned > 0 ? colour::red : colour::plain},
               format_count(count_of(pool, "waiting")),
               format_count(count_of(pool, "started")),
               text_of(pool, "node"),
               text_of(pool, "description")});
  }
  pools.print(context.console);
  fact_list facts;
  facts.add("maximum concurrent tasks", text_of(content, "max_concurrent_tasks"));
  facts.add("types without a handler here", joined_field(content, "types_without_handler"));
  const auto types = content_of(context.client().request("GET", "/task-types"));
  for (const auto& type : list_of(types, "task_types")) {
    const auto label = "constraints of " + text_of(type, "task_type");
    if (const auto* constraints = find_field(type, "constraints"))
      facts.add(label, constraints_text(*constraints));
    for (const auto& x : list_of(type, "subsystems"))
      facts.add(label + " in " + text_of(x, "subsystem"), constraints_text(x.at("constraints")));
  }
  facts.print(context.console);
  return exit_code::good;
}

exit_code show_resources(const command_context& context) {
  const auto reply = context.client().request("GET", "/resources");
  return answer(context, reply, [&](const boost::json::value& content) {
    table nodes{{{"NODE"},
                 {"CORES", true, true},
                 {"CPU HELD", true, true},
                 {"MEMORY", true, true},
                 {"HELD", true, true},
                 {"IO HELD", true, true, 1},
                 {"RUNNING", true, true},
                 {"STATE", false, true},
                 {"RESERVED FOR", false, true, 2}}};
    const auto state = [](const boost::json::value& node) {
      if (is_true(node, "draining"))
        return "draining";
      return find_field(node, "present") == nullptr || is_true(node, "present") ? "" : "unreachable";
    };
    const auto percent = [](double share) { return std::to_string(std::llround(share * 100)) + " %"; };
    const auto memory = [](double mb) { return format_bytes(mb * 1024 * 1024); };
    for (const auto& node : list_of(content, "nodes"))
      nodes.add({text_of(node, "node"), text_of(node, "cpus"), percent(number_of(node, "cpu_held").value_or(0)),
                 memory(number_of(node, "memory_mb").value_or(0)),
                 memory(number_of(node, "memory_mb_held").value_or(0)), percent(number_of(node, "io_held").value_or(0)),
                 text_of(node, "running"), state(node), text_of(node, "reserved_for")});
    nodes.print(context.console);
  });
}

exit_code set_slots(const command_context& context, const std::string& type, uint32_t slots) {
  const auto body = json_of(boost::json::object{{"slots", slots}});
  const auto reply = context.client().request("PUT", "/pools/" + percent_encode(type), body);
  return answer(context, reply, [&](const boost::json::value& pool) {
    auto& out = context.console.out;
    out << printable(type) << " has " << slots << (slots == 1 ? " slot" : " slots");
    if (const auto attached = count_of(pool, "unaffected_workers"); attached > 0)
      out << " in each node's own pool, but attached workers (" << attached
          << ") keep their own slots: restart them with fewer, or give the tasks a concurrency key";
    out << '\n';
  });
}

} // namespace

void add_pool_commands(CLI::App& app, command_context& context) {
  auto* pools = app.add_subcommand("pools", "List the task types that this node serves, with their slots");
  pools->footer("Example:\n  overwatch pools");
  runs(pools, context, [&context] { return show_pools(context); });

  add_worker_commands(app, context);

  auto* resources =
    app.add_subcommand("resources", "Show each node's resource capacity and how much running tasks hold");
  resources->footer("RESERVED FOR names a task that has waited too long: no other task gets resources before it.\n"
                    "Example:\n"
                    "  overwatch resources");
  runs(resources, context, [&context] { return show_resources(context); });

  struct slot_options {
    std::string type;
    uint32_t slots = 0;
  };
  auto options = std::make_shared<slot_options>();
  auto* set =
    app.add_subcommand("set-slots", "Set the slots of the nodes' own pools for a type; persists across restarts");
  set->add_option("TYPE", options->type, "Task type")->required();
  set->add_option("N", options->slots, "Number of slots")->required()->check(CLI::Range(1U, most_slots));
  set->footer("Attached workers keep their own slots.\nExample:\n  overwatch set-slots user_task 4");
  runs(set, context, [&context, options] { return set_slots(context, options->type, options->slots); });
}

} // namespace overwatch::cli
