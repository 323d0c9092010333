#pragma once

#include "actors/health/alerts/alert_book.hpp"
#include "actors/state/log/command.hpp"

#include <array>
#include <set>
#include <string>
#include <string_view>

namespace overwatch {

inline constexpr std::string_view document_resource_type = "document";

/// True for the alert about an unreadable document.
inline bool is_document_alert(const alert_record& x) {
  return x.resource_type == document_resource_type && x.monitor.empty() && x.metric.empty();
}

/// Raises an alert for each stored document that cannot be decoded, because what it defined is no longer in force. The
/// alert is resolved when the document is replaced or removed.
class unreadable_documents {
public:
  /// The kinds that the health manager reads only to check them.
  static constexpr std::array<document_kind, 4> checked_kinds{document_kind::gate, document_kind::rule,
                                                              document_kind::access, document_kind::rollout};

  /// False only for an unreadable document of one of `checked_kinds`.
  static bool can_decode(document_kind kind, std::string_view name, std::string_view value);

  /// Records the newest state of a document; a removed one is readable. True if that changes anything.
  bool set(document_kind kind, const std::string& name, bool readable);

  /// Brings the alerts up to date. Call it once all documents are loaded, and after each change.
  void report(alert_book& alerts, timestamp now) const;

private:
  std::set<std::string> names_;
};

} // namespace overwatch
