#pragma once

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch::http::socketio {

/// In the numbers of Socket.IO (protocol 5).
enum class packet_kind : uint8_t {
  connect = 0,
  disconnect = 1,
  event = 2,
  acknowledgement = 3,
  connect_error = 4,
  binary_event = 5,
  binary_acknowledgement = 6
};

struct packet {
  packet_kind kind = packet_kind::event;
  size_t attachments = 0; ///< follow, each as a message
  std::string name_space = "/";
  std::optional<uint64_t> id; ///< of the acknowledgement that is asked for, or given
  boost::json::value data;    ///< of `connect`: an object or null; of events and acknowledgements: an array
};

/// Of one packet; more do not make sense.
inline constexpr size_t max_attachments = 64;

/// Reads what a client sends. Nothing: it is damaged, or no client sends such.
std::optional<packet> parse_packet(std::string_view text);

/// Whether each place of an attachment in `data` has one.
bool finds_attachments(const boost::json::value& data, size_t attachments);

/// The name of an event: the first value; empty when it is none, or one that clients keep for themselves.
std::string event_name(const boost::json::array& data);

/// The text of a packet as it travels in Engine.IO, with the `4` in front. `data` is JSON; empty: none. With
/// attachments events and acknowledgements are binary ones.
std::string packet_text(packet_kind kind, std::string_view name_space, std::string_view data, size_t attachments = 0,
                        std::optional<uint64_t> id = {});

} // namespace overwatch::http::socketio
