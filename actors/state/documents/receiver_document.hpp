#pragma once

#include "actors/state/log/command.hpp"
#include "actors/state/documents/document_table.hpp"
#include "messages/codec.hpp"
#include "messages/receiver.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch {

/// A managed receiver with its secrets, under its name in the documents of the control partition.
struct receiver_document {
  std::string kind;
  std::map<std::string, std::string> options;
  receiver_pause pause = receiver_pause::none;
  task_id revision;
  task_id destination; ///< the revision since which its notifications go to the same place
  timestamp changed_at;
  std::string by;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, receiver_document& x) {
  return f(x.kind, x.options, x.pause, x.revision, x.destination, x.changed_at, x.by);
}

/// The commands that keep a restored copy of a store from notifying anybody.
inline std::vector<command> pause_restored_receivers(const document_table& documents, timestamp time) {
  std::vector<command> result;
  task_id_generator ids{static_cast<uint64_t>(time.time_since_epoch().count())};
  for (auto [i, last] = documents.with_prefix(document_kind::receiver, {}); i != last; ++i)
    if (receiver_document x; decode(*i->second.value, x) && x.pause == receiver_pause::none) {
      x.pause = receiver_pause::restore;
      x.revision = ids.next(time, control_partition);
      result.emplace_back(put_command{document_kind::receiver, i->first.second, encode(x), {}});
    }
  return result;
}

} // namespace overwatch
