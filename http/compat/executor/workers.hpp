#pragma once

#include "http/compat/executor/executor.hpp"
#include "messages/drive.hpp"

/// Workers that register with an id of their own. What is known of one is a value in the key-value space, so that every
/// node knows it. To the runtime it is an attached worker while it claims, with a new id whenever its lease has ended;
/// what it got it drives (`messages/drive.hpp`), so that a node that restarts takes nothing from it.
namespace overwatch::http::executor {

inline constexpr std::string_view worker_keys = "executor/workers/"; ///< its id follows

struct worker_record {
  std::string name; ///< its id
  std::string backend_type;
  std::string capabilities = "{}"; ///< JSON, likewise below
  std::string metadata = "{}";
  std::string owner;                      ///< a proof of the access key that registered it; empty: without one
  worker_state said = worker_state::idle; ///< by its newest heartbeat
  bool beats = false;                     ///< it sends heartbeats: when they stop, what it has is lost
  timestamp registered_at;
  timestamp last_heartbeat;
  std::string session; ///< its newest id as an attached worker
  task_id task;        ///< that it claimed last and has not ended; nil: none
  uint64_t completed = 0;
  uint64_t failed = 0;
};

std::string text_of(const worker_record& x);

/// Nothing when the text is none that `text_of` made.
std::optional<worker_record> parse_worker(const key_record& x);

/// How long a worker that sends heartbeats may be silent: those that are published send one each 30 s.
inline constexpr std::chrono::seconds longest_silence{90};

/// It sends heartbeats, and stopped.
inline bool is_silent(const worker_record& x, timestamp now) {
  return x.beats && now - x.last_heartbeat > longest_silence;
}

/// Whether the worker still has it: it may have ended, or have been lost.
bool has_task(const worker_record& x, const task_record& task);

/// What becomes of its task when it is gone: another worker gets it, unless `max_lost` were lost with it in a row.
drive_request step_without(const worker_record& x, const task_record& task, uint32_t max_lost,
                           const std::string& reason);

/// A worker as its clients read it.
struct shown_worker {
  worker_record record;
  worker_state state = worker_state::idle;
  std::optional<task_id> task;
  bool internal = false;
  bool is_stopping = false; ///< an internal one that finishes its task and takes no other
};

/// The keys of all registered workers.
caf::expected<key_page> list_worker_keys(service& s, bool with_values);

/// All that are known: those that registered and the internal ones, by their ids.
caf::expected<std::vector<shown_worker>> list_workers(service& s);

/// The internal ones: slots of the pools that run the command of `executor.command`.
struct internal_pools {
  uint32_t nodes = 0; ///< that have one
  uint32_t slots = 0; ///< of all of them
};
caf::expected<internal_pools> find_internal_pools(service& s);
caf::expected<std::vector<shown_worker>> list_internal_workers(service& s, const key_page& registered);

} // namespace overwatch::http::executor
