#pragma once

#include "actors/interfaces/actors.hpp"

namespace overwatch {

class unread_events_slot;

struct event_hub_options {
  std::string node;                    ///< its name
  size_t max_events = 16'384;          ///< kept for readers that come back
  size_t max_bytes = 32ULL << 20;      ///< about
  size_t max_rule_events = 100'000;    ///< older ones that are kept until the rules have evaluated them
  size_t max_rule_bytes = 64ULL << 20; ///< likewise
  size_t max_waiting_readers = 10'000;
  milliseconds tick_interval{100};       ///< waits end with this accuracy
  milliseconds gather_interval{100};     ///< events that are not in the log go to other nodes this often, or
  size_t max_gathered_events = 512;      ///< when there are so many,
  size_t max_gathered_bytes = 256 << 10; ///< or about so many bytes
  uint32_t max_batches = 32; ///< to one node within `interest_interval`; what is more is dropped and counted
  milliseconds interest_interval{1'000}; ///< a hub with readers tells the others this often that it has some
  milliseconds interest_lasts{3'000};    ///< and counts as having some for this long; its readers count for as long
  std::shared_ptr<unread_events_slot> unread{}; ///< null: the events that rules have not evaluated end with the hub
};

event_hub_actor spawn_event_hub(caf::actor_system& system, event_hub_options options);

} // namespace overwatch
