#pragma once

#include "http/compat/import/reader.hpp"
#include "http/api/service.hpp"

#include <optional>
#include <vector>

namespace overwatch::http {

/// What became of one task of a request: exactly one of `task` and `refusal`.
struct import_entry {
  std::optional<imported_task> task;
  problem refusal;
  import_source from = import_source::overwatch;
  bool known = false; ///< it was here before
};

/// Says which of them are here already. The answer when that is not to be had.
std::optional<response> look_up_tasks(service& s, std::vector<import_entry>& entries);

/// Has them stored. Each may stand before its parents; one that is to run and has a parent that is neither here nor
/// among them is refused, since it would fail. The answer when the runtime cannot take them: then some may be stored.
std::optional<response> store_tasks(service& s, std::vector<import_entry>& entries);

} // namespace overwatch::http
