#include "http/openapi/document.hpp"

#include "config/text/strings.hpp"
#include "http/json/json_reader.hpp"

#include <algorithm>
#include <array>

namespace overwatch::http {

namespace {

struct shared_error {
  int status;
  std::string_view response; // in document.json
  bool is_usual;             // every operation can return it
};

constexpr std::array<shared_error, 18> shared_errors{{
  {400, "Malformed", true},
  {401, "NoKey", true},
  {403, "NotAllowed", true},
  {404, "NotFound", false},
  {408, "TooSlow", true},
  {409, "Conflict", false},
  {412, "PreconditionFailed", false},
  {413, "TooLarge", true},
  {415, "Packing", true},
  {417, "Expectation", true},
  {421, "OtherHost", true},
  {422, "Content", true},
  {429, "Overloaded", true},
  {431, "Headers", true},
  {500, "Internal", true},
  {503, "Unavailable", true},
  {504, "Unknown", true},
  {507, "NoSpace", false},
}};

// See route.hpp for the notation.
json::object schema_in_route(std::string_view text) {
  if (text.front() == '{')
    return json::parse(text).as_object();
  if (text.back() == ']')
    return {{"type", "array"}, {"items", schema_in_route(text.substr(0, text.size() - 2))}};
  return text.front() >= 'a' ? json::object{{"type", text}} : schema_reference(text);
}

// A header object, which a parameter object extends.
json::object header_object(const parameter& x) {
  auto schema = schema_in_route(x.schema);
  const auto is_string = x.schema == "string";
  if (x.min || (is_string && x.location == "path"))
    schema[is_string ? "minLength" : "minimum"] = x.min.value_or(1);
  if (x.max)
    schema[is_string ? "maxLength" : "maximum"] = *x.max;
  if (!x.usual.empty())
    schema["default"] = json::parse(x.usual);
  json::object out;
  if (!x.text.empty())
    out["description"] = x.text;
  out["schema"] = std::move(schema);
  if (!x.sample.empty())
    out["example"] = json::parse(x.sample);
  return out;
}

// The parameters with a prefix are the members of one object.
json::object parameter_object(const parameter& x) {
  json::object out{{"name", x.name}, {"in", x.location}};
  if (x.is_required)
    out["required"] = true;
  for (const auto& member : header_object(x))
    out.insert(member);
  if (x.name.back() != '*')
    return out;
  const std::string prefix{x.name.substr(0, x.name.find_first_of(".*"))};
  json::object members{{"type", "object"}, {"additionalProperties", out["schema"]}};
  if (!prefix.empty())
    members["propertyNames"] = json::object{{"pattern", '^' + prefix + "\\."}};
  out["name"] = prefix.empty() ? std::string{x.group} : prefix;
  out["schema"] = std::move(members);
  return out;
}

json::object message_object(const described_message& x) {
  json::object out;
  if (!x.text.empty())
    out["description"] = x.text;
  for (const auto& header : x.headers)
    object_at(out, "headers")[header.name] = header_object(header);
  for (const auto& format : x.formats) {
    auto& content = object_at(object_at(out, "content"), format.media_type);
    content["schema"] = schema_in_route(format.schema);
    for (const auto& [name, example] : format.examples)
      (name.empty() ? content["example"] : object_at(object_at(content, "examples"), name)["value"]) =
        json::parse(example);
  }
  return out;
}

void add_shared_errors(json::object& responses, const operation& x) {
  const auto has = [](const std::vector<int>& all, int status) { return std::ranges::find(all, status) != all.end(); };
  for (const auto& [status, response, is_usual] : shared_errors) {
    const auto is_impossible = has(x.impossible_errors, status) || (x.has_heady_errors && status == 422);
    const std::string name{x.has_heady_errors ? "HeadyRefusal" : response};
    if (has(x.errors, status) || (is_usual && !is_impossible))
      responses.emplace(std::to_string(status), json::object{{"$ref", "#/components/responses/" + name}});
  }
}

void add_operation(json::object& path, const route& row) {
  const auto& x = row.described;
  json::object out{{"tags", json::array{json::value(x.tag)}}, {"operationId", x.id}, {"summary", x.summary}};
  if (!x.details.empty())
    out["description"] = x.details;
  if (row.role == needs::nothing)
    out["security"] = json::array{};
  else
    out["x-role"] = name_of(row.role);
  for (const auto& one : x.parameters)
    array_at(one.location == "path" ? path : out, "parameters").push_back(parameter_object(one));
  for (const auto& message : x.messages)
    if (message.status == 0)
      (object_at(out, "requestBody") = message_object(message))["required"] = x.needs_body;
    else
      object_at(out, "responses")[std::to_string(message.status)] = message_object(message);
  add_shared_errors(object_at(out, "responses"), x);
  path[strings::lower(row.method)] = std::move(out);
}

} // namespace

json::object paths_of(const std::vector<route>& routes) {
  json::object paths;
  for (const auto& row : routes)
    add_operation(object_at(paths, row.pattern), row);
  return paths;
}

} // namespace overwatch::http
