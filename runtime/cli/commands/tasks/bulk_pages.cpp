#include "runtime/cli/commands/tasks/bulk_pages.hpp"

#include "config/text/json.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>
#include <map>
#include <ostream>

namespace overwatch::cli {

namespace {

struct bulk_totals {
  std::map<std::string, uint64_t> sums{{"matched", 0}, {"done", 0}, {"failed", 0}, {"skipped", 0}, {"superseded", 0}};
  boost::json::array failures;
};

bool cancels(bulk_verb verb) { return std::string_view{verb.present} == "cancel"; }

void print_bulk_totals(const console& console, const bulk_totals& totals, bool dry_run, bulk_verb verb) {
  const auto& sums = totals.sums;
  const auto left_out = sums.at("skipped") + sums.at("superseded") + sums.at("failed");
  console.out << (dry_run ? std::string{"would "} + verb.present : verb.past) << ' '
              << format_count(dry_run ? sums.at("matched") - left_out : sums.at("done")) << " of "
              << format_count(sums.at("matched")) << " tasks";
  if (std::string_view{verb.present} == "retry")
    console.out << "; skipped " << format_count(sums.at("skipped")) << " that were already retried";
  console.out << '\n';
  if (sums.at("superseded") > 0)
    console.out << "left out " << format_count(sums.at("superseded"))
                << " because a newer task has the same unique key\n";
  if (dry_run && sums.at("failed") > 0)
    console.out << "would refuse " << format_count(sums.at("failed")) << '\n';
  if (cancels(verb) && !dry_run && sums.at("discarded_states") + sums.at("discarded_signals") > 0)
    console.out << "entities whose state was discarded: " << format_count(sums.at("discarded_states"))
                << "; unread signals discarded: " << format_count(sums.at("discarded_signals"))
                << " (a repeat needs a new message id)\n";
  for (const auto& one : totals.failures)
    if (const auto* error = find_field(one, "error"))
      console.err << "overwatch: " << printable(text_of(one, "id")) << ": " << printable(text_of(*error, "message"))
                  << '\n';
}

} // namespace

exit_code run_bulk_request(const command_context& context, const std::string& path, boost::json::object body,
                           bulk_verb verb) {
  const auto client = context.client();
  const auto dry_run = body["dry_run"] == true;
  bulk_totals totals;
  if (cancels(verb) && !dry_run)
    totals.sums.insert({{"discarded_states", 0}, {"discarded_signals", 0}});
  while (true) {
    const auto page = content_of(client.request("POST", path, json_of(body)));
    for (auto& [name, sum] : totals.sums)
      sum += count_of(page, name);
    for (const auto& one : list_of(page, "failures"))
      totals.failures.push_back(one);
    const auto next = text_of(page, "next");
    if (next.empty())
      break;
    body["cursor"] = next;
    if (!context.options.json)
      context.console.err << format_count(totals.sums["matched"]) << " tasks so far\n";
  }
  if (context.options.json) {
    boost::json::object all{{"dry_run", dry_run}, {"failures", totals.failures}};
    for (const auto& [name, sum] : totals.sums)
      all[name] = sum;
    context.print_raw(json_of(all));
  } else {
    print_bulk_totals(context.console, totals, dry_run, verb);
  }
  return totals.sums["failed"] > 0 && !dry_run ? exit_code::refused : exit_code::good;
}

} // namespace overwatch::cli
