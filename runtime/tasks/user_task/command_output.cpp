#include "runtime/tasks/user_task/command_output.hpp"

#include "messages/front_bytes.hpp"
#include "messages/task_output.hpp"
#include "runtime/handlers/output_lines.hpp"

#include <algorithm>

namespace overwatch {

namespace {

// A longer line is logged in parts. It cannot be the command's result.
constexpr size_t max_open_bytes = task_limits::result_bytes + 4;

} // namespace

void command_output::take(process::stream from, std::string_view bytes) {
  auto& open = open_[static_cast<size_t>(from)].text;
  for (auto end = bytes.find('\n'); end != std::string_view::npos; end = bytes.find('\n')) {
    auto line = bytes.substr(0, end);
    take_part(from, open.empty() ? line : std::string_view{open.append(line)}, true);
    open.clear();
    bytes.remove_prefix(end + 1);
  }
  open.append(bytes);
  while (open.size() > max_open_bytes) {
    auto size = front_bytes(open, task_limits::result_bytes).size();
    if (size == 0) // not UTF-8
      size = task_limits::result_bytes;
    take_part(from, std::string_view{open}.substr(0, size), false);
    open.erase(0, size);
  }
}

void command_output::finish() {
  for (auto from : {process::stream::output, process::stream::error})
    if (!open_[static_cast<size_t>(from)].text.empty())
      take(from, "\n");
}

void command_output::take_part(process::stream from, std::string_view text, bool ends_line) {
  if (ends_line && !text.empty() && text.back() == '\r')
    text.remove_suffix(1);
  auto& logged = open_[static_cast<size_t>(from)].logged;
  if (auto progress = logged == 0 && ends_line ? parse_progress_line(text) : std::nullopt) {
    ctx_.progress(progress->percent, valid_utf8(progress->message, task_limits::message_bytes));
    return;
  }
  ctx_.log(from == process::stream::output ? log_level::info : log_level::warning, valid_utf8(text, text.size()),
           ends_line ? std::string{} : std::string{continued_line});
  if (logged == 0)
    remember(from, text);
  else if (from == process::stream::output)
    last_output_size_ += text.size();
  logged = ends_line ? 0 : logged + text.size();
}

void command_output::remember(process::stream from, std::string_view text) {
  auto begin = text.find_first_not_of(" \t");
  if (begin == std::string_view::npos)
    return;
  text = text.substr(begin, text.find_last_not_of(" \t") + 1 - begin);
  if (from == process::stream::output) {
    last_output_.assign(text.substr(0, task_limits::result_bytes));
    last_output_size_ = text.size();
  } else {
    last_error_.assign(text.substr(0, task_limits::message_bytes / 4)); // a sentence goes around it
  }
}

} // namespace overwatch
