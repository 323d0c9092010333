#pragma once

#include "http/api/service.hpp"

namespace overwatch::http {

/// Submits a task whose type its client may have invented: it is declared when nobody knows it, so that a worker can
/// come for it.
caf::expected<submit_receipt> submit_of_any_type(service& s, const submission& task);

} // namespace overwatch::http
