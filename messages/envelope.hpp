#pragma once

#include "messages/error_code.hpp"

#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>

#include <cstdint>
#include <string>
#include <type_traits>
#include <vector>

/// The versioned envelope of every message since protocol 8: its version, the oldest version that can read it, and its
/// fields with their length.
///
/// To extend a message, append fields and raise `version`. A reader skips fields that it does not know, and leaves
/// those that are missing at their defaults. Raise `oldest_reader` too if a reader must not ignore the new fields.
namespace overwatch {

struct envelope_header {
  uint8_t version = 1;
  uint8_t oldest_reader = 1;
};

/// Fails with `invalid` if a reader of `own` must not read a message with the header `received`.
inline caf::error check_readable(envelope_header received, envelope_header own) {
  if (received.oldest_reader > own.version)
    return make_error(ec::invalid, "the message needs a newer version of Overwatch");
  return caf::none;
}

/// The body of an `inspect` function. Inspectors other than CAF's serializers see only the fields.
template <class Inspector, class... Fields>
Inspector::result_type in_envelope(Inspector& f, envelope_header own, Fields&... fields) {
  if constexpr (std::is_base_of_v<caf::serializer, Inspector>) {
    std::vector<char> bytes;
    if (auto error = caf::binary_serializer{f.context(), bytes}(fields...))
      return error;
    std::string body{bytes.begin(), bytes.end()};
    return f(own.version, own.oldest_reader, body);
  } else if constexpr (std::is_base_of_v<caf::deserializer, Inspector>) {
    envelope_header received;
    std::string body;
    if (auto error = f(received.version, received.oldest_reader, body))
      return error;
    auto error = check_readable(received, own);
    caf::binary_deserializer source{f.context(), body.data(), body.size()};
    auto read = [&](auto& field) {
      if (!error && source.remaining() > 0)
        error = source(field);
    };
    (read(fields), ...);
    return error;
  } else {
    return f(fields...);
  }
}

} // namespace overwatch
