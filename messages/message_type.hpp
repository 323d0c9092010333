#pragma once

#include "messages/boxed_value.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/deserializer.hpp>
#include <caf/detail/tuple_vals.hpp>
#include <caf/detail/type_erased_value_impl.hpp>
#include <caf/serializer.hpp>
#include <caf/type_id.hpp>

#include <utility>

/// Declares our message types, and makes CAF carry them in the classes of `boxed_value.hpp`. Other types, such as those
/// of a user's program, keep CAF's own classes.
namespace overwatch {

template <class T>
inline constexpr bool is_boxed = false;

template <class T>
concept boxed = is_boxed<T>;

/// The operations of one message type.
template <class T>
struct operations_of {
  static caf::detail::message_data* to_message(void* x, bool may_move) {
    auto& value = *static_cast<T*>(x);
    return may_move ? new caf::detail::tuple_vals<T>(std::move(value)) : new caf::detail::tuple_vals<T>(value);
  }

  static caf::type_erased_value* to_value(const void* x) {
    return new caf::detail::type_erased_value_impl<T>(*static_cast<const T*>(x));
  }

  static caf::error load(void* x, caf::deserializer& source) { return source(*static_cast<T*>(x)); }

  static caf::error save(void* x, caf::serializer& sink) { return sink(*static_cast<T*>(x)); }

  static constexpr value_operations make() { return {&typeid(T), to_message, to_value, load, save}; }

  static const value_operations table;
};

template <class T>
constinit const value_operations operations_of<T>::table = make();

} // namespace overwatch

namespace caf {

template <overwatch::boxed T>
class detail::tuple_vals<T> final : public overwatch::boxed_message {
public:
  template <class... Arguments>
  explicit tuple_vals(Arguments&&... xs)
    : boxed_message{&x_, overwatch::operations_of<T>::table}, x_(std::forward<Arguments>(xs)...) {}

private:
  T x_;
};

/// `make_message` holds one of these for a moment.
template <overwatch::boxed T>
class intrusive_ptr<detail::tuple_vals<T>> : public intrusive_ptr<detail::message_data> {
public:
  using intrusive_ptr<detail::message_data>::intrusive_ptr;
};

template <overwatch::boxed T>
class mailbox_element_vals<T> final : public overwatch::boxed_element {
public:
  template <class Argument>
  mailbox_element_vals(strong_actor_ptr&& from, message_id id, forwarding_stack&& next, Argument&& x)
    : boxed_element{std::move(from), id, std::move(next), &x_, overwatch::operations_of<T>::table},
      x_(std::forward<Argument>(x)) {}

private:
  T x_;
};

template <overwatch::boxed T>
class detail::type_erased_value_impl<T> final : public overwatch::boxed_value {
public:
  template <class... Arguments>
  explicit type_erased_value_impl(Arguments&&... xs)
    : boxed_value{&x_, overwatch::operations_of<T>::table}, x_(std::forward<Arguments>(xs)...) {}

private:
  T x_;
};

} // namespace caf

/// A line of a block of type ids. The name of the type is qualified and has no comma. Serializing is slow to compile,
/// so one file for each block defines the tables (`message_functions.hpp`).
#define OVERWATCH_MESSAGE(block, type)                                                                                 \
  CAF_ADD_TYPE_ID(block, (type))                                                                                       \
  template <>                                                                                                          \
  inline constexpr bool overwatch::is_boxed<type> = true;                                                              \
  template <>                                                                                                          \
  const overwatch::value_operations overwatch::operations_of<type>::table;

/// A message that never leaves its process, and so needs neither a type id nor an `inspect` function.
#define OVERWATCH_LOCAL_MESSAGE(type)                                                                                  \
  CAF_ALLOW_UNSAFE_MESSAGE_TYPE(type)                                                                                  \
  template <>                                                                                                          \
  inline constexpr bool overwatch::is_boxed<type> = true;
