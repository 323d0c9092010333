#include "runtime/importers/import/import_records.hpp"

#include "config/text/json.hpp"
#include "runtime/cli/render/local_time.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <array>
#include <boost/json/value.hpp>

namespace overwatch::cli {

namespace {

constexpr size_t deepest_list = 8;
constexpr size_t deepest_value = 64;
constexpr size_t shown_bytes = 100; // of what is no record

// What curl saves before an answer: its head (`-i`), or its address where there are several.
constexpr std::string_view head_mark = "HTTP/";
constexpr std::string_view curl_mark = "--_curl_--";

bool is_blank(int c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n' || c == '\x1E'; }

// The first Overwatch writes its times without an offset, in the zone of its machine.
void add_zone(std::string& value) {
  constexpr std::string_view shape = "\"2025-09-20T10:12:13";
  if (value.size() <= shape.size() || value.front() != '"' || value[5] != '-' || value[shape.size() - 3] != ':')
    return;
  if (value.find_first_not_of("0123456789.", shape.size()) != value.size() - 1) // the closing quote
    return;
  if (const auto time = read_local_time(std::string_view{value}.substr(1, value.size() - 2)))
    value = '"' + format_time(*time) + '"';
}

// How a file of SQL begins: with a line that has nothing but a mark, or a part of one with a statement.
bool is_dump(std::string_view front) {
  constexpr std::array<std::string_view, 5> marks{"--\n", "--\r", "-- ", "SET ", "COPY "};
  return std::any_of(marks.begin(), marks.end(), [&](std::string_view mark) { return front.starts_with(mark); });
}

class json_scanner {
public:
  json_scanner(import_file& in, const record_taker& take) : in_{in}, take_{take} {}

  void scan_all() {
    for (skip_blanks(); in_.peek() != import_file::at_end; skip_blanks())
      if (in_.peek() == 'H' || in_.peek() == '-')
        skip_head();
      else
        scan_item(0, {});
  }

private:
  void skip_blanks() {
    while (is_blank(in_.peek()))
      in_.get();
  }

  std::string copy_line() {
    std::string result;
    while (!in_at_end() && !in_.skip_line_ending() && result.size() < max_record_bytes)
      result += static_cast<char>(in_.get());
    return result;
  }

  void skip_head() {
    const auto line = in_.line();
    auto text = copy_line();
    if (text.starts_with(curl_mark))
      return;
    if (!text.starts_with(head_mark))
      fail_at(line, text);
    while (!text.empty() && !in_at_end())
      text = copy_line();
  }

  void expect(int c) {
    if (in_.peek() != c)
      fail_syntax();
    in_.get();
  }

  [[noreturn]] void fail_syntax() const {
    if (in_at_end())
      in_.fail(in_.line(), "the file is truncated in the middle of a record");
    in_.fail(in_.line(), "this is not JSON");
  }

  [[noreturn]] void fail_at(size_t line, std::string_view text) const {
    in_.fail(line, "expected tasks as JSON, or a table as CSV, got " + printable(cut(text, shown_bytes)));
  }

  bool in_at_end() const { return in_.peek() == import_file::at_end; }

  void scan_item(size_t depth, const std::string& owner) {
    if (in_.peek() == '{')
      scan_object(depth, owner);
    else if (in_.peek() == '[' && depth < deepest_list)
      scan_list(depth, owner);
    else if (in_at_end())
      fail_syntax();
    else
      fail_at(in_.line(), std::string(1, static_cast<char>(in_.peek())));
  }

  void scan_list(size_t depth, const std::string& owner) {
    expect('[');
    skip_blanks();
    while (in_.peek() != ']') {
      scan_item(depth + 1, owner);
      skip_blanks();
      if (in_.peek() == ',') {
        in_.get();
        skip_blanks();
      } else if (in_.peek() != ']') {
        fail_syntax();
      }
    }
    expect(']');
  }

  // `owner`: the task whose log this is a line of, when the line does not say so itself.
  void scan_object(size_t depth, const std::string& owner) {
    import_record record;
    record.line = in_.line();
    record.text = "{";
    bool is_answer = false; // its records are in a list
    bool has_message = false;
    expect('{');
    skip_blanks();
    while (in_.peek() != '}') {
      std::string key;
      copy_string(key);
      skip_blanks();
      expect(':');
      skip_blanks();
      const auto name = std::string_view{key}.substr(1, key.size() - 2);
      const bool is_list = in_.peek() == '[' && depth < deepest_list;
      if (is_list && (name == "logs" || name == "entries") && record.id.empty())
        record.id = find_later_id();
      // A task of Heady has a list `logs`, too; a response with a log has no id.
      if (is_list && (name == "tasks" || (name == "logs" && record.id.empty()) || name == "entries")) {
        is_answer = true;
        scan_list(depth, name == "entries" ? record.id : std::string{});
      } else {
        std::string value;
        copy_value(value, 0);
        if (name == "task" && record.id.empty() && take_exported(value, record.line))
          is_answer = true;
        if (name.size() > 3 && name.substr(name.size() - 3) == "_at")
          add_zone(value);
        has_message = has_message || name == "message";
        note(record, name, value);
        record.text += (record.text.size() > 1 ? "," : "") + key + ':' + value;
        check_size(record.text, record.line);
      }
      skip_blanks();
      if (in_.peek() == ',') {
        in_.get();
        skip_blanks();
      } else if (in_.peek() != '}') {
        fail_syntax();
      }
    }
    expect('}');
    if (is_answer)
      return;
    record.text += '}';
    if (!owner.empty()) {
      record.is_line = true;
      record.id = owner;
    }
    record.is_line = record.is_line && has_message;
    take_(std::move(record));
  }

  // The member "id" after the value that comes next, in the same object; empty: there is none. Tools such as `jq -S`
  // reorder members. Keeps nothing else in memory, and returns to where it began.
  std::string find_later_id() {
    const auto position = in_.position();
    const auto line = in_.line();
    std::string id;
    for (size_t depth = 1; depth > 0 && id.empty() && !in_at_end();) {
      if (in_.peek() != '"') {
        const int c = in_.get();
        depth += c == '{' || c == '[' ? 1 : 0;
        depth -= c == '}' || c == ']' ? 1 : 0;
        continue;
      }
      std::string text;
      copy_string(text);
      skip_blanks();
      if (depth == 1 && text == "\"id\"" && in_.peek() == ':') {
        in_.get();
        skip_blanks();
        copy_value(id, 0);
      }
    }
    in_.seek(position, line);
    return std::string{unquoted(id)};
  }

  static std::string_view unquoted(std::string_view value) {
    return value.size() > 1 && value.front() == '"' ? value.substr(1, value.size() - 2) : value;
  }

  // The Task Executor's own export has objects of a task and its log. In Heady a task with an id has a `task`, too.
  bool take_exported(const std::string& text, size_t line) {
    boost::json::value value;
    if (text.find("\"problem_id\"") == std::string::npos || overwatch::parse_json(text, {}, value, deepest_value) ||
        !value.is_object())
      return false;
    const auto* id = value.as_object().if_contains("id");
    if (id == nullptr || !id->is_string() || !value.as_object().contains("problem_id"))
      return false;
    take_({false, std::string{id->as_string()}, {}, text, line});
    return true;
  }

  // What the record is, and when a line was written.
  static void note(import_record& record, std::string_view name, std::string_view value) {
    const auto text = unquoted(value);
    if (name == "task_id")
      record.is_line = true;
    if (name == "task_id" || (name == "id" && !record.is_line))
      record.id = text;
    if (name == "timestamp" || name == "time")
      record.time = text;
  }

  void check_size(const std::string& text, size_t line) const {
    if (text.size() > max_record_bytes)
      in_.fail(line, "this record is larger than " + format_bytes(max_record_bytes));
  }

  void copy_string(std::string& out) {
    const auto line = in_.line();
    expect('"');
    out += '"';
    for (int c = in_.get(); c != '"'; c = in_.get()) {
      if (c == import_file::at_end)
        fail_syntax();
      out += static_cast<char>(c);
      if (c == '\\' && !in_at_end())
        out += static_cast<char>(in_.get());
      check_size(out, line);
    }
    out += '"';
  }

  void copy_value(std::string& out, size_t depth) {
    const int first = in_.peek();
    if (first == '"')
      return copy_string(out);
    if (first != '{' && first != '[')
      return copy_word(out);
    if (depth == deepest_value)
      in_.fail(in_.line(), "the JSON is nested too deeply");
    const int last = first == '{' ? '}' : ']';
    out += static_cast<char>(in_.get());
    for (skip_blanks(); in_.peek() != last; skip_blanks()) {
      if (in_.peek() == ',' || in_.peek() == ':')
        out += static_cast<char>(in_.get());
      else
        copy_value(out, depth + 1);
      check_size(out, in_.line());
    }
    out += static_cast<char>(in_.get());
  }

  // A number, `true`, `false` or `null`.
  void copy_word(std::string& out) {
    const auto before = out.size();
    while (in_.peek() > ' ' &&
           std::string_view{",:{}[]\""}.find(static_cast<char>(in_.peek())) == std::string_view::npos &&
           out.size() < max_record_bytes)
      out += static_cast<char>(in_.get());
    if (out.size() == before)
      fail_syntax();
  }

  import_file& in_;
  const record_taker& take_;
};

} // namespace

void read_json_records(import_file& in, const record_taker& take) {
  in.rewind();
  json_scanner{in, take}.scan_all();
}

void read_records(import_file& in, const record_taker& take) {
  in.rewind();
  while (is_blank(in.peek()))
    in.get();
  std::string front;
  while (front.size() < curl_mark.size() && in.peek() != import_file::at_end)
    front += static_cast<char>(in.get());
  const bool is_json =
    front.empty() || front[0] == '{' || front[0] == '[' || front.starts_with(head_mark) || front.starts_with(curl_mark);
  if (is_json)
    read_json_records(in, take);
  else if (is_dump(front))
    read_dump_records(in, take);
  else
    read_csv_records(in, take);
}

} // namespace overwatch::cli
