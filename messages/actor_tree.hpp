#pragma once

#include "messages/envelope.hpp"
#include "messages/inspect_std.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

/// The live supervision tree of a server.
namespace overwatch {

inline constexpr std::chrono::seconds actor_probe_limit{2}; ///< an actor that takes longer does not answer
inline constexpr size_t max_probed_actors = 256;            ///< of one group
inline constexpr size_t max_actor_subjects = 16;            ///< in each list of a group

/// Sends a probe to each actor of a server, and returns them as a tree.
struct actors_request {
  static constexpr bool only_reads = true;
  std::string node; ///< empty: the node that is asked
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, actors_request& x) {
  return in_envelope(f, {}, x.node);
}

/// The actors of one kind whose supervisors are in one group.
struct actor_group {
  uint32_t depth = 0; ///< its supervisors are the nearest group in front of it with a smaller depth
  std::string kind;
  uint32_t count = 0;
  std::vector<std::string> serves{};     ///< such as task types, partitions or monitors; sorted
  uint32_t restarts = 0;                 ///< after failures, since their supervisors started
  std::chrono::microseconds wait{0};     ///< the longest that a probe has waited, without the `busy` actors
  uint32_t busy = 0;                     ///< actors that are running an attempt or a check, which may take long
  uint32_t unanswered = 0;               ///< other actors that did not answer within `actor_probe_limit`
  std::vector<std::string> silent_for{}; ///< what these serve
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, actor_group& x) {
  return in_envelope(f, {}, x.depth, x.kind, x.count, x.serves, x.restarts, x.wait, x.busy, x.unanswered, x.silent_for);
}

struct actors_reply {
  std::string node;
  std::vector<actor_group> groups; ///< depth first
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, actors_reply& x) {
  return in_envelope(f, {}, x.node, x.groups);
}

} // namespace overwatch
