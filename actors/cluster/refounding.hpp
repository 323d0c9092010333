#pragma once

#include "actors/cluster/identity.hpp"
#include "actors/state/log/command.hpp"
#include "actors/state/documents/document_table.hpp"
#include "messages/time.hpp"

#include <set>
#include <utility>

namespace overwatch {

struct refounding_options {
  /// Also a store whose node had others beside it: without that it is refused, with a sentence for people.
  bool of_member = false;
  timestamp time;                   ///< of the change
  std::function<uint64_t()> random; ///< any 64 bits
  /// Further commands that remove the old nodes from a partition's documents; may be empty.
  std::function<std::vector<command>(const document_table&, timestamp)> forget_more{};
  bool replaces = false; ///< the old cluster is lost, so its members stop when they meet the new one
  /// Log entries that are left out, by partition and index, because applying them crashes.
  std::set<std::pair<partition_id, uint64_t>> skipped{};
};

/// Makes the node of a store the founder and only member of a new cluster, with all that the store has. For a copy of
/// a store (a backup that was restored): it must never pass for the original, because it has forgotten what that has
/// promised since, and so could elect a leader that lacks what a majority had acknowledged.
///
/// Whatever the log holds is applied: what was acknowledged is in there, and what had not got so far yet (its outcome
/// was unknown) becomes real. The servers of the old cluster are forgotten, and its edge nodes keep their drains.
/// Running attempts are interrupted without fault; see `decide_attempt`.
///
/// Only for a store that nobody else uses. After an error or a crash, call it again before a node starts on the store.
caf::expected<node_identity> refound(store& db, const refounding_options& options);

} // namespace overwatch
