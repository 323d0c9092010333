#include "http/compat/compat_service.hpp"
#include "http/compat/socketio/engine.hpp"
#include "http/compat/socketio/engine_answers.hpp"

namespace overwatch::http {

namespace {

response ask_engine(service& s, const request& x) {
  auto out = compat_of(s).live->get(x);
  if (!out.later)
    return out;
  auto permit = s.long_ones.enter();
  if (!permit)
    return too_many_long_requests();
  out.later = [later = std::move(out.later), held = std::make_shared<long_requests::permit>(std::move(*permit))](
                const client_ptr& client) { later(client); };
  return out;
}

response tell_engine(service& s, const request& x) { return compat_of(s).live->post(x); }

response refuse_put(service&, const request&) { return socketio::refuse(socketio::fault::bad_method); }

} // namespace

// A key may come later than the first request, in what a client says of itself when it enters a namespace. Polls are
// served promptly, so that the one that a client gave up comes before its next.
std::vector<route> socketio_routes() {
  return {
    route{"GET", "/socket.io/", needs::nothing, ask_engine}
      .ignores_unknown_parameters()
      .with_fast_path(ask_engine)
      .untimed(),
    route{"POST", "/socket.io/", needs::nothing, tell_engine}
      .ignores_unknown_parameters()
      .with_body_size(body_size::session)
      .unaudited()
      .with_fast_path(tell_engine),
    route{"PUT", "/socket.io/", needs::nothing, refuse_put}.ignores_unknown_parameters().unaudited(),
  };
}

} // namespace overwatch::http
