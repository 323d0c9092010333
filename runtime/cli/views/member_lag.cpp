#include "runtime/cli/views/member_lag.hpp"

#include "config/text/strings.hpp"
#include "runtime/cli/render/json_fields.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <set>
#include <vector>

namespace overwatch::cli {

replica_lag lag_of(const boost::json::value& group, const boost::json::value& member) {
  if (find_field(member, "behind") != nullptr)
    return {true, is_true(member, "behind"), count_of(member, "missing_entries")};
  if (text_of(member, "node") == text_of(group, "leader"))
    return {true, false, 0};
  if (!is_true(group, "leads"))
    return {};
  // A leader before 0.6.0 reports only the positions.
  const auto last = count_of(group, "last_index");
  const auto entries = last - std::min(last, count_of(member, "match_index"));
  return {true, entries > 0, entries};
}

std::string note_on_unknown_lag(const boost::json::value& cluster) {
  std::set<std::string> leaders;
  for (const auto& group : list_of(cluster, "partitions"))
    for (const auto& member : list_of(group, "members"))
      if (!text_of(group, "leader").empty() && !lag_of(group, member).is_known)
        leaders.insert(text_of(group, "leader"));
  if (leaders.empty())
    return {};
  return "it is unknown here which replicas are behind: run `overwatch cluster status` on " +
         strings::join(std::vector<std::string>{leaders.begin(), leaders.end()}, ", ");
}

} // namespace overwatch::cli
