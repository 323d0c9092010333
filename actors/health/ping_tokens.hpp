#pragma once

#include "actors/health/monitor_book.hpp"

/// The secrets of heartbeats' ping URLs. Each is stored with its monitor, as the option `ping_token_option`.
namespace overwatch {

/// 128 random bits from the kernel, as 32 hexadecimal digits.
std::string random_ping_token();

/// Empty: `x` is null or has no token.
std::string ping_token_of(const monitor_definition* x);

/// Removes the token from a definition that a client sent. Fails if it is not the `stored` one.
failure strip_ping_token(monitor_definition& x, const std::string& stored);

monitor_document with_ping_token(monitor_document x, std::string token);

} // namespace overwatch
