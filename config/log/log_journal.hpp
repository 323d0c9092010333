#pragma once

#include "config/log/log_format.hpp"

#include <spdlog/sinks/sink.h>

#include <memory>
#include <string>
#include <string_view>

/// Lines for systemd's journal, which keeps what they say as fields: `journalctl OVERWATCH_TASK=<id>`.
namespace overwatch {

/// True when what a program writes to this descriptor ends in the journal, as `stream` (JOURNAL_STREAM) says.
bool leads_to_journal(int descriptor, std::string_view stream);

/// Of this process's standard error.
bool standard_error_leads_to_journal();

/// What a plain line on standard error begins with, so that the journal knows how bad it is. Empty when it does not
/// lead there.
std::string journal_mark(severity level);

/// An entry as the journal's socket takes it: the message as people read it, priority, component, and a field for each
/// of the record's, as OVERWATCH_<NAME>.
std::string journal_entry(const log_record& record);

/// Sends entries to the journal. One that cannot be sent goes to standard error as a line.
std::shared_ptr<spdlog::sinks::sink> make_journal_sink(const std::string& socket = "/run/systemd/journal/socket");

} // namespace overwatch
