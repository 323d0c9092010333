#include "http/reply_fields.hpp"

#include "config/text/json.hpp"
#include "config/text/json_member.hpp"
#include "http/json/json_reader.hpp"
#include "http/routes.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace overwatch::http {

namespace {

using member_names = std::set<std::string, std::less<>>;

/// What the response of a route has, and its request lacks.
struct reply_fields {
  member_names of_all_kinds;
  std::map<std::string, member_names, std::less<>> by_kind;
};

// Calls `visit` with the properties of the schema and of each of its alternatives.
template <class Visit>
void visit_properties(const json::object& schemas, const json::object& schema, const Visit& visit) {
  if (const auto reference = member_text(&schema, "$ref"); !reference.empty())
    visit_properties(schemas, schemas.at(reference.substr(reference.rfind('/') + 1)).as_object(), visit);
  if (const auto* properties = schema.if_contains("properties"))
    visit(properties->as_object());
  for (const auto* keyword : {"oneOf", "anyOf", "allOf"})
    if (const auto* parts = schema.if_contains(keyword))
      for (const auto& part : parts->as_array())
        visit_properties(schemas, part.as_object(), visit);
}

const json::object& schema_of_message(const json::object& schemas, const route& target, int status) {
  const auto& messages = target.described.messages;
  const auto found = std::ranges::find_if(messages, [&](const auto& x) { return x.status == status; });
  return schemas.at(messages.at(static_cast<size_t>(found - messages.begin())).formats.at(0).schema).as_object();
}

reply_fields reply_fields_of(const json::object& schemas, const route& target) {
  member_names in_reply;
  visit_properties(schemas, schema_of_message(schemas, target, 200), [&](const json::object& properties) {
    for (const auto& property : properties)
      in_reply.emplace(property.key());
  });
  reply_fields result{in_reply, {}};
  visit_properties(schemas, schema_of_message(schemas, target, 0), [&](const json::object& properties) {
    const auto kind = member_text(member_of(&properties, "kind"), "const");
    auto* of_kind = kind.empty() ? nullptr : &result.by_kind.try_emplace(std::string{kind}, in_reply).first->second;
    for (const auto& property : properties) {
      result.of_all_kinds.erase(std::string{property.key()});
      if (of_kind != nullptr)
        of_kind->erase(std::string{property.key()});
    }
  });
  return result;
}

// By the pattern of the route.
std::map<std::string_view, reply_fields> all_reply_fields() {
  const auto document = json::parse(openapi_document());
  const auto& schemas = document.at("components").at("schemas").as_object();
  std::map<std::string_view, reply_fields> result;
  for (const auto& target : all_routes())
    if (target.takes_own_reply)
      result.emplace(target.pattern, reply_fields_of(schemas, target));
  return result;
}

} // namespace

bool drop_reply_fields(const route& target, std::string& body) {
  static const auto all = all_reply_fields();
  const auto& known = all.at(target.pattern);
  json::value value;
  if (parse_bounded_json(body, {}, value) || !value.is_object())
    return false;
  auto& object = value.get_object();
  if (std::ranges::none_of(known.of_all_kinds, [&](const std::string& name) { return object.contains(name); }))
    return false;
  const auto of_kind = known.by_kind.find(member_text(&object, "kind"));
  for (const auto& name : of_kind != known.by_kind.end() ? of_kind->second : known.of_all_kinds)
    object.erase(name);
  body = json_of(value);
  return true;
}

} // namespace overwatch::http
