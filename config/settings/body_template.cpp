#include "config/settings/body_template.hpp"

#include "config/text/json.hpp"
#include "config/text/percent.hpp"
#include "config/text/strings.hpp"

#include <algorithm>
#include <vector>

namespace overwatch {

namespace {

struct body_placeholder {
  size_t begin = 0;
  size_t end = 0;
  std::string_view name;
};

std::vector<body_placeholder> find_body_placeholders(std::string_view text) {
  std::vector<body_placeholder> result;
  for (auto begin = text.find("{{"); begin != std::string_view::npos; begin = text.find("{{", result.back().end)) {
    const auto close = text.find("}}", begin);
    if (close == std::string_view::npos)
      break;
    begin = text.rfind("{{", close);
    result.push_back({begin, close + 2, strings::trim(text.substr(begin + 2, close - begin - 2))});
  }
  return result;
}

std::string escaped_for_body(std::string_view value, body_encoding encoding) {
  if (encoding != body_encoding::json)
    return encoding == body_encoding::form ? percent_encode(value) : std::string{value};
  std::string quoted;
  append_quoted(quoted, value);
  return quoted.substr(1, quoted.size() - 2);
}

} // namespace

const std::string* find_receiver_header(const std::map<std::string, std::string>& headers, std::string_view name) {
  const auto found =
    std::ranges::find_if(headers, [name](const auto& x) { return strings::lower(x.first) == strings::lower(name); });
  return found == headers.end() ? nullptr : &found->second;
}

std::optional<body_encoding> body_encoding_of(const std::map<std::string, std::string>& headers) {
  const auto* header = find_receiver_header(headers, "Content-Type");
  if (header == nullptr)
    return body_encoding::json;
  const auto type = strings::lower(strings::trim(std::string_view{*header}.substr(0, header->find(';'))));
  if (type == "application/json" || type.substr(type.rfind('+') + 1) == "json")
    return body_encoding::json;
  if (type == "application/x-www-form-urlencoded")
    return body_encoding::form;
  return type == "text/plain" ? std::optional{body_encoding::plain} : std::nullopt;
}

std::string body_template_error(std::string_view text, body_encoding encoding) {
  constexpr size_t longest_name = 20;
  if (text.size() > max_body_template_bytes)
    return "has " + std::to_string(text.size()) + " bytes; the limit is " + std::to_string(max_body_template_bytes);
  const auto used = find_body_placeholders(text);
  if (used.size() > max_body_placeholders)
    return "has " + std::to_string(used.size()) + " placeholders; the limit is " +
           std::to_string(max_body_placeholders);
  std::map<std::string_view, std::string> samples;
  for (const auto& x : used) {
    if (std::ranges::find(body_placeholders, x.name) == body_placeholders.end())
      return "has the unknown placeholder {{" +
             std::string{x.name.substr(0, std::min(x.name.find('"'), longest_name))} + "}}: use " +
             strings::join(body_placeholders, ", ", [](auto name) { return "{{" + std::string{name} + "}}"; });
    samples[x.name] = "x"; // valid only inside a JSON string, and not in an escape sequence
  }
  const auto filled = fill_body_template(text, encoding, samples);
  if (filled.contains("{{"))
    return "has {{ without }}: write a placeholder as {{title}}";
  if (boost::json::value parsed; encoding == body_encoding::json && parse_json(filled, {}, parsed))
    return "is not valid JSON: put each placeholder inside a string, as in {\"text\": \"{{text}}\"}, or set "
           "header.Content-Type";
  return {};
}

bool has_placeholder(std::string_view text, std::string_view name) {
  const auto used = find_body_placeholders(text);
  return std::ranges::any_of(used, [name](const auto& x) { return x.name == name; });
}

std::string fill_body_template(std::string_view text, body_encoding encoding,
                               const std::map<std::string_view, std::string>& values) {
  std::string result;
  size_t copied = 0;
  for (const auto& x : find_body_placeholders(text)) {
    result += text.substr(copied, x.begin - copied);
    if (const auto value = values.find(x.name); value != values.end())
      result += escaped_for_body(value->second, encoding);
    copied = x.end;
  }
  return result.append(text.substr(copied));
}

} // namespace overwatch
