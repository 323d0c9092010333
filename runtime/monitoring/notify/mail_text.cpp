#include "runtime/monitoring/notify/mail_text.hpp"

#include "config/text/digits.hpp"
#include "config/text/encoding.hpp"
#include "config/text/strings.hpp"
#include "runtime/monitoring/notify/sentences.hpp"

#include <algorithm>
#include <ctime>
#include <string_view>

namespace overwatch {

namespace {

constexpr size_t text_bytes = 64 * 1024;
constexpr size_t subject_bytes = 300;
constexpr size_t line_length = 76; // of quoted-printable and of encoded words

std::string hex_of(char c) { return '=' + strings::hex(static_cast<unsigned char>(c), 2); }

bool is_plain(char c) { return c >= ' ' && c < 127; }

std::string quoted_printable(std::string_view text) {
  std::string result;
  size_t length = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\n') {
      result += "\r\n";
      length = 0;
      continue;
    }
    auto ends_line = i + 1 == text.size() || text[i + 1] == '\n';
    // Servers drop blanks at the end of a line, and take a dot or "From " at its beginning for their own.
    auto is_special =
      text[i] == '=' || (ends_line && text[i] == ' ') || (length == 0 && (text[i] == '.' || text[i] == 'F'));
    auto piece = is_plain(text[i]) && !is_special ? std::string(1, text[i]) : hex_of(text[i]);
    if (length + piece.size() + (ends_line ? 0 : 1) > line_length) {
      result += "=\r\n";
      length = 0;
    }
    result += piece;
    length += piece.size();
  }
  return result + "\r\n";
}

/// For a header: as it is, or as words that say their encoding. A character is never cut.
std::string header_text(std::string_view text) {
  if (std::all_of(text.begin(), text.end(), is_plain) && text.find("=?") == std::string_view::npos)
    return std::string{text};
  constexpr std::string_view begin = "=?UTF-8?Q?";
  constexpr std::string_view end = "?=";
  constexpr size_t room = line_length - 1 - begin.size() - end.size() - std::string_view{"Subject: "}.size();
  std::string result{begin};
  for (size_t length = 0; !text.empty();) {
    auto size = std::max<size_t>(character_size(text), 1);
    std::string piece;
    for (char c : text.substr(0, size)) {
      auto is_safe = is_plain(c) && std::string_view{" =?_\"(),.:;<>@[\\]"}.find(c) == std::string_view::npos;
      piece += c == ' ' ? "_" : is_safe ? std::string(1, c) : hex_of(c);
    }
    if (length + piece.size() > room) {
      result += std::string{end} + "\r\n " + std::string{begin};
      length = 0;
    }
    result += piece;
    length += piece.size();
    text.remove_prefix(size);
  }
  return result + std::string{end};
}

/// In English whatever the locale is.
std::string mail_date(timestamp time) {
  constexpr const char* days[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  constexpr const char* months[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  auto seconds = static_cast<std::time_t>(time.time_since_epoch().count() / 1'000'000);
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  char rest[32];
  std::string result{days[parts.tm_wday]};
  result += ", " + std::to_string(parts.tm_mday) + " " + months[parts.tm_mon];
  return result + std::string{rest, std::strftime(rest, sizeof(rest), " %Y %H:%M:%S +0000", &parts)};
}

} // namespace

std::string mail_text(const alert_message& x, const std::string& sender, const std::vector<std::string>& recipients) {
  auto domain = sender.substr(sender.find('@') + 1);
  auto result = "Date: " + mail_date(x.time) + "\r\nFrom: Overwatch <" + sender +
                ">\r\nTo: " + strings::join(recipients, ",\r\n ") +
                "\r\nSubject: " + header_text(shortened(title_of(x), subject_bytes)) + "\r\nMessage-ID: <" + x.id +
                "@" + domain + ">\r\n";
  // All that is said of one alert stands together in the mailbox, whichever node says it.
  if (x.alerts.size() == 1 && !x.alerts.front().id.is_nil())
    result += "References: <" + to_string(x.alerts.front().id) + "@overwatch>\r\n";
  if (urgency_of(x) == urgency::critical)
    result += "Importance: high\r\n";
  return result + "X-Overwatch-Notification: " + x.id +
         "\r\nAuto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\nContent-Type: text/plain; charset=UTF-8\r\n"
         "Content-Transfer-Encoding: quoted-printable\r\n\r\n" +
         quoted_printable(text_of(x, text_bytes));
}

} // namespace overwatch
