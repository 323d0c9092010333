#include "http/status/status_routes.hpp"

#include "http/api/service.hpp"
#include "http/auth/door_caller.hpp"
#include "http/auth/shared_address.hpp"
#include "http/status/public_status.hpp"
#include "http/status/status_assets.hpp"
#include "http/status/status_views.hpp"
#include "http/transport/response.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace overwatch::http {

namespace {

constexpr uint32_t status_requests_per_minute = 300; // of one address
constexpr std::string_view status_html_type = "text/html; charset=utf-8";

response status_document(std::string_view type, std::string body) {
  response out;
  out.content_type = type;
  out.body = std::move(body);
  out.cache = "max-age=5, must-revalidate";
  out
    .header("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; "
                                       "connect-src 'self'; form-action 'none'; base-uri 'none'")
    .header("X-Content-Type-Options", "nosniff");
  return out;
}

// The views get null if the status cannot be read. The cause is withheld, because it may name nodes and addresses.
using status_view = response (*)(const rendered_status*, const request&, std::string_view title);

response unpublished_as_json(std::string_view /*unused*/) {
  return error_response(404, "not_found", "no status page is published; give a monitor the option public-name");
}

response unpublished_as_html(std::string_view title) {
  auto out = status_document(status_html_type, unpublished_html(title));
  out.status = 404;
  out.cache = "no-store";
  return out;
}

template <status_view View, response (*Unpublished)(std::string_view title) = unpublished_as_json>
response serve_status(service& s, const request& x) {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-static-cast-downcast): the server passes a status_service to all routes
  auto& state = static_cast<status_service&>(s);
  const auto quota = state.status_visitors.take(shared_address(x.who.address), status_requests_per_minute);
  if (!quota.allowed) {
    const auto message =
      "rate limit exceeded: more than " + std::to_string(status_requests_per_minute) + " status requests per minute";
    return error_response(problem{429, "rate_limited", message, {}, std::max(quota.seconds_to_next, 1U)});
  }
  const auto configuration = s.options.configuration();
  const auto current = state.status.get(s.gateway, configuration->status_title);
  if (current && current->status.services.empty())
    return Unpublished(configuration->status_title);
  return View(current.get(), x, configuration->status_title);
}

response status_as_html(const rendered_status* current, const request& /*unused*/, std::string_view title) {
  if (current != nullptr)
    return status_document(status_html_type, current->html);
  auto out = status_document(status_html_type, status_html({}, title));
  out.status = 503;
  out.cache = "no-store";
  return out;
}

response status_as_json(const rendered_status* current, const request& /*unused*/, std::string_view /*unused*/) {
  if (current == nullptr)
    return error_response(503, "unavailable", "the status is unknown: it cannot be read at the moment; try again");
  return status_document("application/json", current->json);
}

// An unknown status is a 200 here, because image proxies do not pass error responses on.
response status_as_badge(const rendered_status* current, const request& x, std::string_view /*unused*/) {
  if (current == nullptr)
    return status_document("image/svg+xml", status_badge("status", public_state::unknown));
  const std::string name = x.parameters.text("service");
  const auto state = public_state_of(current->status, name);
  if (!state)
    return error_response(404, "not_found", "the status page has no service with this display name");
  return status_document("image/svg+xml", status_badge(name.empty() ? "status" : name, *state));
}

// The target is relative, so it keeps the path prefix of a proxy.
response redirect_to_status(service& /*unused*/, const request& /*unused*/) {
  return error_response(307, "moved", "the status page is at ../status").header("Location", "../status");
}

response send_status_style(service& /*unused*/, const request& /*unused*/) {
  return status_document("text/css; charset=utf-8", std::string{status_style});
}

response send_status_script(service& /*unused*/, const request& /*unused*/) {
  return status_document("text/javascript; charset=utf-8", std::string{status_script});
}

} // namespace

// The badge ignores unknown query parameters, which sites append to bypass image caches.
std::vector<route> public_status_routes() {
  std::vector<route> rows{
    route{"GET", "/status/summary.json", needs::nothing, serve_status<status_as_json>}
      .named("getPublicStatus", "Get the public status")
      .details("The content of the page at `/status`: the monitors that have the option `public-name`. 404 if none has "
               "it. Cached for 5 s. Each address may send 300 status requests per minute.")
      .returns(200, "PublicStatus", "The status.")
      .fails_with({404})
      .never_returns({504}),
    route{"GET", "/status/badge.svg", needs::nothing, serve_status<status_as_badge>}
      .named("getStatusBadge", "Get a status badge")
      .details("Any site may embed it as an image. It shows `unknown` while the status cannot be read.")
      .takes(in_query("service", "string", "A display name. Without it, the badge shows the overall status."))
      .ignores_unknown_parameters()
      .returns(200, "The badge.")
      .as("image/svg+xml", "string")
      .fails_with({404})
      .never_returns({422, 504}),
  };
  return tagged("monitors", std::move(rows));
}

// The page ignores query parameters, which other sites append to links.
std::vector<route> status_page_routes() {
  return {
    route{"GET", "/status", needs::nothing, serve_status<status_as_html, unpublished_as_html>}
      .ignores_unknown_parameters(),
    route{"GET", "/status/", needs::nothing, redirect_to_status}.ignores_unknown_parameters(),
    route{"GET", "/status/page.css", needs::nothing, send_status_style},
    route{"GET", "/status/page.js", needs::nothing, send_status_script},
  };
}

} // namespace overwatch::http
