#include "http/routes.hpp"

#include "http/json/json_reader.hpp"
#include "http/openapi/document.hpp"

/// The description of this API.
namespace overwatch::http {

namespace {

using namespace std::string_view_literals;

// The build makes this literal of the files in http/openapi.
constexpr std::string_view written_document =
#include "http/openapi_text.inc"
  ;

std::string make_document() {
  auto document = json::parse(written_document).as_object();
  document["paths"] = paths_of(all_routes());
  auto& schemas = object_at(object_at(document, "components"), "schemas");
  schemas = completed_schemas(schemas);
  return json_of(document);
}

response openapi(service&, const request&) { return json_response(std::string{openapi_document()}); }

} // namespace

std::string_view openapi_document() {
  static const auto document = make_document();
  return document;
}

std::vector<route> openapi_routes() {
  return {
    route{"GET", "/api/overwatch/openapi.json", needs::any_role, openapi}
      .named("getDescription", "Get this document")
      .tagged("observation")
      .returns(200, "GetDescriptionResponse", "OpenAPI 3.1.")
      .never_returns({504}),
  };
}

} // namespace overwatch::http
