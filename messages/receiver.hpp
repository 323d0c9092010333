#pragma once

#include "messages/delivery.hpp"
#include "messages/envelope.hpp"
#include "messages/task_id.hpp"
#include "messages/time.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Managed receivers, which the cluster stores, and tests of receivers on all servers.
///
/// `options` have the names and the text forms of a receiver's options in the configuration file, such as `30s` and
/// `a,b`. A header is `header.NAME`. No reply contains a secret: it reads as `***`, and sending that back keeps it.
namespace overwatch {

inline constexpr size_t max_managed_receivers = 50;
inline constexpr size_t max_receiver_name_bytes = 64;
inline constexpr size_t max_receiver_options = 64;
inline constexpr size_t max_receiver_option_bytes = 65'536; ///< of all names and values together

/// Why a managed receiver is sent no notifications. Append only.
enum class receiver_pause : uint8_t {
  none,
  user,
  restore, ///< the store was restored from a backup
  setting  ///< the leader has `notify.managed-receivers = no`
};
inline constexpr std::array<std::string_view, 4> receiver_pause_names{"none", "user", "restore", "setting"};
inline std::string_view name_of(receiver_pause x) { return receiver_pause_names.at(static_cast<size_t>(x)); }

struct receiver_record {
  std::string name;
  std::string kind{};
  std::map<std::string, std::string> options{}; ///< those that were set; of a configured receiver, only its routing
  bool managed = false;                         ///< false: it is in the leader's configuration file
  bool hides_managed = false;                   ///< a managed receiver has the same name, and is not in force
  receiver_pause pause = receiver_pause::none;
  task_id revision{}; ///< differs after each change; nil unless it is managed
  timestamp changed_at{};
  std::string by{};
  std::optional<timestamp> failing_since{}; ///< none: it is not known to fail
  std::string error{};                      ///< why it fails
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, receiver_record& x) {
  return in_envelope(f, {}, x.name, x.kind, x.options, x.managed, x.hides_managed, x.pause, x.revision, x.changed_at,
                     x.by, x.failing_since, x.error);
}

/// Reads the receivers by which the leader routes, and the paused ones.
struct receivers_request {
  static constexpr bool only_reads = true;
  std::string name{}; ///< empty: all
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, receivers_request& x) {
  return in_envelope(f, {}, x.name);
}

struct receivers_reply {
  std::vector<receiver_record> receivers; ///< by name
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, receivers_reply& x) {
  return in_envelope(f, {}, x.receivers);
}

/// Creates or changes a managed receiver. Fails with `invalid` and the field, with `not_found` if a partial change
/// finds no receiver, and with `conflict` if the configuration owns the name or `expected` is not met.
struct put_receiver_request {
  std::string name;
  std::string kind{};                           ///< may be empty in a partial change
  std::map<std::string, std::string> options{}; ///< an empty value stands for the default
  std::optional<bool> paused{};                 ///< none: it stays as it is
  bool is_partial = false;                      ///< the options that are not named stay as they are
  bool dry_run = false;                         ///< validates, and stores nothing
  std::optional<task_id> expected{};            ///< applies only to this revision; nil: only if there is none
  std::string by{};
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, put_receiver_request& x) {
  return in_envelope(f, {}, x.name, x.kind, x.options, x.paused, x.is_partial, x.dry_run, x.expected, x.by);
}

struct put_receiver_reply {
  receiver_record receiver;
  std::vector<std::string> changed{}; ///< `kind`, `paused` and options; a secret that was sent always counts
  std::vector<std::string> warnings{};
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, put_receiver_reply& x) {
  return in_envelope(f, {}, x.receiver, x.changed, x.warnings);
}

/// Removes a managed receiver and cancels its notifications. Fails with `not_found` or `conflict`.
struct remove_receiver_request {
  std::string name;
  std::optional<task_id> expected{}; ///< applies only to this revision
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, remove_receiver_request& x) {
  return in_envelope(f, {}, x.name, x.expected);
}

/// Sends a test notification from every server, also to a paused receiver. If no server could send it, the request
/// fails with the reason: `invalid`, `not_found`, or `overloaded` after too many tests.
struct test_receiver_request {
  std::string name;
  task_id revision{};                           ///< each server waits briefly until it has applied it; nil: any
  std::string kind{};                           ///< of a draft, which is tested instead of the receiver; empty: none
  std::map<std::string, std::string> options{}; ///< of the draft; `***` is the secret of the stored receiver
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, test_receiver_request& x) {
  return in_envelope(f, {}, x.name, x.revision, x.kind, x.options);
}

struct receiver_test {
  std::string node;
  bool tested = false;  ///< false: the server is unreachable
  bool taken = false;   ///< the receiver accepted the notification
  std::string answer{}; ///< the receiver's response, or the reason of the failure
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, receiver_test& x) {
  return in_envelope(f, {}, x.node, x.tested, x.taken, x.answer);
}

struct test_receiver_reply {
  std::vector<receiver_test> servers; ///< by name
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, test_receiver_reply& x) {
  return in_envelope(f, {}, x.servers);
}

/// Reads what the configuration of each reachable server sets for receivers, so that differences can be found.
struct receiver_files_request {
  static constexpr bool only_reads = true;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, receiver_files_request&) {
  return in_envelope(f, {});
}

struct receiver_file {
  std::string node;
  std::map<std::string, std::string> fingerprints{}; ///< by setting, such as `receivers.ops`; they cover secrets too
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, receiver_file& x) {
  return in_envelope(f, {}, x.node, x.fingerprints);
}

struct receiver_files_reply {
  std::vector<receiver_file> servers;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, receiver_files_reply& x) {
  return in_envelope(f, {}, x.servers);
}

} // namespace overwatch
