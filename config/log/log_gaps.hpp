#pragma once

#include <spdlog/async_logger.h> // the next header needs it
#include <spdlog/details/thread_pool.h>
#include <spdlog/sinks/sink.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace overwatch {

/// Returns a sink that passes all lines on to `target`, and adds a line where the queue of `pool` has dropped some.
/// `describe` renders that line for their number. While the queue keeps overflowing, there is one such line per second.
/// Only the thread of `pool` may use the sink.
std::shared_ptr<spdlog::sinks::sink> report_log_gaps(std::shared_ptr<spdlog::sinks::sink> target,
                                                     spdlog::details::thread_pool& pool,
                                                     std::function<std::string(uint64_t)> describe);

} // namespace overwatch
