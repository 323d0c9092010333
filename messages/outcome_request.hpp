#pragma once

#include "messages/worker.hpp"

namespace overwatch {

/// Whether an outcome has more than a `finish_request` can carry.
inline bool needs_sync(const worker_outcome& x) { return x.released || x.retry_after || x.percent; }

} // namespace overwatch
