#pragma once

#include "actors/log/replica_store.hpp"

/// The reads of published values, which may wait. Only for the source files of the replica.
namespace overwatch::replica_store {

caf::result<values_reply> wait_for_value(replica_pointer self, const values_request& x);
void answer_value_waits(replica_pointer self, const applied_entry& entry);
void expire_value_waits(replica_pointer self);

} // namespace overwatch::replica_store
