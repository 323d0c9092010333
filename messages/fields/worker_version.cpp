#include "messages/fields/tables.hpp"

#include "messages/worker.hpp"

namespace overwatch::fields {

namespace {

using named_version = decltype(worker_versions_reply::versions)::value_type;

std::string_view name_of_version(const named_version& x) { return x.first; }

const table<named_version>& worker_version_fields() {
  constexpr auto usage = &named_version::second;
  static const auto rows = {
    view<name_of_version>("version", "As its workers report it."),
    field<usage, &version_usage::workers>("workers", "Attached workers."),
    field<usage, &version_usage::running>("running", "Attempts on its workers."),
    field<usage, &version_usage::pinned>("pinned",
                                         "Unfinished tasks and rollbacks that are pinned to it, running or not."),
    field<usage, &version_usage::task_types>("task_types", "The task types that its workers serve."),
    field<usage, &version_usage::retired_types>("retired_types", "The task types of which it gets only pinned tasks."),
    field<usage, &version_usage::retired_at>("retired_at", "When it was retired; null if it is not.").or_null(),
  };
  static const table<named_version> all{"worker_version", rows};
  return all;
}

} // namespace

const table<worker_versions_reply>& worker_versions_fields() {
  static const auto rows = {
    field<&worker_versions_reply::versions>("versions", "Sorted by version.").of(worker_version_fields()),
    field<&worker_versions_reply::drained_workers>("drained_workers", "The names that are drained."),
  };
  static const table<worker_versions_reply> all{"worker_versions", rows};
  return all;
}

const table<retire_version_reply>& retired_version_fields() {
  static const auto rows = {
    field<&retire_version_reply::retired_types>("retired_types", "Of these it gets only pinned tasks."),
    field<&retire_version_reply::kept_types>("kept_types", "The other task types of its workers."),
  };
  static const table<retire_version_reply> all{"retired_version", rows};
  return all;
}

const table<drain_worker_request>& worker_name_fields() {
  static const auto rows = {
    field<&drain_worker_request::name>("name", "The name.").bytes(1, worker_limits::name_bytes).required(),
  };
  static const table<drain_worker_request> all{"worker_name", rows};
  return all;
}

} // namespace overwatch::fields
