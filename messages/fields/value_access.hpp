#pragma once

#include "messages/requests.hpp"

#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <vector>

/// Erases the C++ types of fields, so that the code which walks a table is compiled once.
namespace overwatch::fields {

enum class value_type : uint8_t { boolean, integer, number, text, choice, duration, time, id, task, object, list, map };

using text_map = std::map<std::string, std::string>;

/// A value without parts. Of a task template, it has only `is_set`. A measured time is a `number` of seconds.
struct scalar {
  bool is_set = true;  ///< false: an empty optional
  int64_t integer = 0; ///< also a boolean, the index of a choice, milliseconds, or microseconds since 1970
  double number = 0;
  std::string_view text{};
  task_id id{};
};

/// The operations on one C++ type. Those that its `type` does not have are null.
struct value_access {
  value_type type;
  void (*assign)(void* to, const void* from) = nullptr;
  scalar (*get)(const void*) = nullptr;
  void (*set)(void*, const scalar&) = nullptr;

  const value_access* entries = nullptr;
  void (*for_each)(const void*, const std::function<void(const void* entry)>&) = nullptr;

  // Only of a vector. Other lists are for responses.
  size_t (*size)(const void*) = nullptr;
  const void* (*entry)(const void*, size_t) = nullptr;
  void* (*append)(void*) = nullptr;
};

/// Finds a field's value in its owner.
struct member_access {
  const std::type_info* owner = nullptr;
  const void* (*in)(const void* owner) = nullptr;
  void* (*in_mutable)(void* owner) = nullptr;
};

template <class T>
inline constexpr bool is_optional = false;
template <class T>
inline constexpr bool is_optional<std::optional<T>> = true;

template <class T>
inline constexpr bool is_vector = false;
template <class T>
inline constexpr bool is_vector<std::vector<T>> = true;

template <class T>
inline constexpr bool is_measured_time = std::is_same_v<T, std::chrono::microseconds>;

template <class T>
inline constexpr bool is_duration = std::is_same_v<T, milliseconds> || std::is_same_v<T, std::chrono::seconds>;

template <class T>
constexpr value_type type_of() {
  if constexpr (is_optional<T>)
    return type_of<typename T::value_type>();
  else if constexpr (is_measured_time<T>)
    return value_type::number;
  else if constexpr (std::is_arithmetic_v<T>)
    return std::is_same_v<T, bool> ? value_type::boolean
           : std::is_integral_v<T> ? value_type::integer
                                   : value_type::number;
  else
    return std::is_convertible_v<T, std::string_view> ? value_type::text
           : std::is_enum_v<T>                        ? value_type::choice
           : is_duration<T>                           ? value_type::duration
           : std::is_same_v<T, timestamp>             ? value_type::time
           : std::is_same_v<T, task_id>               ? value_type::id
           : std::is_same_v<T, submission>            ? value_type::task
           : std::is_same_v<T, text_map>              ? value_type::map
           : std::ranges::range<T>                    ? value_type::list
                                                      : value_type::object;
}

template <class T>
scalar to_scalar(const T& x) {
  constexpr auto type = type_of<T>();
  if constexpr (is_optional<T>)
    return x ? to_scalar(*x) : scalar{false};
  else if constexpr (is_measured_time<T>)
    return {true, 0, std::chrono::duration<double>{x}.count()};
  else if constexpr (type == value_type::number)
    return {true, 0, x};
  else if constexpr (type == value_type::text)
    return {true, 0, 0, x};
  else if constexpr (type == value_type::id)
    return {true, 0, 0, {}, x};
  else if constexpr (type == value_type::task)
    return {x.spec != nullptr};
  else if constexpr (type == value_type::duration)
    return {true, milliseconds{x}.count()};
  else if constexpr (type == value_type::time)
    return {true, x.time_since_epoch().count()};
  else
    return {true, static_cast<int64_t>(x)};
}

template <class T>
T from_scalar([[maybe_unused]] const scalar& x) {
  constexpr auto type = type_of<T>();
  if constexpr (is_optional<T>)
    return x.is_set ? T{from_scalar<typename T::value_type>(x)} : std::nullopt;
  else if constexpr (is_measured_time<T>)
    return std::chrono::round<T>(std::chrono::duration<double>{x.number});
  else if constexpr (type == value_type::number)
    return x.number;
  else if constexpr (type == value_type::text)
    return T{x.text};
  else if constexpr (type == value_type::id)
    return x.id;
  else if constexpr (type == value_type::task)
    return {};
  else if constexpr (type == value_type::duration)
    return std::chrono::ceil<T>(milliseconds{x.integer});
  else if constexpr (type == value_type::time)
    return timestamp{timestamp::duration{x.integer}};
  else
    return static_cast<T>(x.integer);
}

template <class T>
constexpr value_access make_access();

template <class T>
inline constexpr value_access access_to = make_access<T>();

template <class T>
constexpr value_access make_access() {
  value_access out{type_of<T>()};
  if constexpr (std::is_copy_assignable_v<T>)
    out.assign = [](void* to, const void* from) { *static_cast<T*>(to) = *static_cast<const T*>(from); };
  if constexpr (type_of<T>() == value_type::list) {
    out.entries = &access_to<typename T::value_type>;
    out.for_each = [](const void* x, const std::function<void(const void*)>& visit) {
      for (const auto& entry : *static_cast<const T*>(x))
        visit(&entry);
    };
  }
  if constexpr (is_vector<T>) {
    out.size = [](const void* x) { return static_cast<const T*>(x)->size(); };
    out.entry = [](const void* x, size_t i) -> const void* { return &(*static_cast<const T*>(x))[i]; };
    out.append = [](void* x) -> void* { return &static_cast<T*>(x)->emplace_back(); };
  } else if constexpr (type_of<T>() < value_type::object) {
    out.get = [](const void* x) { return to_scalar(*static_cast<const T*>(x)); };
    out.set = [](void* x, const scalar& value) { *static_cast<T*>(x) = from_scalar<T>(value); };
  }
  return out;
}

// -- data members ------------------------------------------------------------------

template <class Owner, class T>
Owner owner_of(T Owner::*);

/// A data member, or a member of that member.
template <auto Member, auto... Inner>
struct member_path {
  using owner = decltype(owner_of(Member));
  using type = std::decay_t<decltype(((std::declval<owner&>().*Member).*....*Inner))>;

  static const void* in(const void* x) { return &((static_cast<const owner*>(x)->*Member).*....*Inner); }
  static void* in_mutable(void* x) { return &((static_cast<owner*>(x)->*Member).*....*Inner); }
};

// -- views, whose value is the owner itself ------------------------------------------

template <class Owner, class T>
member_access access_to_owner(T (*)(const Owner&)) {
  return {&typeid(Owner), [](const void* x) { return x; }, [](void* x) { return x; }};
}

template <auto Get, auto Set, class Owner, class T>
constexpr value_access make_view_access(T (*)(const Owner&)) {
  static_assert(!std::is_same_v<T, std::string>, "a scalar does not own its text: return a string_view");
  value_access out{type_of<T>()};
  out.get = [](const void* x) { return to_scalar(Get(*static_cast<const Owner*>(x))); };
  if constexpr (!std::is_null_pointer_v<decltype(Set)>) {
    out.set = [](void* x, const scalar& value) { Set(*static_cast<Owner*>(x), from_scalar<T>(value)); };
    out.assign = [](void* x, const void* from) { Set(*static_cast<Owner*>(x), Get(*static_cast<const Owner*>(from))); };
  }
  return out;
}

template <auto Get, auto Set>
inline constexpr value_access access_by_functions = make_view_access<Get, Set>(Get);

} // namespace overwatch::fields
