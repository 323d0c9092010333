#include "messages/boxed_value.hpp"

#include <caf/detail/pretty_type_name.hpp>
#include <caf/type_nr.hpp>

#include <utility>

namespace overwatch {

caf::message message_that_owns(caf::detail::message_data* data) {
  return caf::message{caf::detail::message_data::cow_ptr{data, false}};
}

template <class Base>
size_t boxed_tuple<Base>::size() const noexcept {
  return 1;
}

// CAF numbers only its own types, so all others have the same token.
template <class Base>
uint32_t boxed_tuple<Base>::type_token() const noexcept {
  return caf::make_type_token<value_operations>();
}

template <class Base>
caf::rtti_pair boxed_tuple<Base>::type(size_t /*position*/) const noexcept {
  return {0, operations_.type};
}

template <class Base>
const void* boxed_tuple<Base>::get(size_t /*position*/) const noexcept {
  return value_;
}

template <class Base>
void* boxed_tuple<Base>::get_mutable(size_t /*position*/) {
  return value_;
}

template <class Base>
std::string boxed_tuple<Base>::stringify(size_t /*position*/) const {
  return caf::detail::pretty_type_name(*operations_.type);
}

template <class Base>
caf::type_erased_value_ptr boxed_tuple<Base>::copy(size_t /*position*/) const {
  return caf::type_erased_value_ptr{operations_.to_value(value_)};
}

template <class Base>
caf::error boxed_tuple<Base>::load(size_t /*position*/, caf::deserializer& source) {
  return operations_.load(value_, source);
}

template <class Base>
caf::error boxed_tuple<Base>::save(size_t /*position*/, caf::serializer& sink) const {
  return operations_.save(value_, sink);
}

template class boxed_tuple<caf::detail::message_data>;
template class boxed_tuple<caf::type_erased_tuple>;

caf::detail::message_data* boxed_message::copy() const { return operations_.to_message(value_, false); }

boxed_element::boxed_element(caf::strong_actor_ptr&& from, caf::message_id id, forwarding_stack&& next, void* value,
                             const value_operations& operations)
  : mailbox_element{std::move(from), id, std::move(next)}, boxed_tuple{value, operations} {}

caf::type_erased_tuple& boxed_element::content() { return *this; }

const caf::type_erased_tuple& boxed_element::content() const { return *this; }

caf::message boxed_element::move_content_to_message() {
  return message_that_owns(operations_.to_message(value_, true));
}

caf::message boxed_element::copy_content_to_message() const {
  return message_that_owns(operations_.to_message(value_, false));
}

caf::rtti_pair boxed_value::type() const { return {0, operations_.type}; }

const void* boxed_value::get() const { return value_; }

void* boxed_value::get_mutable() { return value_; }

std::string boxed_value::stringify() const { return caf::detail::pretty_type_name(*operations_.type); }

caf::type_erased_value_ptr boxed_value::copy() const {
  return caf::type_erased_value_ptr{operations_.to_value(value_)};
}

caf::error boxed_value::load(caf::deserializer& source) { return operations_.load(value_, source); }

caf::error boxed_value::save(caf::serializer& sink) const { return operations_.save(value_, sink); }

} // namespace overwatch
