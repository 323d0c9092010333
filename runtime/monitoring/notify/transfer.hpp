#pragma once

#include "messages/time.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

/// One request to a server outside, by libcurl: with limits, certificates that are checked, and no redirects.
namespace overwatch {

class transfer_guard;

/// Asked at least each second by whatever blocks; true: give up now.
using stop_check = std::function<bool()>;

struct server_access {
  std::string url;
  std::string user;
  std::string password;
  std::string ca_file;                     ///< empty: who the machine trusts
  bool is_awaited = false;                 ///< a client waits for the result, so `awaited_limit` applies
  std::shared_ptr<transfer_guard> guard{}; ///< of a managed receiver; else null
};

struct web_request {
  server_access server;
  std::string method = "POST";
  std::vector<std::string> headers; ///< `Name: value`
  std::string body;
};

struct web_reply {
  int status = 0;    ///< 0: there was no answer, and `problem` says why
  std::string body;  ///< its beginning: more than is shown, so that no secret is cut in two before it is hidden
  std::string moved; ///< the host that a redirect names
  std::string problem;
  milliseconds retry_after{0}; ///< the Retry-After header; 0: none
};

struct mail_request {
  server_access server;
  bool encrypted = true; ///< refuses to speak without TLS
  std::string greeting;  ///< the name for EHLO, unless the URL has one as its path
  std::string sender;
  std::vector<std::string> recipients;
  std::string text; ///< headers and body, lines end in CRLF
};

struct mail_reply {
  bool taken = false;                  ///< for one recipient at least
  bool for_good = false;               ///< of a refusal: the server says that another try is useless
  std::string answer;                  ///< the last line of the server
  std::vector<std::string> refused;    ///< `address: answer`
  std::string problem;                 ///< when it was not taken
  std::vector<std::string> deferred{}; ///< the refused addresses whose refusal is temporary (4xx)
};

inline constexpr size_t max_answer_bytes = 4'096;
inline constexpr milliseconds web_connect_limit{30'000}; ///< includes DNS, which waits 5 s for each dead name server
inline constexpr milliseconds web_limit{45'000};
inline constexpr milliseconds mail_greeting_limit{300'000}; ///< RFC 5321, section 4.5.3.2.1
inline constexpr milliseconds mail_limit{660'000};          ///< includes the 10 minutes of section 4.5.3.2.6
inline constexpr milliseconds awaited_limit{25'000};        ///< below the default of `http.request-timeout`
inline constexpr std::chrono::seconds longest_retry_after{600};

web_reply ask_web(const web_request& x, const stop_check& stop);
mail_reply send_mail(const mail_request& x, const stop_check& stop);

} // namespace overwatch
