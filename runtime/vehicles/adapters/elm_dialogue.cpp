#include "runtime/vehicles/adapters/elm_dialogue.hpp"

#include "config/text/strings.hpp"

#include <algorithm>
#include <cctype>

namespace overwatch::vehicles::elm {

namespace {

using milliseconds = std::chrono::milliseconds;

constexpr milliseconds look_for_stop{100};
constexpr milliseconds longest_search{30'000}; // all protocols, two of them with a wake-up of some seconds
constexpr milliseconds for_a_stop{1000};       // that an interrupted command needs for its prompt
constexpr milliseconds behind_a_prompt{1000};  // until the real answer, when a prompt came twice
constexpr size_t most_text = 64 * 1024;        // of one answer; an adapter that shows a whole bus says more

std::string trimmed(std::string_view text) {
  std::string out;
  for (unsigned char c : text)
    if (c != 0) // a fault of the chip that its makers tell to pass over
      out += c < ' ' || c > '~' ? '~' : static_cast<char>(c);
  return std::string{strings::trim(out, " ")};
}

bool are_same_command(std::string_view a, std::string_view b) {
  auto next = [](std::string_view text, size_t& i) {
    while (i < text.size() && text[i] == ' ')
      ++i;
    return i < text.size() ? std::toupper(static_cast<unsigned char>(text[i++])) : -1;
  };
  for (size_t i = 0, j = 0;;) {
    auto x = next(a, i);
    if (x != next(b, j))
      return false;
    if (x == -1)
      return true;
  }
}

bool looks_for_protocol(std::string_view text) {
  return text.find("SEARCH") != std::string_view::npos || text.find("BUS INIT") != std::string_view::npos;
}

// All lines that have an end.
void read_lines(std::string_view text, const std::string& command, reply& out) {
  for (size_t begin = 0; begin < text.size();) {
    auto end = text.find_first_of("\r\n", begin);
    if (end == std::string_view::npos)
      break;
    auto line = trimmed(text.substr(begin, end - begin));
    begin = end + 1;
    if (line.empty())
      continue;
    if (out.lines.empty() && !out.echoed && are_same_command(line, command))
      out.echoed = true;
    else
      out.lines.push_back(std::move(line));
  }
}

} // namespace

dialogue::dialogue(std::unique_ptr<adapter_line> to, stop_check stop) : to_{std::move(to)}, stop_{std::move(stop)} {}

dialogue::~dialogue() {
  // Old buses are kept awake by the adapter for as long as it thinks that somebody is there (ATPC ends that).
  constexpr milliseconds goodbye{200};
  if (!ready_)
    to_->send(" ");
  std::string unused;
  if (!to_->send("ATPC\r"))
    return;
  auto until = to_->now() + goodbye;
  while (unused.find('>') == std::string::npos && to_->now() < until)
    if (!to_->receive(unused, until))
      return;
}

reply dialogue::listen(const std::string& command, milliseconds patience) {
  std::string text;
  reply out;
  auto heard = to_->now();
  auto had_prompt = false;
  for (;;) {
    auto before = text.size();
    auto now = to_->now();
    auto is_over = now >= heard + patience || text.size() > most_text;
    if (is_over && had_prompt && text.empty()) { // it was that of this command, to which the adapter says nothing else
      ready_ = true;
      return out;
    }
    if (is_over)
      out.end = reply::ending::silence;
    else if (stop_ && stop_())
      out.end = reply::ending::stopped;
    else if (!to_->receive(text, std::min(heard + patience, now + look_for_stop)))
      out.end = reply::ending::gone;
    if (out.end != reply::ending::prompt) {
      read_lines(text, command, out);
      return out;
    }
    if (text.size() == before)
      continue;
    heard = to_->now();
    if (looks_for_protocol(text))
      patience = std::max(patience, longest_search);
    auto prompt = text.find('>');
    if (prompt == std::string::npos)
      continue;
    text[prompt] = '\r'; // some leave out the end of the line before it
    read_lines(std::string_view{text}.substr(0, prompt + 1), command, out);
    if (!out.lines.empty() || had_prompt) {
      ready_ = true;
      return out;
    }
    // Adapters say something before it: this may be the end of another answer.
    text.erase(0, prompt + 1);
    patience = behind_a_prompt;
    had_prompt = true;
  }
}

// Stops what the adapter still does, or seems to do.
bool dialogue::make_ready() {
  std::string text;
  // A blank stops it, and means nothing to one that waits for a command. A line end could repeat the last one.
  if (!to_->send(" "))
    return false;
  for (auto until = to_->now() + for_a_stop; text.find('>') == std::string::npos && to_->now() < until;)
    if (!to_->receive(text, until))
      return false;
  if (text.find('>') != std::string::npos)
    return ready_ = true;
  // It may have been ready all the time, and the prompt was lost.
  return to_->send("ATI\r") && listen("ATI", for_a_stop).end == reply::ending::prompt;
}

reply dialogue::say(const std::string& command, milliseconds patience) {
  if (stop_ && stop_())
    return {reply::ending::stopped, {}, false};
  if (!ready_ && !make_ready())
    return {reply::ending::silence, {}, false};
  // What comes before a command answers none.
  std::string unused;
  auto open = true;
  for (size_t before = 1; open && unused.size() != before && unused.size() < most_text;) {
    before = unused.size();
    open = to_->receive(unused, to_->now());
  }
  if (!open || !to_->send(command + '\r'))
    return {reply::ending::gone, {}, false};
  ready_ = false;
  return listen(command, patience);
}

void dialogue::calm() {
  constexpr milliseconds silence{200};
  constexpr milliseconds at_most{2000};
  std::string unused;
  auto end = to_->now() + at_most;
  for (size_t before = 1; unused.size() != before && to_->now() < end;) {
    before = unused.size();
    if (!to_->receive(unused, to_->now() + silence))
      return;
  }
  ready_ = ready_ || unused.find('>') != std::string::npos;
}

} // namespace overwatch::vehicles::elm
