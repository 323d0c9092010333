#include "config/url/url.hpp"

#include <curl/curl.h>

#include <memory>

namespace overwatch {

namespace {

/// Owns libcurl's representation of one URL.
class url_handle {
public:
  explicit url_handle(const std::string& text)
    : status_{set(CURLUPART_URL, text.c_str(), CURLU_ALLOW_SPACE | CURLU_GUESS_SCHEME | CURLU_NON_SUPPORT_SCHEME)} {}

  CURLUcode status() const { return status_; }

  /// Null removes the part.
  CURLUcode set(CURLUPart part, const char* text, unsigned flags = 0) {
    return curl_url_set(handle_.get(), part, text, flags);
  }

  /// Empty if the URL has no such part.
  std::string get(CURLUPart part, unsigned flags = 0) const {
    char* text = nullptr;
    std::string result = curl_url_get(handle_.get(), part, &text, flags) == CURLUE_OK ? text : "";
    curl_free(text);
    return result;
  }

private:
  std::unique_ptr<CURLU, void (*)(CURLU*)> handle_{curl_url(), curl_url_cleanup};
  CURLUcode status_;
};

} // namespace

url_parts parse_url(const std::string& text) {
  const url_handle url{text};
  if (url.status() != CURLUE_OK)
    return {{}, {}, 0, {}, url.status() != CURLUE_NO_HOST};
  const auto port = url.get(CURLUPART_PORT, CURLU_DEFAULT_PORT);
  return {url.get(CURLUPART_SCHEME), url.get(CURLUPART_HOST), static_cast<uint16_t>(port.empty() ? 0 : std::stoi(port)),
          url.get(CURLUPART_PATH), false};
}

std::optional<std::string> resolve_url(const std::string& base, const std::string& reference) {
  url_handle url{base};
  url.set(CURLUPART_FRAGMENT, nullptr); // libcurl would append a reference such as `?lang=en` to it
  if (url.set(CURLUPART_URL, reference.c_str(), CURLU_URLENCODE | CURLU_ALLOW_SPACE) != CURLUE_OK)
    return std::nullopt;
  return url.get(CURLUPART_URL);
}

std::string with_login_of(const std::string& url, const std::string& other) {
  url_handle result{url};
  const url_handle source{other};
  if (result.get(CURLUPART_USER).empty())
    for (const auto part : {CURLUPART_USER, CURLUPART_PASSWORD})
      if (const auto text = source.get(part); !text.empty())
        result.set(part, text.c_str());
  return result.get(CURLUPART_URL);
}

} // namespace overwatch
