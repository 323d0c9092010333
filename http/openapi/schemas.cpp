#include "http/openapi/document.hpp"

#include "config/text/duration_text.hpp"
#include "http/json/described_json.hpp"
#include "messages/fields/tables.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

using fields::value_type;
namespace trait = fields::trait;

/// A request has bounds and defaults, and a response has every field.
enum class direction : uint8_t { request, response };

constexpr std::string_view keyword_of(direction x) { return x == direction::request ? "x-reads" : "x-writes"; }

// A keyword has one name, or an array of them.
std::vector<std::string_view> names_in_keyword(const json::object& schema, std::string_view keyword) {
  std::vector<std::string_view> names;
  if (const auto* value = schema.if_contains(keyword); value != nullptr && value->is_string())
    names.emplace_back(value->get_string());
  else if (value != nullptr)
    for (const auto& name : value->as_array())
      names.emplace_back(name.as_string());
  return names;
}

void add_once(json::array& list, const json::value& x) {
  if (std::ranges::find(list, x) == list.end())
    list.push_back(x);
}

json::value whole_or_fraction(double x) {
  const auto whole = static_cast<int64_t>(x);
  return static_cast<double>(whole) == x ? json::value(whole) : json::value(x);
}

void add_range(json::object& schema, const fields::row& row, double unit = 1) {
  if (row.min > std::numeric_limits<double>::lowest())
    schema["minimum"] = whole_or_fraction(row.min / unit);
  if (row.max < std::numeric_limits<double>::max())
    schema["maximum"] = whole_or_fraction(row.max / unit);
}

// JSON Schema counts characters, and cannot bound a duration that is a string.
std::string units_in_words(const fields::row& row, direction way) {
  const auto type = row.access->type;
  if (type == value_type::duration)
    return way == direction::response
             ? " In seconds."
             : " From " + duration_in_words(row.min_duration()) + " to " + duration_in_words(row.max_duration()) + '.';
  if (way == direction::request && type == value_type::text && !row.is(trait::own_json) &&
      row.spelling != fields::notation::json)
    return " Up to " + std::to_string(row.max_bytes()) + " bytes.";
  return {};
}

json::object or_null(json::object schema) {
  if (!schema.contains("type") || schema.contains("oneOf"))
    return {{"oneOf", json::array{std::move(schema), json::object{{"type", "null"}}}}};
  schema["type"] = json::array{schema["type"], "null"};
  if (auto* names = schema.if_contains("enum"))
    names->as_array().emplace_back(nullptr);
  return schema;
}

class schema_maker {
public:
  explicit schema_maker(const json::object& written) : written_{written} {}

  /// `x` with its keywords resolved, at any depth.
  json::value completed(const json::value& x) const {
    if (const auto* list = x.if_array()) {
      json::array out;
      for (const auto& entry : *list)
        out.push_back(completed(entry));
      return out;
    }
    if (!x.is_object())
      return x;
    auto out = derived_part(x.get_object());
    for (const auto& member : x.get_object())
      if (!is_keyword(member.key()))
        merge_member(out, member.key(), completed(member.value()));
    return out;
  }

private:
  static bool is_keyword(std::string_view name) {
    return name == "x-reads" || name == "x-writes" || name == "x-kind" || name == "x-extends" || name == "x-omits";
  }

  // A written property refines the derived one. If it states its type, only the derived text and default remain.
  static void merge_member(json::object& schema, std::string_view name, json::value written) {
    if (name == "required" && schema.contains(name)) {
      for (const auto& property : written.as_array())
        add_once(array_at(schema, name), property);
    } else if (name == "properties" && schema.contains(name)) {
      for (const auto& property : written.as_object()) {
        auto& derived = object_at(object_at(schema, name), property.key());
        auto own = property.value().as_object();
        const auto has_type = own.contains("type") || own.contains("oneOf") || own.contains("$ref");
        for (const auto& member : derived)
          if (!has_type || member.key() == "description" || member.key() == "default")
            own.insert(member);
        derived = std::move(own);
      }
    } else {
      schema[name] = std::move(written);
    }
  }

  json::object derived_part(const json::object& schema) const {
    json::object out;
    for (const auto name : names_in_keyword(schema, "x-extends"))
      out = completed(written_.at(name)).as_object();
    for (const auto way : {direction::request, direction::response})
      for (const auto name : names_in_keyword(schema, keyword_of(way)))
        add_table(out, fields::table_named(name), way, member_text(&schema, "x-kind"));
    for (const auto name : names_in_keyword(schema, "x-omits"))
      object_at(out, "properties").erase(name);
    return out;
  }

  // With a `kind`, it has only the fields of that kind.
  void add_table(json::object& schema, const fields::any_table& table, direction way,
                 std::string_view kind = {}) const {
    schema["type"] = "object";
    for (const auto& row : table.rows) {
      if (!kind.empty() && row.kind && table.find("kind")->choices.at(static_cast<size_t>(*row.kind)) != kind)
        continue;
      const auto is_fixed = !kind.empty() && row.name == "kind";
      object_at(schema, "properties")[row.name] =
        is_fixed ? json::object{{"type", "string"}, {"const", kind}} : property_of(row, way);
      if (row.is(trait::alternative))
        array_at(schema, "oneOf").push_back(requirement_of(row.name));
      else if (way == direction::response ? !row.is(trait::optional_member) : row.is(trait::required))
        add_once(array_at(schema, "required"), json::value(row.name));
    }
    if (way == direction::request)
      schema["additionalProperties"] = false;
  }

  static json::object requirement_of(std::string_view name) {
    json::object out;
    array_at(out, "required").emplace_back(name);
    object_at(object_at(out, "properties"), name);
    return out;
  }

  json::object property_of(const fields::row& row, direction way) const {
    const auto is_request = way == direction::request;
    const auto is_nullable =
      is_request ? row.is(trait::takes_null) && !row.is(trait::required) : row.is(trait::shows_null);
    auto out = row.is(trait::own_json) ? json::object{} : value_schema(row, *row.access, way);
    if (is_nullable)
      out = or_null(std::move(out));
    out["description"] = std::string{row.text} + units_in_words(row, way);
    if (is_request && has_default(row)) {
      std::string usual;
      append_field(usual, row, row.usual);
      out["default"] = json::parse(usual);
    }
    return out;
  }

  static bool has_default(const fields::row& row) {
    if (row.access->type >= value_type::time || row.spelling == fields::notation::json ||
        row.is(trait::required | trait::takes_null | trait::alternative | trait::own_json | trait::no_default))
      return false;
    const auto usual = row.access->get(row.usual);
    return usual.is_set && (row.access->type != value_type::text || usual.text.size() >= row.min_bytes());
  }

  json::object value_schema(const fields::row& row, const fields::value_access& access, direction way) const {
    if (access.type == value_type::object)
      return object_schema(*row.parts, way);
    if (access.type != value_type::list && access.type != value_type::map)
      return scalar_schema(row, access.type, way);
    const auto is_list = access.type == value_type::list;
    json::object out{{"type", is_list ? "array" : "object"}};
    out[is_list ? "items" : "additionalProperties"] =
      is_list ? value_schema(row, *access.entries, way) : scalar_schema(row, value_type::text, way);
    if (way == direction::request && row.min_entries > 0)
      out["minItems"] = row.min_entries;
    if (way == direction::request)
      out[is_list ? "maxItems" : "maxProperties"] = row.max_entries;
    return out;
  }

  // A reference, if a named schema consists of just this table.
  json::object object_schema(const fields::any_table& table, direction way) const {
    for (const auto& named : written_)
      if (member_text(&named.value(), keyword_of(way)) == table.name && !member_of(&named.value(), "properties"))
        return schema_reference(named.key());
    json::object out;
    add_table(out, table, way);
    return out;
  }

  // A reference, if a named schema has just these choices. Where the default is shown as null, it has no name.
  json::object choice_schema(const fields::row& row) const {
    json::array names(row.choices.begin() + (row.is(trait::shows_null) ? 1 : 0), row.choices.end());
    for (const auto& named : written_)
      if (const auto* listed = member_of(&named.value(), "enum"); listed != nullptr && *listed == names)
        return schema_reference(named.key());
    return {{"type", "string"}, {"enum", std::move(names)}};
  }

  json::object scalar_schema(const fields::row& row, value_type type, direction way) const {
    const auto is_request = way == direction::request;
    if (row.spelling == fields::notation::weekdays)
      return schema_reference(is_request ? "WeekdaysInput" : "Weekdays");
    if (row.spelling == fields::notation::time_of_day)
      return schema_reference("TimeOfDay");
    if (row.spelling == fields::notation::file_mode)
      return json::object{{"type", "string"}, {"pattern", "^[0-7]{4}$"}};
    if (row.spelling == fields::notation::json)
      return {};
    if (type == value_type::choice)
      return choice_schema(row);
    if (type == value_type::id)
      return schema_reference("TaskId");
    if (type == value_type::time)
      return schema_reference(is_request ? "TimeInput" : "Time");
    if (type == value_type::boolean)
      return json::object{{"type", "boolean"}};
    if (type == value_type::text)
      return text_schema(row, way);
    json::object out{{"type", type == value_type::integer ? "integer" : "number"}};
    if (is_request && type == value_type::duration)
      out = schema_reference("DurationInput");
    if (is_request)
      add_range(out, row, type == value_type::duration ? 1'000 : 1);
    else if (type != value_type::number && !row.is_signed())
      out["minimum"] = 0;
    return out;
  }

  static json::object text_schema(const fields::row& row, direction way) {
    json::object out{{"type", "string"}};
    if (way == direction::request && row.min_bytes() > 0)
      out["minLength"] = row.min_bytes();
    if (way == direction::request)
      out["maxLength"] = row.max_bytes();
    if (!row.choices.empty())
      out["examples"] = json::array(row.choices.begin(), row.choices.end());
    return out;
  }

  const json::object& written_;
};

} // namespace

json::object schema_reference(std::string_view name) {
  json::object out;
  out["$ref"] = "#/components/schemas/" + std::string{name};
  return out;
}

json::object completed_schemas(const json::object& written) {
  return schema_maker{written}.completed(written).as_object();
}

} // namespace overwatch::http
