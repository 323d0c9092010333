#pragma once

#include "messages/message_type.hpp"

// For the one file that defines the tables of a block of type ids. It includes that block after this file.
#undef OVERWATCH_MESSAGE
#define OVERWATCH_MESSAGE(block, type)                                                                                 \
  CAF_ADD_TYPE_ID(block, (type))                                                                                       \
  template <>                                                                                                          \
  inline constexpr bool overwatch::is_boxed<type> = true;                                                              \
  template <>                                                                                                          \
  constinit const overwatch::value_operations overwatch::operations_of<type>::table = make();
