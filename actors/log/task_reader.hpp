#pragma once

#include "actors/interfaces/actors.hpp"
#include "actors/log/failure_search.hpp"
#include "actors/log/task_search.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <chrono>
#include <deque>

namespace overwatch {

struct task_reader_options {
  partition_id partition = 0;
  milliseconds list_limit{5000};   ///< a search that takes longer is cut short and can be continued
  size_t page_bytes = 16ULL << 20; ///< of stored specs that one page of ready tasks reads
};

using task_reader_interface = task_reader_actor::extend<
  // Internal: a search goes on.
  caf::reacts_to<caf::tick_atom>,
  // Internal: a search for failures goes on.
  caf::reacts_to<caf::update_atom>>;

/// Reads ranges of the store. Detached, because a scan blocks; owns nothing that would be lost with it. Long searches
/// take turns with everything else.
struct task_reader_state {
  static inline const char* name = "task_reader";

  struct running_search {
    task_search search;
    caf::typed_response_promise<task_page> promise;
    std::chrono::steady_clock::time_point until;
  };

  struct running_failure_search {
    std::unique_ptr<failure_search> search;
    caf::typed_response_promise<failure_page> promise;
    std::chrono::steady_clock::time_point until;
  };

  const store_reader* db = nullptr;
  task_reader_options options;
  std::deque<running_search> searches;
  std::deque<running_failure_search> failure_searches;
};

task_reader_interface::behavior_type task_reader(task_reader_interface::stateful_pointer<task_reader_state> self,
                                                 const store_reader* db, task_reader_options options);

task_reader_actor spawn_task_reader(caf::actor_system& system, bool own_thread, const store_reader* db,
                                    task_reader_options options);

} // namespace overwatch
