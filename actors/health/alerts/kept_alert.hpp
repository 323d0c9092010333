#pragma once

#include "actors/health/delivery/receiver_memory.hpp"
#include "actors/health/alerts/flapping.hpp"
#include "messages/alert.hpp"

#include <optional>
#include <string>
#include <vector>

namespace overwatch {

struct alert_repair {
  task_id task;
  timestamp started_at;
  std::optional<timestamp> ended_at;
  bool completed = false; ///< the task; else it failed
  bool judged = false;    ///< it is known whether it helped
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, alert_repair& x) {
  return f(x.task, x.started_at, x.ended_at, x.completed, x.judged);
}

/// What goes by an alert beside what people see of it. It is stored with it, so that whoever leads next goes on.
struct alert_memory {
  std::string group;                      ///< of messages: the node, or the resource
  milliseconds interval{10'000};          ///< between two looks
  std::vector<receiver_memory> receivers; ///< at most one for each receiver
  uint64_t messages_made = 0;             ///< a part of their unique keys
  flap_memory flaps;
  std::vector<alert_repair> repairs;   ///< of the last hour, oldest first
  bool gave_up = false;                ///< no repair helped: a person is called
  bool dismissed = false;              ///< a person said that it is over, and it was not healthy since
  std::vector<std::string> merged_for; ///< receivers that track groups and got it in `group_of_many`
  bool on_edge = false;                ///< an edge node checks the resource
  std::vector<std::string> owed;       ///< receivers to notify even if it is over, because it was reported late
  task_id id_on_edge;                  ///< the origin of the repairs that the edge node started; nil: none

  /// What a user's acknowledgement or manual resolve covers. Anything worse ends it.
  health_status covered_status = health_status::healthy;
  timestamp dismissed_until;   ///< from then on, `dismissed` suppresses no measurement
  timestamp unacknowledged_at; ///< when a higher severity ended its acknowledgement; the epoch: never
};

struct kept_alert {
  alert_record record;
  alert_memory memory;

  // Not stored.
  std::optional<health_status> seen; ///< at the newest look that its leader heard of
  timestamp seen_at;
  bool node_changed = false; ///< since its newest repair was submitted

  uint32_t news = 0; ///< lines of its story that are not written yet

  /// Adds a line to its story; of a long one the oldest lines behind the first go.
  void tell(alert_step step, timestamp time, std::string text, std::string by = {}, task_id task = {});

  bool is_open() const { return record.state != alert_state::resolved; }

  /// Null: there is none.
  const receiver_memory* memory_of(const std::string& receiver) const;
  const receiver_memory* memory_of_task(const task_id& notification) const;

  /// Adds one if there is none.
  receiver_memory& edit_memory_of(const std::string& receiver);

  /// True while a notification is in progress, or a receiver has yet to be sent the resolution.
  bool is_known_to_receivers() const;

  /// The repair that was begun last, while nobody knows whether it helped; one that takes too long does not count.
  const alert_repair* repair_under_way(timestamp now) const;

  /// Is it known what it is like after `time`? What is as before is not reported again: that takes some time at most.
  bool is_known_since(timestamp time, timestamp now) const;
};

/// The bytes of its document. Both parts may grow at their ends.
std::string encode_alert(const kept_alert& x);
[[nodiscard]] bool decode_alert(std::string_view bytes, kept_alert& x);

inline constexpr size_t max_story_text = 512;                     ///< bytes; longer ones are cut
inline constexpr auto repair_patience = std::chrono::minutes{10}; ///< for so long people hear nothing

} // namespace overwatch
