#include "config/text/pem.hpp"

#include "config/text/encoding.hpp"
#include "config/text/text_file.hpp"

#include <filesystem>
#include <string_view>

namespace overwatch {

namespace {

constexpr size_t max_pem_bytes = size_t{4} * 1024 * 1024; // a bundle of all public CAs has 0.25 MiB
constexpr std::string_view pem_begin = "-----BEGIN ";
constexpr std::string_view pem_end = "-----END ";

// OpenSSL skips a block whose first line is indented, and reports nothing if the file has another block.
std::string pem_framing_error(std::string_view text) {
  auto begin = text.find(pem_begin);
  if (begin == std::string_view::npos)
    return "has no -----BEGIN line";
  while (begin != std::string_view::npos) {
    const auto line_start = text.rfind('\n', begin) + 1;
    if (!without_mark(text.substr(line_start, begin - line_start)).empty())
      return "has text or spaces in front of -----BEGIN at " + position_text(text, begin) + ": start a new line there";
    const auto next = text.find(pem_begin, begin + 1);
    const auto end = text.find(pem_end, begin);
    if (end >= next || text.find("-----", end + pem_end.size()) == std::string_view::npos)
      return "is truncated: the block at " + position_text(text, begin) + " has no complete -----END line";
    begin = next;
  }
  return {};
}

} // namespace

std::string pem_file_error(const std::string& path) {
  if (std::error_code ignored; std::filesystem::is_other(path, ignored)) // reading a pipe would use it up
    return {};
  const auto file = read_file_bytes(path, max_pem_bytes);
  const std::string_view text = file.text;
  if (!file.error.empty())
    return file.error;
  if (text.starts_with("\x30\x82")) // an ASN.1 sequence
    return "is DER or PKCS #12: convert it to PEM with `openssl x509 -inform der` or `openssl pkcs12`";
  if (auto error = text_error(text); !error.empty() && !text.contains(pem_begin)) // OpenSSL skips bytes around blocks
    return error;
  if (text.contains('\r') && !text.contains('\n'))
    return "has CR line endings: save it with LF or CRLF";
  return pem_framing_error(text);
}

} // namespace overwatch
