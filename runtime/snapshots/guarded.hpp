#pragma once

#include "runtime/snapshots/snapshot_records.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <exception>
#include <string>

namespace overwatch::snapshots {

inline trouble trouble_of(const bundle_error& x) {
  const auto message =
    "the snapshot database (" + std::string{database_name} + " in snapshots.directory) failed: " + x.what();
  if (x.cause() == bundle_error::kind::no_space)
    return {ec::no_space, message + "; free some space and try again", true};
  if (x.cause() == bundle_error::kind::damaged)
    return {ec::internal, message + "; to discard all file snapshots, stop the node and remove that directory", false};
  return {ec::unavailable, message + "; check the disk, and that no other node uses the directory", true};
}

/// Runs `body`; what it throws becomes a failure.
template <class Body>
failure guarded(Body body, bool* retryable = nullptr) {
  failure result;
  auto again = true;
  try {
    body();
  } catch (const trouble& x) {
    result = x.reason();
    again = x.retryable();
  } catch (const bundle_error& x) {
    result = trouble_of(x).reason();
    again = trouble_of(x).retryable();
  } catch (const std::exception& x) { // no memory, above all
    result = {ec::internal, "/snapshot/files", std::string{"the snapshot failed: "} + x.what()};
  }
  if (retryable != nullptr)
    *retryable = result && again;
  return result;
}

} // namespace overwatch::snapshots
