#pragma once

#include <pthread.h>

#include <cstddef>

namespace overwatch {

/// Sets the name that `top -H`, debuggers and profilers show for the calling thread. Threads that it starts inherit it.
template <size_t Size>
void name_this_thread(const char (&name)[Size]) { // NOLINT(*-avoid-c-arrays): the length of a literal is checked
  static_assert(Size <= 16, "Linux allows 15 characters");
  ::pthread_setname_np(::pthread_self(), static_cast<const char*>(name));
}

} // namespace overwatch
