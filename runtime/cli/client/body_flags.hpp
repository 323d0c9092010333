#pragma once

#include "config/text/json_member.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/client/command.hpp"

#include <boost/json/object.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace overwatch::cli {

/// The object that has `field`, such as `retry.max_attempts`, and its name there. Creates the objects on the way.
std::pair<boost::json::object&, std::string_view> owner_of_field(boost::json::object& body, std::string_view field);

/// The value at `field`, which is null if it is new.
boost::json::value& member_at(boost::json::object& body, std::string_view field);

/// Adds flags to a command, and binds each to a field of the request that the command sends.
///
/// A flag that is not given, or is empty, sets nothing, so the node's default holds. Values are converted by `read`, in
/// the order in which their flags were added. Copies share their flags. Not thread-safe.
class body_flags {
public:
  /// Changes the body for one value of a flag. May throw `command_failure`.
  using effect = std::function<void(boost::json::object& body, const std::string& text)>;

  /// `context` and the `field` of each flag must outlive this.
  body_flags(CLI::App* command, const command_context& context);

  CLI::App* command() const { return command_; }
  std::istream& standard_input() const { return *in_; }

  // -- flags with one value; `type` names it in the help

  CLI::Option* text(const std::string& flag, std::string_view field, const std::string& meaning,
                    const char* type = "TEXT");
  CLI::Option* duration(const std::string& flag, std::string_view field, const std::string& meaning);
  CLI::Option* time(const std::string& flag, std::string_view field, const std::string& meaning);

  /// The value, or what `@FILE` or `-` name; at most `max_bytes`.
  CLI::Option* source(const std::string& flag, std::string_view field, const std::string& meaning, size_t max_bytes);

  /// A file with a JSON object, of which `example` is one. With an empty `field`, it replaces the body.
  CLI::Option* object_file(const std::string& flag, std::string_view field, const std::string& meaning,
                           size_t max_bytes, const char* example);

  template <class Names>
  CLI::Option* choice(const std::string& flag, std::string_view field, const std::string& meaning, const Names& names) {
    return text(flag, field, meaning)->check(CLI::IsMember(texts_of(names)));
  }

  template <class Number>
  CLI::Option* number(const std::string& flag, std::string_view field, const std::string& meaning) {
    const auto value = std::make_shared<std::optional<Number>>();
    then([value, field](boost::json::object& body) {
      if (*value)
        member_at(body, field) = **value;
    });
    return command_->add_option(flag, *value, meaning);
  }

  /// A number from 1 to `max`. Unlike the others, it always sets its field.
  CLI::Option* count(const std::string& flag, std::string_view field, const std::string& meaning, uint32_t usual,
                     uint32_t max);

  /// `convert(text, flag)` returns the field's value.
  template <class Convert>
  CLI::Option* value(const std::string& flag, std::string_view field, const std::string& meaning,
                     const std::string& type, Convert convert) {
    return apply(flag, meaning, type,
                 [=](auto& body, const auto& x) { member_at(body, field) = convert(x, flag.c_str()); });
  }

  CLI::Option* apply(const std::string& flag, const std::string& meaning, const std::string& type, effect change);

  // -- flags without a value

  CLI::Option* sets(const std::string& flag, std::string_view field, const std::string& meaning,
                    boost::json::value to = true);

  // -- flags that may be repeated; see `list_options.hpp`

  CLI::Option* list(const std::string& flag, std::string_view field, const std::string& meaning,
                    const char* type = "TEXT");
  CLI::Option* comma_list(const std::string& flag, std::string_view field, const std::string& meaning,
                          const char* type = "TEXT");

  /// `convert(text, flag)` returns one entry of the array.
  template <class Convert>
  CLI::Option* list(const std::string& flag, std::string_view field, const std::string& meaning, const char* type,
                    Convert convert) {
    return apply_each(flag, meaning, type, [=](boost::json::object& body, const std::string& x) {
      const auto [owner, name] = owner_of_field(body, field);
      array_at(owner, name).emplace_back(convert(x, flag.c_str()));
    });
  }

  /// `--label NAME=VALUE`, as the members of an object.
  CLI::Option* labels(std::string_view field, const std::string& meaning);

  CLI::Option* apply_each(const std::string& flag, const std::string& meaning, const char* type, effect change);

  // -- the result

  /// Adds a step that sees what the flags before it have set, for rules that span several of them.
  void then(std::function<void(boost::json::object&)> step);

  /// `body` with the fields of the given flags. Call it once, because a flag may read standard input. Throws
  /// `command_failure` for a value that cannot be converted.
  boost::json::object read(boost::json::object body = {}) const;

private:
  CLI::App* command_;
  std::istream* in_;
  std::shared_ptr<std::vector<std::function<void(boost::json::object&)>>> steps_;
};

/// The fields as the query of a URL, without the `?`. An array repeats its parameter.
std::string query_text(const boost::json::object& fields);

/// Adds a required positional argument. Its value is there once the command runs.
std::shared_ptr<const std::string> required_argument(CLI::App* command, const char* name, const char* meaning,
                                                     const char* type = "TEXT");

} // namespace overwatch::cli
