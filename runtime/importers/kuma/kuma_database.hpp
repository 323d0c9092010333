#pragma once

#include <cstdint>
#include <map>
#include <stdexcept>
#include <string>
#include <vector>

namespace overwatch::cli {

/// A row of a table, or the settings of a notification channel. A missing column and NULL are empty.
struct kuma_row {
  std::map<std::string, std::string> values;

  std::string text(const std::string& column) const;
  std::string trimmed(const std::string& column) const;
  double number(const std::string& column, double otherwise = 0) const;
  int64_t integer(const std::string& column, int64_t otherwise = 0) const;
  bool is_set(const std::string& column) const { return text(column) == "true" || number(column) != 0; }
};

/// The tables that hold configuration, each in the order of its ids. A table that the version lacks is empty.
struct kuma_database {
  std::vector<kuma_row> monitors, notifications, monitor_notifications, proxies, tags, monitor_tags;
  std::vector<kuma_row> status_pages, groups, monitor_groups, maintenances, settings;
  bool may_lack_wal = false; ///< it uses a write-ahead log, and none is beside it
};

/// Kuma may be running. Reads at most 100,000 rows per table and 64 MiB in all. Throws `command_failure`.
kuma_database read_kuma_database(const std::string& path);

/// Thrown by the conversion of one entry; `what()` is the reason why it is left out.
struct kuma_omission : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// The members of a JSON object as text. Throws `kuma_omission`, which names `subject`, if `json` is something else.
kuma_row kuma_object(const std::string& json, const std::string& subject);

} // namespace overwatch::cli
