#include "runtime/cli/commands/definitions/change_rounds.hpp"

#include "runtime/cli/render/json_fields.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <map>
#include <string>

namespace overwatch::cli {

namespace {

// Two changes keep their order if one writes what the other reads or writes.
struct change_footprint {
  std::vector<std::string> reads;
  std::vector<std::string> writes;
};

// Equal for monitors that may compete for a target or a resource id. The targets of most kinds can overlap as patterns.
std::string contested_target(const std::string& name, const boost::json::value& monitor) {
  auto kind = text_of(monitor, "kind");
  const auto target = text_of(monitor, "target");
  if (kind == "heartbeat" || kind == "custom" || kind == "service")
    return kind + ' ' + (target.empty() ? name : target);
  return kind;
}

change_footprint footprint_of(const definition_change& change) {
  if (change.section != "monitors")
    return {};
  change_footprint result{{}, {"monitor " + change.name}};
  for (const auto& version : {change.before, change.after}) {
    if (!version)
      continue;
    const boost::json::value monitor = *version;
    result.writes.push_back(contested_target(change.name, monitor));
    for (const auto& parent : list_of(monitor, "depends_on"))
      result.reads.push_back("monitor " + text_of(parent));
  }
  return result;
}

bool needs_own_round(const definition_change& x) {
  // The node changes rules in turn, and counts open changes of receivers against their limit.
  if (x.section == "rules" || x.section == "receivers")
    return true;
  if (x.section == "gates")
    return !x.after; // the node searches all unfinished tasks
  if (x.section != "monitors" || !x.before || !x.after)
    return false;
  // The node's search for a cycle also passes through monitors that do not change.
  const boost::json::value before = *x.before;
  const boost::json::value after = *x.after;
  return list_of(before, "depends_on") != list_of(after, "depends_on");
}

bool is_same_phase(const definition_change& x, const definition_change& y) {
  return x.section == y.section && x.after.has_value() == y.after.has_value();
}

} // namespace

std::vector<change_round> rounds_of(const std::vector<definition_change>& changes) {
  // The node's limit for a section counts only stored definitions, so the last new one has to find all others stored.
  std::map<std::string_view, size_t> last_created;
  for (size_t i = 0; i < changes.size(); ++i)
    if (!changes[i].before)
      last_created[changes[i].section] = i;

  std::vector<change_round> rounds;
  size_t first_open = 0;                        // earlier rounds take no more changes
  std::map<std::string, size_t> first_readable; // the round after the last write
  std::map<std::string, size_t> first_writable; // the round after the last read or write
  for (size_t i = 0; i < changes.size(); ++i) {
    const auto& change = changes[i];
    const auto is_alone = needs_own_round(change) || (!change.before && last_created.at(change.section) == i);
    if (is_alone || (i > 0 && !is_same_phase(changes[i - 1], change)))
      first_open = rounds.size();
    const auto [reads, writes] = footprint_of(change);
    auto round = first_open;
    for (const auto& key : reads)
      round = std::max(round, first_readable[key]);
    for (const auto& key : writes)
      round = std::max(round, first_writable[key]);
    for (const auto& key : reads)
      first_writable[key] = std::max(first_writable[key], round + 1);
    for (const auto& key : writes)
      first_readable[key] = first_writable[key] = round + 1;
    rounds.resize(std::max(rounds.size(), round + 1));
    rounds[round].push_back(i);
    if (is_alone)
      first_open = rounds.size();
  }
  return rounds;
}

} // namespace overwatch::cli
