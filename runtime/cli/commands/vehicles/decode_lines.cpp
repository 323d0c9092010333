#include "runtime/cli/commands/vehicles/decode.hpp"

#include "config/text/encoding.hpp"
#include "config/text/json.hpp"
#include "config/text/strings.hpp"
#include "runtime/cli/render/console.hpp"

#include <boost/json.hpp>

#include <istream>
#include <iterator>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>

/// The lines of `overwatch vehicles decode`, as people save them.
namespace overwatch::cli {

namespace {

constexpr std::string_view blanks = " \t\v\f";
constexpr size_t longest_line = 1024 * 1024;

/// Lines that end as on Linux, Windows or old Macs, each as soon as it is whole. Throws `command_failure` at one that
/// is not text.
class entry_lines {
public:
  entry_lines(std::istream& in, std::string name) : in_{&in}, name_{std::move(name)} {}

  bool next(std::string& line) {
    line.clear();
    for (int c = in_->get(); c != std::istream::traits_type::eof(); c = in_->get()) {
      const bool second_half = c == '\n' && after_return_;
      after_return_ = c == '\r';
      if (second_half)
        continue;
      if (c == '\n' || c == '\r')
        return accept(line);
      if (line.size() < longest_line) // what is longer is no entry
        line += static_cast<char>(c);
    }
    return !line.empty() && accept(line);
  }

  size_t number() const { return number_; }

  std::string rest() {
    std::string text{std::istreambuf_iterator<char>{*in_}, {}};
    check(text, after_return_ && text.starts_with('\n') ? number_ : number_ + 1);
    return text;
  }

private:
  bool accept(std::string_view line) {
    ++number_;
    if (line.size() < longest_line) // else it may have been cut inside a character
      check(line, number_);
    return true;
  }

  void check(std::string_view text, size_t first_line) const {
    if (const auto error = text_error(text, first_line); !error.empty())
      throw command_failure{exit_code::usage, name_ + ' ' + error};
  }

  std::istream* in_;
  std::string name_;
  size_t number_ = 0;
  bool after_return_ = false;
};

bool is_no_entry(std::string_view line) {
  return line.empty() || line.front() == '#' || line.substr(0, 2) == "//" || line.substr(0, 3) == "```";
}

// Without the number of its line, which is always 1.
std::string fault_of_line(std::string text) {
  constexpr std::string_view place = "line 1, ";
  if (const auto at = text.find(place); at != std::string::npos)
    text.erase(at, place.size());
  return text;
}

/// Writes what entries mean, and counts those that cannot be read.
class meaning_writer {
public:
  explicit meaning_writer(std::ostream& out) : out_{out} {}

  // `place`: its line, or its number in a list.
  void write(const boost::json::value& entry, std::string_view place, size_t number) {
    auto meaning = decode_entry(entry);
    if (const auto* error = meaning.if_contains("error"))
      write_error(place, number, std::string{error->get_string()});
    else
      write_line(std::move(meaning));
  }

  void write_error(std::string_view place, size_t number, const std::string& error) {
    ++errors_;
    write_line({{place, number}, {"error", error}});
  }

  size_t errors() const { return errors_; }

private:
  // At once: who asks may wait for it.
  void write_line(boost::json::object line) { out_ << json_of(std::move(line)) << '\n' << std::flush; }

  std::ostream& out_;
  size_t errors_ = 0;
};

void write_list(const std::string& text, meaning_writer& to) {
  boost::json::value list;
  if (const auto error = overwatch::parse_json(text, {}, list)) {
    to.write_error("line", 1, error->message);
    return;
  }
  size_t number = 0;
  for (const auto& entry : list.get_array())
    to.write(entry, "entry", ++number);
}

} // namespace

size_t decode_lines(std::istream& in, const std::string& name, std::ostream& out) {
  entry_lines lines{in, name};
  meaning_writer to{out};
  std::string line;
  bool first = true;
  while (lines.next(line)) {
    auto text = strings::trim(first ? without_mark(line) : std::string_view{line}, blanks);
    if (is_no_entry(text))
      continue;
    if (first && text.front() == '[') {
      write_list(std::string{text} + '\n' + lines.rest(), to);
      break;
    }
    first = false;
    if (text.back() == ',') // one of a list
      text.remove_suffix(1);
    boost::json::value entry;
    if (const auto error = overwatch::parse_json(text, {}, entry))
      to.write_error("line", lines.number(), fault_of_line(error->message));
    else
      to.write(entry, "line", lines.number());
  }
  return to.errors();
}

} // namespace overwatch::cli
