#pragma once

#include "actors/health/checks/monitor_book.hpp"

/// The secrets of heartbeats' ping URLs. Each is stored with its monitor, as the option `ping_token_option`.
namespace overwatch {

/// 128 random bits from the kernel, as 32 hexadecimal digits.
std::string random_ping_token();

/// Empty: `x` is null or has no token.
std::string ping_token_of(const monitor_definition* x);

/// The monitors that have this token. The time does not depend on how much of a token is right.
std::vector<std::string> monitors_with_ping_token(const monitor_book& book, std::string_view token);

/// Removes the token from a definition that a client sent, and stores it in `token` if there is one. Fails unless it is
/// the same as before, or has the form of a generated token and the monitor has a ping URL.
failure strip_ping_token(put_monitor_request& x, std::string& token);

monitor_document with_ping_token(monitor_document x, std::string token);

/// For `monitor_book::with_key`.
uint64_t ping_token_key(std::string_view token);

} // namespace overwatch
