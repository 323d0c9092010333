#include "http/routes.hpp"

/// The description of this API.
namespace overwatch::http {

namespace {

using namespace std::string_view_literals;

// The build makes this literal of the files in http/openapi.
constexpr std::string_view document =
#include "http/openapi_text.inc"
  ;

response openapi(service&, const request&) { return json_response(std::string{document}); }

} // namespace

std::string_view openapi_document() { return document; }

std::vector<route> openapi_routes() { return {{"GET", "/api/overwatch/openapi.json", needs::any_role, "", openapi}}; }

} // namespace overwatch::http
