#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

/// The `body` of a webhook: a text with placeholders such as `{{title}}`. A value is escaped for the body's content
/// type and is not searched for placeholders, so it cannot change the body's structure.
namespace overwatch {

enum class body_encoding { json, form, plain };

inline constexpr std::array<std::string_view, 9> body_placeholders{"title", "text",     "severity", "status", "link",
                                                                   "group", "receiver", "id",       "token"};
inline constexpr size_t max_body_template_bytes = 16'384;
inline constexpr size_t max_body_placeholders = 32;

/// The value of the header `name`, in any letter case; null: there is none.
const std::string* find_receiver_header(const std::map<std::string, std::string>& headers, std::string_view name);

/// By the header Content-Type, and JSON without one. None: values cannot be escaped for that type.
std::optional<body_encoding> body_encoding_of(const std::map<std::string, std::string>& headers);

/// What is wrong with the template, as a sentence without its subject; empty: nothing. It never quotes the text around
/// the placeholders.
std::string body_template_error(std::string_view text, body_encoding encoding);

bool has_placeholder(std::string_view text, std::string_view name);

/// A placeholder without a value is replaced by nothing.
std::string fill_body_template(std::string_view text, body_encoding encoding,
                               const std::map<std::string_view, std::string>& values);

} // namespace overwatch
