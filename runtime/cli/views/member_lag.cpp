#include "runtime/cli/views/member_lag.hpp"

#include "config/text/strings.hpp"
#include "messages/snapshot_progress.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <set>
#include <vector>

namespace overwatch::cli {

replica_lag lag_of(const boost::json::value& group, const boost::json::value& member) {
  if (find_field(member, "behind") != nullptr)
    return {true, is_true(member, "behind"), count_of(member, "missing_entries")};
  return {text_of(member, "node") == text_of(group, "leader"), false, 0};
}

bool is_receiving_state(const boost::json::value& cluster) {
  const auto& groups = list_of(cluster, "partitions");
  return std::ranges::any_of(groups, [](const auto& group) {
    const auto seconds = number_of(group, "received_seconds_ago");
    return seconds && *seconds < static_cast<double>(snapshot_stall_time.count());
  });
}

std::string snapshot_progress_of(const boost::json::value& group) {
  const auto sender = text_of(group, "receiving_from");
  return sender.empty() ? std::string{}
                        : "receiving a Raft snapshot from " + sender + ": " +
                            format_bytes(number_of(group, "receiving_bytes").value_or(0)) + " so far";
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
