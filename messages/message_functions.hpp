#pragma once

#include "messages/message_type.hpp"

#include <caf/make_type_erased_value.hpp>

// For the one file that defines the tables of a block of type ids, and the functions with which CAF makes a value to
// read into. It includes that block after this file.
#undef OVERWATCH_MESSAGE
#define OVERWATCH_MESSAGE(block, type)                                                                                 \
  CAF_ADD_TYPE_ID(block, (type))                                                                                       \
  template <>                                                                                                          \
  inline constexpr bool overwatch::is_boxed<type> = true;                                                              \
  template <>                                                                                                          \
  constinit const overwatch::value_operations overwatch::operations_of<type>::table = make();                          \
  template <>                                                                                                          \
  caf::type_erased_value_ptr caf::make_type_erased_value<type>() {                                                     \
    return type_erased_value_ptr{new ::overwatch::value_with<type>};                                                   \
  }
