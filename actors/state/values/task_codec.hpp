#pragma once

#include "actors/seams/store.hpp"
#include "messages/task.hpp"

#include <string>
#include <string_view>

/// The stored form of tasks. A damaged record ends the process: its checksum was good, so it is a bug.
namespace overwatch {

/// A larger payload has a key of its own from `large_values_format` on, and is not kept in memory once it is stored.
inline constexpr size_t max_inline_payload_bytes = 2048;

/// The value of an `s` key: what was submitted, length-prefixed so that it may grow, then the payload.
std::string encode_spec(const task_spec& spec, std::string_view payload);
void decode_spec(std::string_view record, task_spec& spec, std::string* payload);

/// The value of a `t` key: the state, length-prefixed; `encode_task` adds what an `s` key would have.
std::string encode_state(const task_state& state);
std::string encode_task(const task_state& state, const task_spec& spec, std::string_view payload);

/// Returns the `s` record that came with it, or nothing.
std::string_view decode_state(std::string_view record, task_state& state);

/// A task from the store; false when it is not there. `payload` may be null; it stays empty if it has its own key.
bool read_task(const store_reader& db, partition_id partition, const task_id& id, task_spec& spec, task_state& state,
               std::string* payload);

/// The payload of a task, wherever it is stored; empty if there is no such task.
std::string read_payload(const store_reader& db, partition_id partition, const task_id& id);

} // namespace overwatch
