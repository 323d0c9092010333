#pragma once

#include <caf/detail/message_data.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message.hpp>
#include <caf/type_erased_value.hpp>

#include <string>
#include <typeinfo>

/// CAF has three class templates that hold a value: in a message, in a mailbox, and after reading it from a connection.
/// They cost about 150 functions for each type that a file sends. These classes do the same for every type, and are
/// compiled once. `message_type.hpp` puts them in the place of CAF's. They print a value as the name of its type.
namespace overwatch {

/// All that depends on the type of a value.
struct value_operations {
  const std::type_info* type;
  caf::detail::message_data* (*to_message)(void* value, bool may_move);
  caf::type_erased_value* (*to_value)(const void* value);
  caf::error (*load)(void* value, caf::deserializer& source);
  caf::error (*save)(void* value, caf::serializer& sink);
};

/// Points to a value, which is a member of the derived class, and to the operations of its type.
class value_box {
public:
  value_box(void* value, const value_operations& operations) : value_{value}, operations_{operations} {}
  value_box(const value_box&) = delete;
  value_box& operator=(const value_box&) = delete;

protected:
  void* value_;
  const value_operations& operations_;
};

/// A tuple of one element. `Base` is `caf::type_erased_tuple` or derives from it.
template <class Base>
class boxed_tuple : public Base, protected value_box {
public:
  boxed_tuple(void* value, const value_operations& operations) : value_box{value, operations} {}

  size_t size() const noexcept final;
  uint32_t type_token() const noexcept final;
  caf::rtti_pair type(size_t position) const noexcept final;
  const void* get(size_t position) const noexcept final;
  void* get_mutable(size_t position) final;
  std::string stringify(size_t position) const final;
  caf::type_erased_value_ptr copy(size_t position) const final;
  caf::error load(size_t position, caf::deserializer& source) final;
  caf::error save(size_t position, caf::serializer& sink) const final;

  using Base::copy;
  using Base::load;
  using Base::save;
};
extern template class boxed_tuple<caf::detail::message_data>;
extern template class boxed_tuple<caf::type_erased_tuple>;

/// The content of a `caf::message`.
class boxed_message : public boxed_tuple<caf::detail::message_data> {
public:
  using boxed_tuple::boxed_tuple;
  using boxed_tuple::copy;

  caf::detail::message_data* copy() const final;
};

/// Takes over the one reference of a new object.
caf::message message_that_owns(caf::detail::message_data* data);

/// An entry of a mailbox that holds its value itself, which saves an allocation.
class boxed_element : public caf::mailbox_element, public boxed_tuple<caf::type_erased_tuple> {
public:
  boxed_element(caf::strong_actor_ptr&& from, caf::message_id id, forwarding_stack&& next, void* value,
                const value_operations& operations);

  caf::type_erased_tuple& content() final;
  const caf::type_erased_tuple& content() const final;
  caf::message move_content_to_message() final;
  caf::message copy_content_to_message() const final;
};

/// An element of a message that was read or put together at run time.
class boxed_value : public caf::type_erased_value, protected value_box {
public:
  boxed_value(void* value, const value_operations& operations) : value_box{value, operations} {}

  caf::rtti_pair type() const final;
  const void* get() const final;
  void* get_mutable() final;
  std::string stringify() const final;
  caf::type_erased_value_ptr copy() const final;
  caf::error load(caf::deserializer& source) final;
  caf::error save(caf::serializer& sink) const final;
};

} // namespace overwatch
