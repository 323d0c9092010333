#include "http/compat/heady/desk.hpp"

namespace overwatch::http::heady {

namespace {

constexpr milliseconds patience{5'000};

} // namespace

desk::desk(const heady_options& options, bridge& gateway)
  : machine{options, [&gateway, usual = options.interval]() -> std::optional<watch_terms> {
              auto terms = ask_terms(gateway, usual, patience);
              return terms ? std::optional{*terms} : std::nullopt;
            }} {}

caf::expected<watch_terms> ask_terms(bridge& gateway, milliseconds usual, milliseconds timeout) {
  auto reply = gateway.ask<monitors_reply>(monitors_request{"system"}, timeout);
  if (!reply)
    return std::move(reply.error());
  auto out = usual_terms(usual);
  if (reply->monitors.empty()) {
    out.running = false; // somebody removed it
    return out;
  }
  const auto& monitor = reply->monitors.front();
  auto is_shipped = monitor.created_at == timestamp{};
  out.running = (out.running || !is_shipped) && !monitor.definition.paused;
  if (!is_shipped)
    out.interval = monitor.definition.interval;
  return out;
}

} // namespace overwatch::http::heady
