#pragma once

#include "config/fs/owned_fd.hpp"
#include "messages/steps.hpp"

#include <string>

/// The message ids of `overwatch signal`. Each send is a process of its own, so the sends of a step's command are
/// counted in a file in the memory of `overwatch step`.
namespace overwatch::cli {

/// Begins the count of one try, for the processes that are started while the result is open.
owned_fd count_sends_of_step();

/// Derives the id from the key of the surrounding step or undo. Elsewhere in a named command, its attempt chooses.
std::string message_id_of_send(const signal_request& x);

} // namespace overwatch::cli
