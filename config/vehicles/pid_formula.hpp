#pragma once

#include "config/vehicles/pid_average.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::vehicles {

/// An equation in the syntax of the Torque app, which turns the bytes of a response into a number:
/// `((Signed(K)*256)+L)/10`. `docs/vehicles.md` has the syntax. Immutable after `parse`, and then thread-safe.
class pid_formula {
public:
  static constexpr size_t max_text_bytes = 8192;

  struct error {
    size_t position = 0; ///< offset in the text, in bytes
    std::string message; ///< the cause and the fix
  };

  /// Another value that the formula uses: `val{Battery Current}` or `[0D]`.
  struct reference {
    std::string text;        ///< between the brackets
    bool is_request = false; ///< written in square brackets
    size_t position = 0;     ///< offset in the formula's text, in bytes
  };

  /// Replaces this formula. After an error it has no value.
  std::optional<error> parse(std::string_view text);

  /// What `parse` accepted although it may not be meant so.
  const std::vector<error>& warnings() const { return warnings_; }

  /// The text that was parsed.
  const std::string& text() const { return text_; }

  /// The number of response bytes that it needs; 0: it needs no request.
  size_t needed_bytes() const { return needed_bytes_; }

  const std::vector<reference>& references() const { return references_; }

  /// `data` starts at byte `A`. `referenced` has one value for each of `references()`. The result has 12 significant
  /// digits. Returns nothing if `data` is too short or any step is undefined, such as a division by zero.
  /// Averages add this reading to `history`; without one, they see only this reading.
  std::optional<double> evaluate(const std::vector<uint8_t>& data, const std::vector<double>& referenced,
                                 pid_history* history = nullptr) const;

private:
  class parser;

  /// One step of a postfix program.
  struct step {
    enum class kind : uint8_t {
      constant,
      byte,
      reference,
      call,
      average,
      lookup,      // takes a value, a default, and for each entry the two ends of its range and its result
      repeat,      // the top of the stack, for a range of one key
      placeholder, // a constant that is no number, for a lookup
    };

    kind what = kind::constant;
    double constant = 0;
    size_t index = 0; ///< of the byte, the reference, the function or the average; the entries of a lookup

    bool operator==(const step& x) const {
      return what == x.what && index == x.index && (what == kind::placeholder || constant == x.constant);
    }
  };

  std::optional<error> parse_exactly(std::string_view text);

  std::string text_;
  std::vector<error> warnings_;
  std::vector<step> steps_;
  std::vector<reference> references_;
  size_t needed_bytes_ = 0;
};

} // namespace overwatch::vehicles
