#pragma once

#include "messages/codec.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// A field that tasks have since their layout was released: its number, which no other one ever gets, and the type of
/// its value, which `codec.hpp` can write; a struct may grow at its end.
template <class T>
struct further_field {
  using type = T;
  uint32_t number;
};

/// What later versions added to a task, by number, also what this program does not know: it passes that on unchanged.
///
/// Between programs, in the log and on disk each of them is an entry of the task's context, in text. Every released
/// program keeps the whole context, so none loses a field, and replicas of different versions store the same bytes. A
/// task without such fields has the released bytes. Released nodes refuse to take a task from a client when such a text
/// has more than 256 bytes, which are 128 of a value, or when the context has more than 64 entries with them.
class further_fields {
public:
  /// How their names in the context begin.
  static constexpr std::string_view reserved = "overwatch.field.";

  static bool is_reserved(std::string_view name) { return name.substr(0, reserved.size()) == reserved; }

  /// What a client is told that uses such a name.
  static constexpr std::string_view refusal =
    "names that begin with \"overwatch.field.\" are taken by Overwatch itself; use another one";

  /// Nothing when it is not set, or its bytes are no such value.
  template <class T>
  std::optional<T> get(further_field<T> which) const {
    auto i = values_.find(which.number);
    T x{};
    if (i == values_.end() || !decode(i->second, x))
      return std::nullopt;
    return x;
  }

  template <class T>
  void set(further_field<T> which, const typename further_field<T>::type& x) {
    auto& bytes = values_[which.number];
    bytes.clear();
    encoder{bytes}(x);
  }

  /// The same as `get`; afterwards it is not set.
  template <class T>
  std::optional<T> take(further_field<T> which) {
    auto x = get(which);
    values_.erase(which.number);
    return x;
  }

  void erase(uint32_t number) { values_.erase(number); }

  bool empty() const { return values_.empty(); }

  /// Of all values, with 4 for each number.
  size_t size_bytes() const;

  void put_into(std::map<std::string, std::string>& context) const;

  /// Replaces what was here by what the context has of it. An entry that no program writes stays there.
  void take_from(std::map<std::string, std::string>& context);

private:
  std::map<uint32_t, std::string> values_;
};

/// The context of a task as it is sent and stored.
struct carried_context {
  std::map<std::string, std::string>& context;
  further_fields& further;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, carried_context& x) {
  if constexpr (Inspector::writes_state) {
    auto result = f(x.context);
    x.further.take_from(x.context);
    return result;
  } else {
    if (x.further.empty())
      return f(x.context);
    auto whole = x.context;
    x.further.put_into(whole);
    return f(whole);
  }
}

} // namespace overwatch
