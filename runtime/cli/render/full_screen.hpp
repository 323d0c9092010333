#pragma once

#include <ostream>
#include <string>
#include <vector>

namespace overwatch::cli {

/// The terminal's second screen without a cursor; whatever happens, the first one comes back.
class full_screen {
public:
  explicit full_screen(std::ostream& out) : out_{out} { out_ << "\x1b[?1049h\x1b[?25l" << std::flush; }
  ~full_screen() { out_ << "\x1b[?25h\x1b[?1049l" << std::flush; }
  full_screen(const full_screen&) = delete;
  full_screen& operator=(const full_screen&) = delete;

  /// Each line at most as wide as the terminal, and no more of them than it has rows.
  void draw(const std::vector<std::string>& lines) {
    std::string text = "\x1b[H";
    for (size_t i = 0; i < lines.size(); ++i)
      text += (i == 0 ? "\x1b[K" : "\r\n\x1b[K") + lines[i]; // erased first: a full line's end would go with it
    out_ << text << "\x1b[J" << std::flush;
  }

private:
  std::ostream& out_;
};

} // namespace overwatch::cli
