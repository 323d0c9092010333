#pragma once

#include "http/compat/socketio/application.hpp"

#include <memory>

namespace overwatch::http {
struct service;
}

namespace overwatch::http::heady {

/// What Heady's clients are told over Socket.IO, and what they can ask for there: docs/heady.md. Make it before
/// `compat_of(s).heady_desk.machine` starts; `s` outlives it.
std::shared_ptr<socketio::application> make_live(service& s);

} // namespace overwatch::http::heady
