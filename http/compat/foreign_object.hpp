#pragma once

#include "http/json/json_reader.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::http {

/// An object that another system wrote. Null counts as absent, members that nobody asks for are passed over, and texts
/// that are too long here are cut. What cannot be understood is reported, and absent.
class foreign_object {
public:
  /// `in` must outlive it. Anything but an object is reported, and empty.
  explicit foreign_object(const input& in);

  const json::value* find(std::string_view name) const;

  /// Reports that `name` is needed.
  void miss(std::string_view name) const;

  /// Reports what stands there.
  void refuse(std::string_view name, std::string_view expected) const;

  std::string text(std::string_view name, size_t max_bytes) const;

  /// The first `max_entries` of a list that say something.
  std::vector<std::string> texts(std::string_view name, size_t max_entries, size_t max_bytes) const;
  std::optional<double> number(std::string_view name) const;

  /// ISO 8601, or milliseconds since 1970.
  std::optional<timestamp> time(std::string_view name) const;

  /// The member as JSON text; empty when it is absent.
  std::string json_text(std::string_view name, size_t max_bytes) const;

  /// One of `names`, in any case.
  template <class Enum, size_t N>
  std::optional<Enum> name(std::string_view name, const std::array<std::string_view, N>& names) const {
    const auto* value = find(name);
    auto at = in_.at.child(name);
    Enum out{};
    if (value == nullptr || !read_name({*value, at, in_.errors}, names, out))
      return std::nullopt;
    return out;
  }

  const input& in() const { return in_; }

private:
  const input& in_;
  const json::object* object_;
};

} // namespace overwatch::http
