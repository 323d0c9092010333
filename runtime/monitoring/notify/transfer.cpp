#include "runtime/monitoring/notify/transfer.hpp"

#include "config/url/url.hpp"
#include "runtime/monitoring/notify/transfer_guard.hpp"
#include "runtime/platform/system/curl_setup.hpp"

#include <algorithm>
#include <cstring>
#include <string_view>

namespace overwatch {

namespace {

constexpr size_t most_read_bytes = 1 << 20; // of an answer: then the connection is cut
constexpr size_t kept_bytes = 256 << 10;    // a chat service repeats the whole message, with escapes

int watch_progress(void* context, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  const auto& stop = *static_cast<const stop_check*>(context);
  return stop && stop() ? 1 : 0;
}

curl_ptr open(const server_access& server, const char* protocols, milliseconds connect_limit, milliseconds limit,
              const stop_check& stop) {
  auto result = make_curl_handle();
  if (!result)
    return result;
  auto* handle = result.get();
  curl_options options{server.url, connect_limit, server.is_awaited ? awaited_limit : limit, server.ca_file};
  options.protocols = protocols;
  configure_curl(handle, options);
  if (server.guard)
    server.guard->apply(handle, server.url);
  set_progress_callback(handle, watch_progress, &stop);
  if (!server.user.empty()) {
    curl_easy_setopt(handle, CURLOPT_USERNAME, server.user.c_str());
    curl_easy_setopt(handle, CURLOPT_PASSWORD, server.password.c_str());
  }
  return result;
}

/// Names the host alone: the rest of an address may be a secret.
std::string explain(CURLcode code, const server_access& server) {
  if (code == CURLE_COULDNT_CONNECT && server.guard && !server.guard->refusal().empty())
    return server.guard->refusal();
  auto host = parse_url(server.url).host;
  const std::string ca = server.guard ? "ca" : "ca-file";
  switch (code) {
  case CURLE_URL_MALFORMAT:
  case CURLE_UNSUPPORTED_PROTOCOL:
    return "the receiver's URL is invalid";
  case CURLE_COULDNT_RESOLVE_HOST:
    return "cannot resolve the host name " + host;
  case CURLE_COULDNT_CONNECT:
    return "cannot connect to " + host + ": check the port, the server and the firewall";
  case CURLE_OPERATION_TIMEDOUT:
    return host + " did not respond in time";
  case CURLE_PEER_FAILED_VERIFICATION:
    return "the certificate of " + host +
           " failed verification: it has expired, is for another host name, or has an untrusted CA (set " + ca +
           " to trust it)";
  case CURLE_SSL_CACERT_BADFILE:
    return ca + " is unreadable or contains no certificate";
  case CURLE_USE_SSL_FAILED:
    return host + " does not offer STARTTLS; use a port with TLS, or set encryption = none for a local server";
  case CURLE_LOGIN_DENIED:
    return host + " rejected the user name or password";
  case CURLE_ABORTED_BY_CALLBACK:
    return "the node stopped waiting for " + host;
  default:
    return "the connection to " + host + " failed: " + curl_easy_strerror(code);
  }
}

// -- web -----------------------------------------------------------------------

struct web_sink {
  std::string body;
  size_t read = 0;
};

size_t take_body(char* data, size_t size, size_t count, void* context) {
  auto& into = *static_cast<web_sink*>(context);
  auto bytes = size * count;
  into.body.append(data, std::min(bytes, kept_bytes - into.body.size()));
  into.read += bytes;
  return into.read > most_read_bytes ? 0 : bytes;
}

// -- mail ----------------------------------------------------------------------

struct mail_talk {
  std::string_view unsent;
  std::string asked; // the recipient whose answer comes next
  std::string answer;
  std::vector<std::string> refused;
  std::vector<std::string> deferred;
  bool has_tried_login = false;
  bool over = false; // what comes now is a farewell
};

size_t give_text(char* buffer, size_t size, size_t count, void* context) {
  auto& unsent = static_cast<mail_talk*>(context)->unsent;
  auto bytes = std::min(size * count, unsent.size());
  std::memcpy(buffer, unsent.data(), bytes);
  unsent.remove_prefix(bytes);
  return bytes;
}

std::string_view without_line_end(std::string_view text) {
  return text.substr(0, std::min(text.find_last_not_of("\r\n") + 1, text.size()));
}

/// What is said on both sides. libcurl tells nowhere else whom a server refused. Commands with a password come by here,
/// and are not kept.
int listen(CURL*, curl_infotype kind, char* data, size_t size, void* context) {
  constexpr std::string_view recipient = "RCPT TO:";
  auto& talk = *static_cast<mail_talk*>(context);
  auto line = without_line_end({data, size});
  if (kind == CURLINFO_HEADER_OUT) {
    talk.over = talk.over || line == "QUIT";
    talk.has_tried_login = talk.has_tried_login || line.substr(0, 5) == "AUTH ";
    talk.asked = line.substr(0, recipient.size()) == recipient ? line.substr(recipient.size()) : std::string_view{};
  } else if (kind == CURLINFO_HEADER_IN && line.size() > 3 && !talk.over) {
    talk.answer = line.substr(0, max_answer_bytes);
    if (line[3] != '-') { // the last line of an answer
      if (!talk.asked.empty() && line.front() != '2')
        talk.refused.push_back(talk.asked + ": " + talk.answer);
      if (talk.asked.size() > 2 && line.front() == '4') // without the angle brackets
        talk.deferred.push_back(talk.asked.substr(1, talk.asked.size() - 2));
      talk.asked.clear();
    }
  }
  return 0;
}

} // namespace

web_reply ask_web(const web_request& x, const stop_check& stop) {
  web_sink into;
  auto headers = x.headers;
  headers.emplace_back("Expect:"); // else larger bodies wait for the server's 100-continue
  if (x.server.guard)              // a node never treats such a request as a local client's
    headers.emplace_back("Via: 1.1 overwatch");
  auto list = make_curl_list(headers);
  auto opened = open(x.server, "http,https", web_connect_limit, web_limit, stop);
  if (!opened)
    return {0, {}, {}, "cannot initialize libcurl"};
  auto* handle = opened.get();
  curl_easy_setopt(handle, CURLOPT_HTTPHEADER, list.get());
  curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, take_body);
  curl_easy_setopt(handle, CURLOPT_WRITEDATA, &into);
  if (x.method == "POST")
    set_request_body(handle, x.body);
  auto code = perform_transfer(handle);
  long status = 0;
  curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
  // An answer that is too long is one all the same.
  if (code != CURLE_OK && code != CURLE_WRITE_ERROR)
    return {0, {}, {}, explain(code, x.server)};
  web_reply reply{static_cast<int>(status), std::move(into.body), {}, {}};
  const char* target = nullptr;
  if (curl_easy_getinfo(handle, CURLINFO_REDIRECT_URL, &target) == CURLE_OK && target != nullptr)
    reply.moved = parse_url(target).host;
  if (curl_off_t seconds = 0; curl_easy_getinfo(handle, CURLINFO_RETRY_AFTER, &seconds) == CURLE_OK)
    reply.retry_after = std::chrono::seconds{std::clamp<curl_off_t>(seconds, 0, longest_retry_after.count())};
  return reply;
}

mail_reply send_mail(const mail_request& x, const stop_check& stop) {
  // The farewell is said when the handle goes, so all that listens outlives it.
  mail_talk talk;
  talk.unsent = x.text;
  std::vector<std::string> recipients;
  for (const auto& address : x.recipients)
    recipients.push_back("<" + address + ">");
  auto list = make_curl_list(recipients);
  auto server = x.server;
  if (parse_url(server.url).path == "/") // libcurl sends the path with EHLO
    server.url = server.url.substr(0, server.url.find_last_not_of('/') + 1) + '/' + x.greeting;
  auto opened = open(server, "smtp,smtps", mail_greeting_limit, mail_limit, stop);
  if (!opened)
    return {false, false, {}, {}, "cannot initialize libcurl"};
  auto* handle = opened.get();
  curl_easy_setopt(handle, CURLOPT_USE_SSL, static_cast<long>(x.encrypted ? CURLUSESSL_ALL : CURLUSESSL_NONE));
  curl_easy_setopt(handle, CURLOPT_MAIL_FROM, ("<" + x.sender + ">").c_str());
  curl_easy_setopt(handle, CURLOPT_MAIL_RCPT, list.get());
  curl_easy_setopt(handle, CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);
  curl_easy_setopt(handle, CURLOPT_UPLOAD, 1L);
  curl_easy_setopt(handle, CURLOPT_READFUNCTION, give_text);
  curl_easy_setopt(handle, CURLOPT_READDATA, &talk);
  curl_easy_setopt(handle, CURLOPT_VERBOSE, 1L);
  curl_easy_setopt(handle, CURLOPT_DEBUGFUNCTION, listen);
  curl_easy_setopt(handle, CURLOPT_DEBUGDATA, &talk);
  curl_easy_setopt(handle, CURLOPT_SERVER_RESPONSE_TIMEOUT, static_cast<long>(mail_limit.count() / 1'000));
  // libcurl tries only the strongest mechanism on offer. GSSAPI ignores the password, and servers offer challenges that
  // their hashed passwords cannot answer. So PLAIN and LOGIN come first, unless they would reveal the password.
  constexpr const char* plain = "AUTH=PLAIN;AUTH=LOGIN";
  constexpr const char* challenges = "AUTH=DIGEST-MD5;AUTH=CRAM-MD5;AUTH=NTLM";
  auto code = CURLE_OK;
  for (const auto* mechanisms : {x.encrypted ? plain : challenges, x.encrypted ? challenges : plain}) {
    curl_easy_setopt(handle, CURLOPT_LOGIN_OPTIONS, mechanisms);
    talk.over = false;
    code = perform_transfer(handle);
    if (code != CURLE_LOGIN_DENIED || talk.has_tried_login)
      break;
  }
  mail_reply reply;
  reply.taken = code == CURLE_OK;
  reply.answer = talk.answer;
  reply.refused = std::move(talk.refused);
  reply.deferred = std::move(talk.deferred);
  if (reply.taken)
    return reply;
  // The answers of servers begin with 4 when another try may help, with 5 when it will not.
  auto refused = talk.answer.size() > 3 && (talk.answer.front() == '4' || talk.answer.front() == '5');
  reply.for_good = refused && talk.answer.front() == '5' && reply.deferred.empty();
  if (code == CURLE_LOGIN_DENIED && !talk.has_tried_login) {
    reply.problem = parse_url(x.server.url).host + " offers no login with a password; enable PLAIN or LOGIN there";
    return reply;
  }
  reply.problem = refused && code != CURLE_LOGIN_DENIED ? parse_url(x.server.url).host + " rejected the email"
                                                        : explain(code, x.server);
  return reply;
}

} // namespace overwatch
