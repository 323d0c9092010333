#include "config/vehicles/pid_formula.hpp"

#include "config/text/encoding.hpp"
#include "config/text/text_file.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cmath>
#include <cstring>
#include <iterator>
#include <limits>
#include <utility>

namespace overwatch::vehicles {

namespace {

constexpr double undefined_value = std::numeric_limits<double>::quiet_NaN();
constexpr int max_formula_depth = 64;
constexpr size_t max_spare_brackets = 8;
constexpr std::string_view spare_bracket_message = " closes nothing";

// Stands for a text in a lookup table. Values are numbers, so the result is the value that was looked up.
constexpr double text_result = std::numeric_limits<double>::infinity();

// Bit operations are defined for what a double holds exactly.
template <class Operation>
double on_integers(const double* x, Operation apply) {
  constexpr double exact = 0x1p53;
  if (std::abs(x[0]) >= exact || std::abs(x[1]) >= exact)
    return undefined_value;
  return static_cast<double>(apply(static_cast<int64_t>(x[0]), static_cast<int64_t>(x[1])));
}

double shifted_value(double value, double bits, int direction) {
  if (bits < 0 || bits > 63)
    return undefined_value;
  return std::floor(std::ldexp(std::trunc(value), direction * static_cast<int>(bits)));
}

double signed_value(double value, int bits) {
  const auto range = std::ldexp(1, bits);
  if (value < -range / 2 || value >= range)
    return undefined_value;
  return value >= range / 2 ? value - range : value;
}

double big_endian_value(const double* x, size_t count) {
  double result = 0;
  for (size_t i = 0; i < count; ++i)
    result = result * 256 + x[i];
  return result;
}

double float_value(const double* x) {
  const auto whole = big_endian_value(x, sizeof(float));
  if (whole < 0 || whole > UINT32_MAX)
    return undefined_value;
  const auto bits = static_cast<uint32_t>(whole);
  float result = 0;
  std::memcpy(&result, &bits, sizeof(result));
  return result;
}

struct formula_function {
  std::string_view name;
  size_t arguments;
  double (*apply)(const double* x);
};

constexpr formula_function formula_functions[] = {
  {"+", 2, [](const double* x) { return x[0] + x[1]; }},
  {"-", 2, [](const double* x) { return x[0] - x[1]; }},
  {"*", 2, [](const double* x) { return x[0] * x[1]; }},
  {"/", 2, [](const double* x) { return x[1] == 0 ? undefined_value : x[0] / x[1]; }},
  {"%", 2, [](const double* x) { return std::fmod(x[0], x[1]); }},
  {"^", 2, [](const double* x) { return std::pow(x[0], x[1]); }},
  {"<", 2, [](const double* x) { return shifted_value(x[0], x[1], 1); }},
  {">", 2, [](const double* x) { return shifted_value(x[0], x[1], -1); }},
  {"&", 2, [](const double* x) { return on_integers(x, [](int64_t a, int64_t b) { return a & b; }); }},
  {"|", 2, [](const double* x) { return on_integers(x, [](int64_t a, int64_t b) { return a | b; }); }},
  {"unary -", 1, [](const double* x) { return -x[0]; }},
  {"BIT", 2, [](const double* x) { return std::abs(std::fmod(shifted_value(x[0], x[1], -1), 2)); }},
  {"SIGNED", 1, [](const double* x) { return signed_value(x[0], 8); }},
  {"SIGNED8", 1, [](const double* x) { return signed_value(x[0], 8); }},
  {"SIGNED16", 1, [](const double* x) { return signed_value(x[0], 16); }},
  {"SIGNED24", 1, [](const double* x) { return signed_value(x[0], 24); }},
  {"SIGNED32", 1, [](const double* x) { return signed_value(x[0], 32); }},
  {"INT16", 2, [](const double* x) { return big_endian_value(x, 2); }},
  {"INT24", 3, [](const double* x) { return big_endian_value(x, 3); }},
  {"INT32", 4, [](const double* x) { return big_endian_value(x, 4); }},
  {"FLOAT32", 4, float_value},
  {"INT", 1, [](const double* x) { return std::trunc(x[0]); }},
  {"ABS", 1, [](const double* x) { return std::abs(x[0]); }},
  {"MIN", 2, [](const double* x) { return std::min(x[0], x[1]); }},
  {"MAX", 2, [](const double* x) { return std::max(x[0], x[1]); }},
  {"SQRT", 1, [](const double* x) { return std::sqrt(x[0]); }},
  {"LOG", 1, [](const double* x) { return std::log(x[0]); }},
  {"LOG10", 1, [](const double* x) { return std::log10(x[0]); }},
  {"LOG1P", 1, [](const double* x) { return std::log1p(x[0]); }},
  {"SIN", 1, [](const double* x) { return std::sin(x[0]); }},
  {"COS", 1, [](const double* x) { return std::cos(x[0]); }},
  {"TAN", 1, [](const double* x) { return std::tan(x[0]); }},
};

const formula_function* find_formula_function(std::string_view name) {
  const auto* found =
    std::ranges::find_if(formula_functions, [&](const formula_function& x) { return x.name == name; });
  return found == std::end(formula_functions) ? nullptr : found;
}

std::string unknown_function_message(const std::string& name) {
  for (const auto* filter : {"TDLY", "RDLY", "TOT"})
    if (name == filter)
      return "the function " + name + " is not supported: use its last argument alone";
  std::string known = "LOOKUP, AVG, TAVG, RAVG, EWMAF";
  for (const auto& x : formula_functions)
    if (std::isupper(static_cast<unsigned char>(x.name.front())) != 0)
      known += ", " + std::string{x.name};
  return "the function " + name + " is not supported: use one of " + known;
}

// `x`: see `step::kind::lookup`.
double looked_up_value(const double* x, size_t entries) {
  auto result = x[1];
  for (const auto* entry = x + 2; entry != x + 2 + 3 * entries; entry += 3)
    if (x[0] >= entry[0] && x[0] <= entry[1]) {
      result = entry[2];
      break;
    }
  return result == text_result ? x[0] : result;
}

// So that 142*0.1 is 14.2, not 14.200000000000001.
double without_rounding_noise(double value) {
  constexpr int digits = 12;
  std::array<char, 32> text{};
  const auto* end =
    std::to_chars(text.data(), text.data() + text.size(), value, std::chars_format::general, digits).ptr;
  std::from_chars(text.data(), end, value);
  return value == 0 ? 0 : value; // not -0
}

} // namespace

/// Recursive descent. Throws `pid_formula::error`.
class pid_formula::parser {
public:
  parser(std::string_view text, pid_formula& out) : text_{text}, out_{out} {}

  void run() {
    if (text_.size() > max_text_bytes)
      fail(0, "it is longer than " + std::to_string(max_text_bytes) + " bytes: split it with val{NAME}");
    expression();
    const auto next = peek();
    if (at_ == text_.size())
      return;
    if (next == ')' || next == '}')
      fail(at_, found() + std::string{spare_bracket_message});
    if (next == ',')
      fail(at_, "unexpected `,`: write decimals with a point, as in 0.5");
    fail(at_, "expected an operator such as `*`, found " + found());
  }

private:
  static constexpr std::string_view bit_operators = "<>&|";

  [[noreturn]] static void fail(size_t position, std::string message) { throw error{position, std::move(message)}; }

  /// The next character that is not a space; NUL at the end.
  char peek() {
    while (at_ < text_.size() && std::isspace(static_cast<unsigned char>(text_[at_])) != 0)
      ++at_;
    return at_ < text_.size() ? text_[at_] : '\0';
  }

  bool is_next(std::string_view characters) { return characters.contains(peek()); }

  bool accept(char c) {
    const auto matches = peek() == c;
    at_ += matches ? 1 : 0;
    return matches;
  }

  void expect(char c) {
    if (!accept(c))
      fail(at_, std::string{"expected `"} + c + "`, found " + found());
  }

  std::string found() const {
    if (at_ == text_.size())
      return "the end";
    const auto size = character_size(text_.substr(at_));
    const auto is_printable = size > 0 && static_cast<unsigned char>(text_[at_]) >= ' ';
    return is_printable ? "`" + std::string{text_.substr(at_, size)} + "`" : "a control character";
  }

  void call(std::string_view name) {
    out_.steps_.push_back({step::kind::call, 0, static_cast<size_t>(find_formula_function(name) - formula_functions)});
  }

  // Torque does not document the precedence of bit operators, so a formula must not depend on it.
  void expression() {
    const auto has_arithmetic = sum();
    const auto first = peek();
    while (is_next(bit_operators)) {
      const auto position = at_;
      const auto name = text_.substr(at_++, 1);
      if (name == "<" || name == ">")
        accept(name.front()); // `<<` and `>>`
      if (sum() || has_arithmetic || name.front() != first)
        fail(position, "the order of `" + std::string{name} +
                         "` and the operators next to it is ambiguous: add parentheses, as in (A<8)+B");
      call(name);
    }
  }

  /// Like `product` and `factor`, returns whether it found a binary operator outside parentheses.
  bool sum() {
    auto has_operator = product();
    for (; is_next("+-"); has_operator = true) {
      const auto name = text_.substr(at_++, 1);
      product();
      call(name);
    }
    return has_operator;
  }

  bool product() {
    auto has_operator = factor();
    for (; is_next("*/%"); has_operator = true) {
      const auto name = text_.substr(at_++, 1);
      factor();
      call(name);
    }
    return has_operator;
  }

  bool factor() {
    if (++depth_ > max_formula_depth)
      fail(at_,
           "it is nested more than " + std::to_string(max_formula_depth) + " levels deep: split it with val{NAME}");
    auto has_operator = false;
    if (accept('-')) {
      has_operator = factor();
      call("unary -");
    } else if (accept('+')) {
      has_operator = factor();
    } else {
      operand();
      has_operator = accept('^');
      if (has_operator) {
        factor();
        call("^");
      }
    }
    --depth_;
    return has_operator;
  }

  void operand() {
    const auto next = static_cast<unsigned char>(peek());
    const auto position = at_;
    if (accept('(')) {
      expression();
      expect(')');
    } else if (accept('{')) {
      arguments("BIT", 2, position, '}');
      call("BIT");
    } else if (accept('[')) {
      refer(position, ']');
    } else if (std::isdigit(next) != 0 || next == '.') {
      number();
    } else if (std::isalpha(next) != 0) {
      word();
    } else {
      fail(at_, "expected a number, a byte such as A, or `(`, found " + found());
    }
  }

  void number() {
    const auto is_hex = text_.substr(at_, 2) == "0x" || text_.substr(at_, 2) == "0X";
    const auto* end = text_.data() + text_.size();
    uint32_t integer = 0;
    double value = 0;
    const auto read = is_hex ? std::from_chars(text_.data() + at_ + 2, end, integer, 16)
                             : std::from_chars(text_.data() + at_, end, value);
    if (read.ec != std::errc{})
      fail(at_, "the number is malformed or too large: write it like 12, 0.5 or 0x1F");
    at_ = static_cast<size_t>(read.ptr - text_.data());
    out_.steps_.push_back({step::kind::constant, is_hex ? integer : value, 0});
  }

  void word() {
    const auto position = at_;
    std::string name;
    for (; at_ < text_.size() && (std::isalnum(static_cast<unsigned char>(text_[at_])) != 0 || text_[at_] == '_');
         ++at_)
      name += static_cast<char>(std::toupper(static_cast<unsigned char>(text_[at_])));
    if (name == "VAL") {
      expect('{');
      return refer(position, '}');
    }
    if (name.size() <= 2 && std::isalpha(static_cast<unsigned char>(name.back())) != 0) {
      size_t count = 0; // A is 1, Z is 26, AA is 27
      for (const auto letter : name)
        count = count * 26 + static_cast<size_t>(letter - 'A' + 1);
      out_.needed_bytes_ = std::max(out_.needed_bytes_, count);
      return out_.steps_.push_back({step::kind::byte, 0, count - 1});
    }
    name.resize(std::min<size_t>(name.size(), 40));
    if (!accept('('))
      fail(position, "`" + name + "` is unknown: bytes are A to Z and AA to ZZ, and another PID is val{NAME}");
    if (name == "LOOKUP")
      return lookup(position);
    if (const auto kind = average_named(name)) {
      if (*kind == average_kind::running) // the others have a parameter
        out_.steps_.push_back({step::kind::constant, 0, 0});
      arguments(name, *kind == average_kind::running ? 1 : 2, position, ')');
      return out_.steps_.push_back({step::kind::average, 0, static_cast<size_t>(*kind)});
    }
    const auto* function = find_formula_function(name);
    if (function == nullptr)
      fail(position, unknown_function_message(name));
    arguments(name, function->arguments, position, ')');
    call(name);
  }

  // LOOKUP(value:default:key=result:low~high=result:...), after its opening bracket.
  void lookup(size_t position) {
    expression();
    expect(':');
    const auto default_step = out_.steps_.size();
    const auto has_default = peek() != ':';
    auto has_text = has_default && lookup_result();
    if (!has_default)
      out_.steps_.push_back({step::kind::placeholder, undefined_value, 0});
    size_t entries = 0;
    for (; accept(':'); ++entries) {
      expression();
      if (accept('~'))
        expression();
      else
        out_.steps_.push_back({step::kind::repeat, 0, 0});
      expect('=');
      has_text = lookup_result() || has_text;
    }
    expect(')');
    if (has_text && !has_default)
      out_.steps_[default_step].constant = text_result;
    if (has_text)
      out_.warnings_.push_back(
        {position, "values are numbers, so LOOKUP returns its first argument in place of a text"});
    out_.steps_.push_back({step::kind::lookup, 0, entries});
  }

  /// Returns whether it is a text.
  bool lookup_result() {
    if (!is_next("'\"")) {
      expression();
      return false;
    }
    const auto end = text_.find(text_[at_], at_ + 1);
    if (end == std::string_view::npos)
      fail(at_, "the text has no closing quote: add it");
    at_ = end + 1;
    out_.steps_.push_back({step::kind::placeholder, text_result, 0});
    return true;
  }

  void arguments(const std::string& name, size_t wanted, size_t position, char closing) {
    size_t count = 0;
    do {
      expression();
      ++count;
    } while (accept(':') || accept(','));
    expect(closing);
    if (count != wanted)
      fail(position, name + " takes " + std::to_string(wanted) +
                       (wanted == 1 ? " argument" : " arguments separated by `:`") + ", not " + std::to_string(count));
  }

  void refer(size_t position, char closing) {
    const auto end = text_.find(closing, at_);
    if (end == std::string_view::npos)
      fail(position, std::string{"the reference has no closing `"} + closing + "`: add it");
    out_.steps_.push_back({step::kind::reference, 0, out_.references_.size()});
    out_.references_.push_back({std::string{trim_whitespace(text_.substr(at_, end - at_))}, closing == ']', position});
    at_ = end + 1;
  }

  std::string_view text_;
  pid_formula& out_;
  size_t at_ = 0;
  int depth_ = 0;
};

std::optional<pid_formula::error> pid_formula::parse_exactly(std::string_view text) {
  *this = {};
  try {
    parser{text, *this}.run();
  } catch (const error& failed) {
    *this = {};
    return failed;
  }
  return std::nullopt;
}

// A spare `)` may also mean that a `(` is missing at the start, so it is ignored only if both readings agree.
std::optional<pid_formula::error> pid_formula::parse(std::string_view text) {
  std::string without{text};
  std::string opened{text};
  std::vector<error> spare;
  auto failed = parse_exactly(without);
  for (; failed && spare.size() < max_spare_brackets; failed = parse_exactly(without)) {
    const auto at = failed->position;
    if (at >= text.size() || failed->message != std::string{'`', text[at], '`'}.append(spare_bracket_message))
      break;
    spare.push_back(*failed);
    without[at] = ' ';
    if (text[at] == ')')
      opened.insert(0, "(");
    else
      opened[at + opened.size() - text.size()] = ' ';
  }
  if (failed)
    return failed;
  if (pid_formula other; !spare.empty() && (other.parse_exactly(opened) || !(other.steps_ == steps_))) {
    *this = {};
    spare.front().message += ", and the result depends on it: remove it, or add the missing `(`";
    return spare.front();
  }
  for (const auto& x : spare)
    warnings_.push_back({x.position, x.message + " and is ignored: remove it"});
  text_ = text;
  return std::nullopt;
}

std::optional<double> pid_formula::evaluate(const std::vector<uint8_t>& data, const std::vector<double>& referenced,
                                            pid_history* history) const {
  if (steps_.empty() || data.size() < needed_bytes_ || referenced.size() != references_.size())
    return std::nullopt;
  pid_history only_this_reading;
  auto& averages = history != nullptr ? *history : only_this_reading;
  size_t next_average = 0;
  std::vector<double> stack;
  for (const auto& x : steps_) {
    auto value = x.constant;
    if (x.what == step::kind::byte) {
      value = data[x.index];
    } else if (x.what == step::kind::reference) {
      value = referenced[x.index];
    } else if (x.what == step::kind::call) {
      const auto& function = formula_functions[x.index];
      const auto first = stack.size() - function.arguments;
      value = function.apply(&stack[first]);
      stack.resize(first);
    } else if (x.what == step::kind::average) {
      const auto first = stack.size() - 2;
      value = averages.add(next_average++, static_cast<average_kind>(x.index), stack[first], stack.back());
      stack.resize(first);
    } else if (x.what == step::kind::lookup) {
      const auto first = stack.size() - 2 - 3 * x.index;
      value = looked_up_value(&stack[first], x.index);
      stack.resize(first);
    } else if (x.what == step::kind::repeat) {
      value = stack.back();
    }
    if (!std::isfinite(value) && x.what != step::kind::placeholder)
      return std::nullopt;
    stack.push_back(value);
  }
  return without_rounding_noise(stack.back());
}

} // namespace overwatch::vehicles
