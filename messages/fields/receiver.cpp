#include "messages/fields/tables.hpp"

namespace overwatch::fields {

namespace {

bool is_receiver_paused(const receiver_record& x) { return x.pause != receiver_pause::none; }

std::optional<timestamp> managed_change_time(const receiver_record& x) {
  return x.managed ? std::optional{x.changed_at} : std::nullopt;
}

void check_receiver_option_bytes(const put_receiver_request& x, faults& out) {
  size_t bytes = 0;
  for (const auto& [name, value] : x.options)
    bytes += name.size() + value.size();
  if (bytes > max_receiver_option_bytes)
    out.push_back({"options", "may have at most " + std::to_string(max_receiver_option_bytes) + " bytes in all"});
}

} // namespace

// `config/settings/managed_receiver` describes the options.
const table<put_receiver_request>& receiver_change_fields() {
  using receiver = put_receiver_request;
  static const auto rows = {
    field<&receiver::kind>("kind", "One of the kinds that `GET /receiver-options` lists.")
      .bytes(1, max_receiver_name_bytes),
    field<&receiver::options>(
      "options", "The options that `GET /receiver-options` lists, with a header as `header.NAME`; 64 KiB in all. Null "
                 "or an empty string is the default. For a secret, `***` keeps the stored one unless the kind or the "
                 "URL's origin changes, and `secret:NAME` names a file in `notify.secrets-dir`.")
      .entries(0, max_receiver_options)
      .with_own_json(),
    field<&receiver::paused>("paused", "If omitted, it stays as it is."),
  };
  static const table<receiver> all{"receiver_change", rows, check_receiver_option_bytes};
  return all;
}

const table<receiver_record>& receiver_state_fields() {
  using receiver = receiver_record;
  static const auto rows = {
    field<&receiver::name>("name", "The receiver's name."),
    field<&receiver::kind>("kind", "How it delivers notifications."),
    field<&receiver::failing_since>("failing_since", "Null if it is not known to fail.").or_null(),
    field<&receiver::error>("error", "Why it fails.").or_null(),
    field<&receiver::managed>("managed", "False for a receiver of a configuration file, which is read-only."),
    field<&receiver::hides_managed>("hides_managed", "A managed receiver has the same name, and is not notified."),
    view<is_receiver_paused>("paused", "A paused receiver is not notified."),
    field<&receiver::pause>("paused_by", "`setting`: the leader has `notify.managed-receivers = no`.")
      .one_of(receiver_pause_names)
      .or_null(),
    view<managed_change_time>("changed_at", "Time of the last change of a managed receiver.").or_null(),
    field<&receiver::by>("by", "The access key of the last change.").or_null(),
  };
  static const table<receiver> all{"receiver_state", rows};
  return all;
}

const table<receiver_test>& receiver_test_fields() {
  static const auto rows = {
    field<&receiver_test::node>("node", "The server that was to send the notification."),
    field<&receiver_test::tested>("tested", "False if the server is unreachable."),
    field<&receiver_test::taken>("taken", "The receiver accepted the notification."),
    field<&receiver_test::answer>("answer", "The receiver's response, or the reason of the failure."),
  };
  static const table<receiver_test> all{"receiver_test", rows};
  return all;
}

} // namespace overwatch::fields
