#include "messages/steps.hpp"

#include "messages/codec.hpp"

/// How extensions travel inside the released members of step messages. Each list of extensions may grow at its end.
namespace overwatch {

namespace {

// Follows a record's `signal`, which released workers do not read. It is not valid UTF-8.
constexpr std::string_view record_extension_marker{"\0\xFF\x01", 3};

// Older nodes refuse a write of this kind. Its `signal` has the real kind and signal, and the extensions.
constexpr auto extended_write_kind = static_cast<step_kind>(0x7F);

template <class Step>
bool has_key_details(const Step& x) {
  return !x.scope.is_nil() || x.refused;
}

template <class Coder, class Step>
bool code_key_details(Coder& coder, Step& x) {
  if constexpr (Coder::writes_state)
    return coder.rest().empty() || coder(x.scope, x.refused);
  else
    return !has_key_details(x) || coder(x.scope, x.refused);
}

bool has_step_reports(const step_record& x) {
  return x.undo_skipped || x.unreached || x.deferred || has_key_details(x);
}

// A record without reports has the bytes that older replicas store.
template <class Coder, class Record>
bool code_record_extensions(Coder coder, Record& x) {
  if (!coder(x.note, x.is_final, x.in_doubt, x.position, x.message_id))
    return false;
  if constexpr (Coder::writes_state)
    return coder.rest().empty() || (coder(x.undo_skipped, x.unreached) &&
                                    (coder.rest().empty() || (coder(x.deferred) && code_key_details(coder, x))));
  else
    return !has_step_reports(x) ||
           (coder(x.undo_skipped, x.unreached) &&
            ((!x.deferred && !has_key_details(x)) || (coder(x.deferred) && code_key_details(coder, x))));
}

template <class Coder, class Write>
bool code_write_extensions(Coder coder, Write& x) {
  if (!coder(x.kind, x.signal, x.operation, x.note, x.is_final, x.in_doubt, x.position, x.group))
    return false;
  if constexpr (Coder::writes_state)
    return coder.rest().empty() ||
           (coder(x.deferred, x.keep_locks) && code_key_details(coder, x) && (coder.rest().empty() || coder(x.pins)));
  else if (x.pins)
    return coder(x.deferred, x.keep_locks, x.scope, x.refused, x.pins);
  else
    return (!x.deferred && !x.keep_locks && !has_key_details(x)) ||
           (coder(x.deferred, x.keep_locks) && code_key_details(coder, x));
}

} // namespace

std::string packed_signal(const step_record& x) {
  auto bytes = x.signal;
  if (x.note.empty() && !x.is_final && !x.in_doubt && x.position == 1 && x.message_id.empty() && !has_step_reports(x))
    return bytes;
  bytes += record_extension_marker;
  code_record_extensions(encoder{bytes}, x);
  return bytes;
}

void unpack_extensions(step_record& x) {
  const auto marker = x.signal.find(record_extension_marker);
  if (marker == std::string::npos)
    return;
  code_record_extensions(decoder{std::string_view{x.signal}.substr(marker + record_extension_marker.size())}, x);
  x.signal.resize(marker);
}

bool is_extended(const step_write& x) {
  return x.kind > step_kind::undo || x.operation != step_operation::put || !x.note.empty() || x.is_final.has_value() ||
         x.in_doubt || x.position != 0 || x.group != 0 || x.deferred || x.keep_locks || has_key_details(x) || x.pins;
}

std::pair<step_kind, std::string> packed_kind_and_signal(const step_write& x) {
  if (!is_extended(x))
    return {x.kind, x.signal};
  std::string bytes;
  code_write_extensions(encoder{bytes}, x);
  return {extended_write_kind, std::move(bytes)};
}

void unpack_extensions(step_write& x) {
  if (x.kind != extended_write_kind)
    return;
  const auto bytes = std::exchange(x.signal, {});
  if (!code_write_extensions(decoder{bytes}, x))
    x.kind = extended_write_kind; // the gateway refuses it
}

// Older nodes refuse a signal without a name.
std::pair<std::string, std::string> packed_name_and_data(const signal_request& x) {
  if (x.message_id.empty() && !x.name.empty())
    return {x.name, x.data};
  std::string bytes;
  encoder{bytes}(x.name, x.data, x.message_id);
  return {std::string{}, std::move(bytes)};
}

void unpack_extensions(signal_request& x) {
  if (!x.name.empty())
    return;
  const auto bytes = std::exchange(x.data, {});
  if (!decoder{bytes}(x.name, x.data, x.message_id))
    x.name.clear(); // the gateway refuses it
}

} // namespace overwatch
