#pragma once

#include "config/monitors/alert_selectors.hpp"
#include "http/api/service.hpp"
#include "http/json/json_text.hpp"
#include "messages/alert.hpp"

#include <optional>
#include <string>
#include <vector>

namespace overwatch::http {

/// Everything that can raise an alert, as read at one moment: monitors with their resources, schedules, receivers, and
/// the resources of open alerts. It shows what a silence applies to. Immutable.
class silence_scope {
public:
  /// Nothing if the leader does not report them in time. Blocks.
  static std::optional<silence_scope> read(service& s);

  /// Adds the member `matches`, and with `warns` also `warnings` if there are any.
  void describe(const silence& what, bool warns, object_writer& json) const;

private:
  /// The fields of an alert that a silence selects by.
  struct possible_alert {
    std::string monitor{}, resource_type{}, resource_id{}, metric{}, node{};
  };

  struct subject {
    std::string_view kind; ///< monitor, schedule or resource
    alert_source source;
    std::vector<possible_alert> alerts;
    bool is_on_any_node = false; ///< the node of its alerts is not known beforehand
  };

  static bool applies(const silence& what, const subject& x);

  std::vector<subject> subjects_;
};

} // namespace overwatch::http
