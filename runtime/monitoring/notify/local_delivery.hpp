#pragma once

#include "runtime/monitoring/notify/alertmanager_json.hpp"
#include "runtime/monitoring/notify/courier.hpp"

/// Receivers on this machine.
namespace overwatch {

/// Gives the message to a command: JSON on standard input, which has `title` and `text` beside what a webhook gets.
/// Exit status 0: it is taken.
delivery run_command(const std::string& name, const named_command& command, const alert_message& x,
                     const std::string& api, label_style style, const stop_signal& stop);

/// One line for each alert. Waits up to 20 s in all for a syslog service that reads slowly.
delivery write_syslog(const alert_message& x, const stop_check& stop, const std::string& socket_path = "/dev/log");

/// What is written for an alert: `<priority>overwatch[pid]: text`.
std::string syslog_line(const alert_record& x, const alert_context& context = {});

} // namespace overwatch
