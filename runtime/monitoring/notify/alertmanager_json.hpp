#pragma once

#include "runtime/monitoring/notify/alert_message.hpp"

#include <cstdint>
#include <map>
#include <string>

/// Alerts in the two forms of Alertmanager: what it sends to webhooks, and what its API takes.
namespace overwatch {

using label_map = std::map<std::string, std::string>;

/// `standard` is the option `standard-severities`: the label `severity` is the urgency, `state` is the alert's own
/// severity, and each tag is a label `tag_NAME`.
enum class label_style : uint8_t { released, standard };

/// What an alert is to Alertmanager: no value, time or place that may change while it is open. With another severity it
/// is another alert there.
label_map labels_of(const alert_record& x, health_status severity, label_style style = label_style::released,
                    const alert_context& context = {});

/// As Alertmanager names a set of labels: 16 digits.
std::string fingerprint_of(const label_map& labels);

/// The body of a webhook, version 4. `api`: the address of this node's API; may be empty. Fingerprints are those of
/// the released labels, so an alert that is open while the style or its tags change is still resolved.
std::string webhook_body(const alert_message& x, const std::string& api, label_style style = label_style::released);

/// What `POST /api/v2/alerts` takes. Firing alerts end four minutes after `now` unless they are said again. An alert
/// that the receiver last got with another severity is also resolved with that one.
std::string alertmanager_body(const alert_message& x, timestamp now, const std::string& api,
                              label_style style = label_style::released);

inline constexpr std::chrono::minutes alertmanager_patience{4};
inline constexpr std::chrono::minutes alertmanager_echo{5};

} // namespace overwatch
