#include "messages/fields/tables.hpp"

namespace overwatch::fields {

namespace {

constexpr size_t silence_reason_bytes = 1'024;

template <std::string silence::*Member>
row pattern_field(std::string_view name, std::string_view text) {
  return field<Member>(name, text).bytes(0, task_limits::path_bytes).or_null();
}

void check_silence_end(const silence& x, faults& out) {
  if (!x.ends_at && x.hours.empty())
    out.push_back({"ends_at", "a silence requires ends_at, or hours if it recurs", true});
  if (x.ends_at && *x.ends_at <= x.starts_at)
    out.push_back({"ends_at", "the silence ends before it starts"});
}

} // namespace

const table<silence>& silence_fields() {
  static const auto rows = {
    pattern_field<&silence::monitor>("monitor", "Pattern for the monitor name."),
    pattern_field<&silence::resource_type>("resource_type", "Pattern for the resource type."),
    pattern_field<&silence::resource_id>("resource_id", "Pattern for the resource id."),
    pattern_field<&silence::metric>("metric", "Pattern for the metric."),
    pattern_field<&silence::node>("node", "Pattern for the node that reports the alert."),
    field<&silence::reason>("reason", "The reason.").bytes(1, silence_reason_bytes).required(),
    field<&silence::by>("by", "Who sets the silence.").bytes(0, task_limits::label_bytes).or_null(),
    field<&silence::starts_at>("starts_at", "The start; default: now.").takes_null(),
    field<&silence::ends_at>("ends_at", "Required unless `hours` is set.").or_null(),
    field<&silence::hours>("hours", "Recurring time windows; empty: always.")
      .of(window_fields())
      .entries(0, max_windows),
    field<&silence::time_zone>("time_zone", "The IANA time zone of `hours`.").bytes(1, task_limits::label_bytes),
  };
  static const table<silence> all{"silence", rows, check_silence_end};
  return all;
}

const table<silence_record>& silence_state_fields() {
  static const auto rows = {
    field<&silence_record::name>("name", "The silence's name."),
    field<&silence_record::active>("active", "Whether the silence applies now."),
  };
  static const table<silence_record> all{"silence_state", rows};
  return all;
}

} // namespace overwatch::fields
