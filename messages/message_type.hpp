#pragma once

#include "messages/boxed_value.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/deserializer.hpp>
#include <caf/make_message.hpp>
#include <caf/serializer.hpp>
#include <caf/type_id.hpp>

#include <type_traits>
#include <utility>

/// Declares our message types, and makes CAF carry them in the classes of `boxed_value.hpp`.
///
/// This overloads CAF's functions and must not specialize its classes. A file of a user's program may send our types
/// without seeing these declarations. It then uses CAF's classes, and the linker would mix two layouts of the same
/// name.
namespace overwatch {

template <class T>
inline constexpr bool is_boxed = false;

template <class T>
concept boxed = is_boxed<std::remove_cvref_t<T>>;

template <class T>
struct message_with;

template <class T>
struct value_with;

/// The operations of one message type.
template <class T>
struct operations_of {
  static caf::detail::message_data* to_message(void* x, bool may_move) {
    auto& value = *static_cast<T*>(x);
    return may_move ? new message_with<T>{std::move(value)} : new message_with<T>{std::as_const(value)};
  }

  static caf::type_erased_value* to_value(const void* x) { return new value_with<T>{*static_cast<const T*>(x)}; }

  static caf::error load(void* x, caf::deserializer& source) { return source(*static_cast<T*>(x)); }

  static caf::error save(void* x, caf::serializer& sink) { return sink(*static_cast<T*>(x)); }

  static constexpr value_operations make() { return {&typeid(T), to_message, to_value, load, save}; }

  static const value_operations table;
};

template <class T>
constinit const value_operations operations_of<T>::table = make();

template <class T>
struct message_with final : boxed_message {
  explicit message_with(const T& x) : boxed_message{&value, operations_of<T>::table}, value(x) {}
  explicit message_with(T&& x) : boxed_message{&value, operations_of<T>::table}, value(std::move(x)) {}

  T value;
};

template <class T>
struct element_with final : boxed_element {
  template <class Argument>
  element_with(caf::strong_actor_ptr&& from, caf::message_id id, forwarding_stack&& next, Argument&& x)
    : boxed_element{std::move(from), id, std::move(next), &value, operations_of<T>::table},
      value(std::forward<Argument>(x)) {}

  T value;
};

template <class T>
struct value_with final : boxed_value {
  value_with() : boxed_value{&value, operations_of<T>::table}, value() {}
  explicit value_with(const T& x) : boxed_value{&value, operations_of<T>::table}, value(x) {}

  T value;
};

/// CAF's templates find this by the namespace of its argument.
template <boxed T>
caf::message make_message(T&& x) {
  return message_that_owns(new message_with<std::remove_cvref_t<T>>{std::forward<T>(x)});
}

} // namespace overwatch

namespace caf {

using overwatch::make_message;

template <overwatch::boxed T>
mailbox_element_ptr make_mailbox_element(strong_actor_ptr sender, message_id id,
                                         mailbox_element::forwarding_stack stages, T&& x) {
  using element = overwatch::element_with<std::remove_cvref_t<T>>;
  return mailbox_element_ptr{new element{std::move(sender), id, std::move(stages), std::forward<T>(x)}};
}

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
