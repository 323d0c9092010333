#include "runtime/tasks/mcp/request_headers.hpp"

#include "config/text/json_member.hpp"
#include "config/text/strings.hpp"
#include "http/json/base64.hpp"

#include <algorithm>
#include <cctype>

namespace overwatch::mcp {

namespace {

constexpr std::string_view header_member = "x-mcp-header";

bool is_header_name(std::string_view x) {
  constexpr std::string_view others = "!#$%&'*+-.^_`|~";
  return !x.empty() && std::all_of(x.begin(), x.end(), [&](unsigned char c) {
    return c < 0x80 && (std::isalnum(c) != 0 || others.find(static_cast<char>(c)) != std::string_view::npos);
  });
}

bool collect_mirrored(const json::value& schema, std::vector<std::string>& path, mirrored_arguments& out) {
  const auto* object = schema.if_object();
  if (object == nullptr)
    return true;
  if (object->contains(header_member)) {
    auto name = text_in(*object, header_member);
    auto type = text_in(*object, "type");
    if (path.empty() || !is_header_name(name) || (type != "string" && type != "integer" && type != "boolean"))
      return false;
    if (!out.emplace("Mcp-Param-" + strings::lower(name), path).second)
      return false;
  }
  const auto* properties = object->if_contains("properties");
  if (properties == nullptr || !properties->is_object())
    return true;
  for (const auto& member : properties->get_object()) {
    path.emplace_back(member.key().data(), member.key().size());
    if (!collect_mirrored(member.value(), path, out))
      return false;
    path.pop_back();
  }
  return true;
}

// What is no text for a header travels as base64.
std::string header_line(std::string_view name, std::string_view value) {
  constexpr std::string_view mark = "=?base64?";
  auto is_plain = std::all_of(value.begin(), value.end(), [](char c) { return c >= ' ' && c <= '~'; }) &&
                  (value.empty() || (value.front() != ' ' && value.back() != ' ')) &&
                  value.substr(0, mark.size()) != mark;
  return std::string{name} + ": " + (is_plain ? std::string{value} : std::string{mark} + http::to_base64(value) + "?=");
}

const json::value* value_at(const json::value* x, const std::vector<std::string>& path) {
  for (const auto& name : path) {
    const auto* object = x == nullptr ? nullptr : x->if_object();
    x = object == nullptr ? nullptr : object->if_contains(name);
  }
  return x;
}

} // namespace

std::optional<mirrored_arguments> mirrored_in(const json::value& schema) {
  mirrored_arguments out;
  std::vector<std::string> path;
  return collect_mirrored(schema, path, out) ? std::optional{std::move(out)} : std::nullopt;
}

std::vector<std::string> request_headers(std::string_view method, const json::object& parameters,
                                         const mirrored_arguments& mirrored) {
  std::vector<std::string> out{header_line("Mcp-Method", method)};
  if (method != "tools/call")
    return out;
  out.push_back(header_line("Mcp-Name", text_in(parameters, "name")));
  for (const auto& [name, path] : mirrored)
    if (const auto* value = value_at(parameters.if_contains("arguments"), path);
        value != nullptr && !value->is_null()) {
      auto text = if_text(*value); // none of a number, however it is held
      out.push_back(header_line(name, text ? std::string{*text} : json_of(*value)));
    }
  return out;
}

} // namespace overwatch::mcp
