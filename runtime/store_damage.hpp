#pragma once

#include "runtime/storage/store_scrubber.hpp"

#include <memory>
#include <string>

/// How a node reports what the scrubber of its store finds.
namespace overwatch {

/// Starts a scrubber that logs its findings. `db` must outlive it.
std::unique_ptr<store_scrubber> start_scrubber(rocks_store& db);

/// The predicate of a sentence about the node, with the remedy. It is empty if no damage is known. Thread-safe.
std::string describe_damage(const store_scrubber& scrubber);

} // namespace overwatch
