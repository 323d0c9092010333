#include "runtime/cli/views/step_view.hpp"

#include "config/text/json.hpp"
#include "runtime/cli/client/command.hpp"
#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <ostream>

namespace overwatch::cli {

namespace {

constexpr uint64_t steps_at_each_end = 25;
constexpr size_t step_detail_columns = 100;

std::string step_details(const boost::json::value& step) {
  std::string details;
  const auto add = [&](const char* label, const std::string& text) {
    if (!text.empty())
      details += (details.empty() ? "" : "; ") + (label + text);
  };
  add("task ", text_of(step, "child"));
  if (text_of(step, "status") == "waiting")
    add("until ", short_time(text_of(step, "until")));
  if (const auto undone = text_of(step, "undone_at"); !undone.empty())
    add(is_true(step, "undo_skipped") ? "undo skipped " : "undone ", short_time(undone));
  else if (is_true(step, "defer"))
    add("", "cleanup");
  else if (text_of(step, "kind") == "child")
    add("", text_of(step, "undo").empty() ? "" : "undo with parent");
  else
    add("undo: ", text_of(step, "undo"));
  if (is_true(step, "in_doubt") && text_of(step, "status") != "started")
    add("", "in doubt");
  if (is_true(step, "unreached"))
    add("", "not reached");
  add("", text_of(step, "error"));
  if (const auto* result = find_field(step, "result"); result != nullptr && !result->is_null())
    add("", json_of(*result));
  return cut(printable(details.substr(0, 4 * step_detail_columns)), step_detail_columns);
}

void add_step_row(table& rows, const boost::json::value& step) {
  auto status = text_of(step, "status");
  if (text_of(step, "kind") == "signal" && status == "cancelled")
    status = "passed on";
  rows.add({text_of(step, "number"),
            text_of(step, "name"),
            text_of(step, "kind"),
            {status, colour_of_status(status)},
            count_of(step, "attempt") == 0 ? std::string{} : text_of(step, "attempt"),
            short_time(text_of(step, "started_at")),
            time_since_field(step, "started_at", parse_api_time(text_of(step, "finished_at"))),
            step_details(step)});
}

void print_step_table(const console& console, const rest_client& client, const std::string& path,
                      const boost::json::value& first) {
  const auto total = count_of(first, "total");
  table rows{{{"STEP", true, true},
              {"NAME"},
              {"KIND", false, true, 2},
              {"STATUS", false, true},
              {"ATTEMPT", true, true, 3},
              {"STARTED", false, true, 1},
              {"DURATION", true, true},
              {"DETAILS"}}};
  uint64_t shown = 0;
  uint64_t last = 0;
  bool more = false; // `last` can be below `total` without that, because marks are not listed
  const auto add_page = [&](const boost::json::value& page) {
    more = count_of(page, "next") != 0;
    for (const auto& step : list_of(page, "steps")) {
      const auto number = count_of(step, "number");
      if (number <= last || (number > steps_at_each_end && number + steps_at_each_end <= total))
        continue;
      add_step_row(rows, step);
      last = number;
      ++shown;
    }
  };
  add_page(first);
  if (last < total) {
    const auto after = std::max(last, total - std::min(total, steps_at_each_end));
    add_page(content_of(client.request("GET", path + "?after=" + std::to_string(after))));
  }
  console.out << paint(console, colour::bold, "steps") << '\n';
  rows.print(console);
  if (shown < total && (total > 2 * steps_at_each_end || more))
    console.out << shown << " of " << format_count(total) << " steps; GET /api/overwatch" << path << " lists all\n";
}

// The table of a long task leaves out the records in its middle.
void print_published_values(const console& console, const rest_client& client, const std::string& id) {
  const auto reply = client.send("GET", "/tasks/" + percent_encode(id) + "/values");
  if (reply.status == 404) // a node without values
    return;
  if (!reply.good())
    throw failure_of(reply);
  const auto content = content_of(reply);
  fact_list facts;
  for (const auto& x : list_of(content, "values")) {
    const auto* value = find_field(x, "value");
    const auto text = value != nullptr ? json_of(*value) : "null";
    facts.add("published", cut(printable(text_of(x, "name") + " = " + text.substr(0, 4 * step_detail_columns)),
                               step_detail_columns));
  }
  facts.print(console);
}

} // namespace

void print_steps(const console& console, const rest_client& client, const std::string& id) {
  const auto path = "/tasks/" + percent_encode(id) + "/steps";
  try {
    const auto reply = client.send("GET", path);
    if (reply.status == 404) // a node without steps
      return;
    if (!reply.good())
      throw failure_of(reply);
    const auto page = content_of(reply);
    if (!list_of(page, "steps").empty())
      print_step_table(console, client, path, page);
    if (count_of(page, "total") > 2 * steps_at_each_end)
      print_published_values(console, client, id);
    fact_list facts;
    facts.add("rollback task", text_of(page, "rollback_task"));
    facts.print(console);
  } catch (const command_failure& failure) {
    console.err << paint(console, colour::yellow, "warning") << ": the steps cannot be read: " << failure.what()
                << '\n';
  }
}

} // namespace overwatch::cli
