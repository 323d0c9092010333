#include "config/text/bounded_json.hpp"

#include "config/text/json_parser.hpp"
#include "config/text/json_scan.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace overwatch {

namespace {

namespace json = boost::json;

constexpr std::array<std::string_view, 6> user_data_names{"payload",    "metadata", "result",
                                                          "parameters", "context",  "data"};
constexpr std::array<std::string_view, 5> interpreted_names{"vehicle", "adapter", "priority", "timeout_minutes",
                                                            "max_steps"};
constexpr size_t searchable_members = 64;

constexpr size_t mebibyte = 1024 * 1024;
constexpr size_t always_affordable_bytes = 16 * 1024; // no text of this size can exhaust a budget

constexpr size_t min_opaque_bytes = 512; // a tree costs less than finding a smaller value

// Estimates, in bytes, with the allocator's overhead.
constexpr size_t element_cost = sizeof(json::value);
constexpr size_t member_cost = sizeof(json::key_value_pair) + 40;
constexpr size_t container_cost = 32;
constexpr size_t string_cost = 24;
constexpr size_t inline_string_bytes = 14;                  // cost nothing
constexpr size_t stack_slot_cost = 2 * sizeof(json::value); // the parser's stack is copied when it grows

template <size_t N>
bool is_among(const std::array<std::string_view, N>& names, std::string_view name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

// Decides for each element or member whether it goes to the tree or to the text of its container.
class bounded_builder {
public:
  static constexpr size_t max_object_size = json_parser::tree_builder::max_object_size;
  static constexpr size_t max_array_size = json_parser::tree_builder::max_array_size;
  static constexpr size_t max_key_size = json_parser::tree_builder::max_key_size;
  static constexpr size_t max_string_size = json_parser::tree_builder::max_string_size;

  bounded_builder(const json::storage_ptr& memory, unsigned char* buffer, size_t size, size_t text_bytes,
                  user_data where)
    : tree_{memory, buffer, size}, structure_budget_{4 * text_bytes + 4 * mebibyte},
      data_budget_{text_bytes + mebibyte}, next_is_data_{where == user_data::whole} {}

  json::value release() { return tree_.release(); }

  /// Fills the container that was opened last with the valid text of its entries, unless it is not at `depth`.
  bool fill(size_t depth, std::string_view entries) {
    if (text_depth_ > 0 || open_.size() != depth)
      return false;
    text().append(1, json_parser::verbatim_mark).append(entries);
    return true;
  }

  bool on_document_begin(json::error_code&) { return true; }
  bool on_document_end(json::error_code&) { return true; }
  bool on_number_part(json::string_view, json::error_code&) { return true; }
  bool on_comment_part(json::string_view, json::error_code&) { return true; }
  bool on_comment(json::string_view, json::error_code&) { return true; }

  bool on_object_begin(json::error_code& error) { return open('{', error); }
  bool on_array_begin(json::error_code& error) { return open('[', error); }
  bool on_object_end(size_t, json::error_code& error) { return close('}', error); }
  bool on_array_end(size_t, json::error_code& error) { return close(']', error); }

  bool on_key_part(json::string_view part, size_t, json::error_code&) {
    parts_.append(part.data(), part.size());
    return true;
  }
  bool on_string_part(json::string_view part, size_t size, json::error_code& error) {
    return on_key_part(part, size, error);
  }

  bool on_key(json::string_view rest, size_t size, json::error_code& error) {
    auto key = joined(rest);
    if (!begin_entry(key, error))
      return false;
    if (is_text_) {
      append_quoted(text(), key);
      text() += ':';
    } else {
      tree_.on_key({key.data(), key.size()}, size, error);
    }
    next_is_data_ = is_among(user_data_names, key);
    has_key_ = true;
    parts_.clear();
    return true;
  }

  bool on_string(json::string_view rest, size_t size, json::error_code& error) {
    if (!begin_value(error))
      return false;
    auto whole = joined(rest);
    if (is_text_) {
      append_quoted(text(), whole);
    } else {
      charge_string(whole.size());
      tree_.on_string({whole.data(), whole.size()}, size, error);
    }
    parts_.clear();
    return true;
  }

  bool on_int64(int64_t number, json::string_view written, json::error_code& error) {
    return begin_value(error) && (is_text_ ? write(written) : tree_.on_int64(number, written, error));
  }
  bool on_uint64(uint64_t number, json::string_view written, json::error_code& error) {
    return begin_value(error) && (is_text_ ? write(written) : tree_.on_uint64(number, written, error));
  }
  bool on_double(double number, json::string_view written, json::error_code& error) {
    return begin_value(error) && (is_text_ ? write(written) : tree_.on_double(number, written, error));
  }
  bool on_bool(bool truth, json::error_code& error) {
    return begin_value(error) && (is_text_ ? write(truth ? "true" : "false") : tree_.on_bool(truth, error));
  }
  bool on_null(json::error_code& error) {
    return begin_value(error) && (is_text_ ? write("null") : tree_.on_null(error));
  }

private:
  // An open container in the tree.
  struct container {
    bool is_object = false;
    size_t data_depth = 0; // 0: structure; 1: the outermost container of user data
    size_t entries = 0;    // in the tree
    std::string text;      // `verbatim_mark` and the other entries; empty if there are none
  };

  std::string& text() { return open_.back().text; }

  bool write(json::string_view piece) {
    text().append(piece.data(), piece.size());
    return true;
  }

  std::string_view joined(json::string_view rest) {
    if (parts_.empty())
      return {rest.data(), rest.size()};
    return parts_.append(rest.data(), rest.size());
  }

  static bool spend(size_t& budget, size_t cost) {
    if (cost > budget)
      return false;
    budget -= cost;
    return true;
  }

  // A string is only known after its entry was admitted, so any shortfall affects the next entry.
  void charge_string(size_t bytes) {
    if (bytes <= inline_string_bytes || open_.empty())
      return;
    auto& budget = open_.back().data_depth == 0 ? structure_budget_ : data_budget_;
    budget -= std::min(budget, bytes + string_cost);
  }

  bool fits_tree(container& parent, std::string_view key) {
    auto slots = stack_slots_ + (parent.is_object ? 2 : 1);
    auto cost = (parent.is_object ? member_cost : element_cost) + (parent.entries == 0 ? container_cost : 0) +
                (slots - std::min(slots, most_stack_slots_)) * stack_slot_cost;
    bool is_structure = parent.data_depth == 0;
    bool is_searchable = parent.data_depth == 1 && parent.is_object &&
                         (parent.entries < searchable_members || is_among(interpreted_names, key));
    // Once a container has text, later entries follow it there, which keeps their order.
    bool fits_as_data = !is_structure && parent.text.empty() && spend(data_budget_, cost);
    bool fits = fits_as_data || ((is_structure || is_searchable) && spend(structure_budget_, cost));
    if (!fits)
      return false;
    ++parent.entries;
    stack_slots_ = slots;
    most_stack_slots_ = std::max(most_stack_slots_, slots);
    return true;
  }

  bool begin_entry(std::string_view key, json::error_code& error) {
    if (text_depth_ == 0)
      is_text_ = !fits_tree(open_.back(), key);
    if (!is_text_)
      return true;
    if (open_.back().data_depth == 0) {
      error = json::error::array_too_large;
      return false;
    }
    if (text().empty())
      text() += json_parser::verbatim_mark;
    else if (text().back() != '[' && text().back() != '{')
      text() += ',';
    return true;
  }

  bool begin_value(json::error_code& error) {
    if (std::exchange(has_key_, false) || open_.empty())
      return true;
    next_is_data_ = false;
    return begin_entry({}, error);
  }

  bool open(char bracket, json::error_code& error) {
    if (!begin_value(error))
      return false;
    if (is_text_) {
      ++text_depth_;
      return write({&bracket, 1});
    }
    auto outer = open_.empty() ? 0 : open_.back().data_depth;
    open_.push_back({bracket == '{', outer > 0 || next_is_data_ ? outer + 1 : 0, 0, {}});
    return true;
  }

  bool close(char bracket, json::error_code& error) {
    if (text_depth_ > 0) {
      --text_depth_;
      return write({&bracket, 1});
    }
    auto done = std::move(open_.back());
    open_.pop_back();
    stack_slots_ -= done.entries * (done.is_object ? 2 : 1);
    if (!done.text.empty()) {
      if (done.is_object)
        tree_.on_key({&json_parser::verbatim_mark, 1}, 1, error);
      tree_.on_string(done.text, done.text.size(), error);
      ++done.entries;
    }
    return done.is_object ? tree_.on_object_end(done.entries, error) : tree_.on_array_end(done.entries, error);
  }

  json_parser::tree_builder tree_;
  size_t structure_budget_; // bytes left
  size_t data_budget_;
  size_t stack_slots_ = 0;
  size_t most_stack_slots_ = 0;
  std::vector<container> open_;
  std::string parts_;     // of a key or string with escapes
  bool next_is_data_;     // the value that comes next is user data
  bool has_key_ = false;  // a member has begun, and its value comes next
  bool is_text_ = false;  // the current entry goes to the text of the innermost container
  size_t text_depth_ = 0; // open containers within that entry
};

// Gives the parser all but the entries of the opaque values. Returns false if anything is wrong or unusual.
bool parse_around(std::string_view text, const json::storage_ptr& memory, json::value& out,
                  const opaque_members& opaque) {
  json::parse_options options;
  options.max_depth = usual_json_depth;
  unsigned char buffer[json_parser::buffer_bytes];
  json::basic_parser<bounded_builder> parser{options,        memory,      buffer,
                                             sizeof(buffer), text.size(), user_data::in_members};
  size_t parsed = 0;
  auto parse_up_to = [&](size_t end) {
    json::error_code error;
    parsed += parser.write_some(end < text.size(), text.data() + parsed, end - parsed, error);
    return !error && parsed == end;
  };
  std::string_view last_string;
  size_t depth = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') {
      const auto start = std::exchange(i, end_of_json_string(text, i));
      if (i == std::string_view::npos)
        return false;
      last_string = text.substr(start + 1, i - start - 1);
    } else if (text[i] == '}' || text[i] == ']') {
      --depth;
    } else if ((text[i] == '{' || text[i] == '[') && depth++ == opaque.depth && last_string == opaque.name && i > 0 &&
               text[i - 1] == ':') {
      const auto value = scan_json(text.substr(i), usual_json_depth - opaque.depth);
      if (!value)
        return false;
      if (value->is_minimal && value->bytes >= min_opaque_bytes) {
        if (!parse_up_to(i + 1) || !parser.handler().fill(depth, text.substr(i + 1, value->bytes - 2)))
          return false;
        parsed += value->bytes - 2;
      }
      i += value->bytes - 1;
      --depth;
    }
  }
  if (!parse_up_to(text.size()))
    return false;
  out = parser.handler().release();
  return true;
}

} // namespace

std::optional<syntax_error> parse_bounded_json(std::string_view text, const json::storage_ptr& memory, json::value& out,
                                               const opaque_members& opaque) {
  if (text.size() > 2 * min_opaque_bytes && parse_around(text, memory, out, opaque))
    return std::nullopt;
  return parse_bounded_json(text, memory, out);
}

std::optional<syntax_error> parse_bounded_json(std::string_view text, const json::storage_ptr& memory, json::value& out,
                                               user_data where, size_t max_depth) {
  if (text.size() <= always_affordable_bytes)
    return parse_json(text, memory, out, max_depth);
  return json_parser::parse<bounded_builder>(text, memory, out, max_depth, text.size(), where);
}

} // namespace overwatch
