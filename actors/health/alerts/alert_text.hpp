#pragma once

#include "messages/alert.hpp"
#include "messages/monitor.hpp"

#include <string>

/// What alerts say to people.
namespace overwatch {

/// "disk_usage_percent of filesystem /var is 96.2 %, at or above 95 %"
std::string sentence_of(const resource_state& resource, const metric_reading& reading);

/// Of the resource as a whole: "service web: connection refused"
std::string sentence_of(const resource_state& resource);

/// Why an open alert that had data has none now; its message is then the last known problem. Null: it does not apply.
const alert_entry* data_loss_of(const alert_record& x);

/// At most so many bytes of it; never a part of a character.
std::string cut(std::string text, size_t bytes);

/// "service web"
std::string title_of(const std::string& resource_type, const std::string& resource_id);

/// The problem of a heartbeat is one line, followed by the end of the failed run's output. Removes that output from `x`
/// and returns it.
std::string take_run_output(resource_state& x);

/// A value with its unit, in a larger one where that is easier to read: `96.25 %`, `2 d 7 h`, `1.5 GB`.
std::string amount_text(double value, const std::string& unit);

/// The reading's unit, or else the one that ends the metric's name, as in `size_bytes`. Only for display.
std::string shown_unit(const metric_reading& x);

/// The metric's name for a sentence with `amount_text`: without a suffix such as `_s` if that shows another unit.
std::string metric_label(const metric_reading& x);

} // namespace overwatch
