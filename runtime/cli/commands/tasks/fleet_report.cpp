#include "runtime/cli/commands/tasks/fleet_report.hpp"

#include "config/text/json.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>
#include <unistd.h>

#include <algorithm>
#include <ostream>

namespace overwatch::cli {

namespace {

constexpr size_t max_named_stragglers = 3;

void print_fleet_json(const command_context& context, boost::json::object head, const fleet_targets& targets) {
  using boost::json::value;
  auto text_or_null = [](const std::string& text) { return text.empty() ? value() : value(text); };
  boost::json::array nodes;
  for (const auto& [node, x] : targets)
    nodes.push_back(boost::json::object{{"node", node},
                                        {"status", x.status},
                                        {"exit_code", x.exit_status ? value(*x.exit_status) : value()},
                                        {"seconds", x.seconds ? value(*x.seconds) : value()},
                                        {"last_line", text_or_null(x.last_line)},
                                        {"task", text_or_null(x.task)}});
  head["nodes"] = std::move(nodes);
  context.print_raw(json_of(head));
}

// Nodes that did not complete come last, where they stay on the screen.
void print_fleet_table(const console& console, const fleet_targets& targets) {
  table rows{
    {{"NODE", false, true}, {"STATUS", false, true}, {"EXIT", true, true}, {"TIME", true, true}, {"LAST LINE"}}};
  for (const auto completed : {true, false})
    for (const auto& [node, x] : targets)
      if ((x.status == "completed") == completed)
        rows.add({node,
                  {x.status, colour_of_status(x.status)},
                  x.exit_status ? std::to_string(*x.exit_status) : std::string{},
                  x.seconds ? format_duration(*x.seconds) : std::string{},
                  x.last_line});
  rows.print(console);
  console.out << fleet_summary(targets) << '\n' << std::flush;
}

} // namespace

std::string fleet_summary(const fleet_targets& targets) {
  std::map<std::string, uint64_t> counts;
  std::vector<std::string> unfinished;
  for (const auto& [node, x] : targets) {
    ++counts[x.status];
    if (!x.finished)
      unfinished.push_back(x.obstacle.empty() ? node : node + " is " + x.obstacle);
  }
  std::string text;
  for (const auto& [status, count] : counts)
    text += (text.empty() ? "" : ", ") + format_count(count) + ' ' + status;
  if (!unfinished.empty() && unfinished.size() <= max_named_stragglers) {
    for (const auto& node : unfinished)
      text += (&node == &unfinished.front() ? " (" : ", ") + node;
    text += ')';
  }
  const auto total = targets.size();
  return format_count(total) + (total == 1 ? " node: " : " nodes: ") + printable(text);
}

fleet_progress::fleet_progress(const console& to)
  : console_{to}, redraws_{to.terminal && ::isatty(STDERR_FILENO) != 0} {}

fleet_progress::~fleet_progress() {
  if (redraws_)
    console_.err << "\r\x1b[K" << std::flush;
}

void fleet_progress::show(const std::string& line) {
  if (line == shown_ || (!redraws_ && fleet_clock::now() < next_))
    return;
  shown_ = line;
  next_ = fleet_clock::now() + std::chrono::seconds{1};
  if (redraws_)
    console_.err << "\r\x1b[K" << cut(line, std::max<size_t>(current_terminal_size().columns, 2) - 1) << std::flush;
  else
    console_.err << line << '\n' << std::flush;
}

void fleet_progress::show_retry(const command_failure& failure, fleet_clock::time_point last_success) {
  const auto may_pass = failure.code == exit_code::unreachable || failure.code == exit_code::server;
  if (!may_pass || fleet_clock::now() - last_success > fleet_outage_limit)
    throw command_failure{failure};
  const std::string message = failure.what();
  show("retrying: " + message.substr(0, message.find('\n')));
}

void print_fleet_result(const command_context& context, boost::json::object head, const fleet_targets& targets) {
  if (context.options.json)
    print_fleet_json(context, std::move(head), targets);
  else
    print_fleet_table(context.console, targets);
}

} // namespace overwatch::cli
