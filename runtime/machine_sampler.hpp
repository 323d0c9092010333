#pragma once

#include "http/compat/machine_sample.hpp"

#include <functional>
#include <string>

namespace overwatch {

/// Makes a function that looks at this machine and process. `cpu_percent` is that since the call before. What cannot be
/// read is 0. Calls never wait; one at a time.
std::function<machine_sample()> make_machine_sampler(const std::string& data_dir);

} // namespace overwatch
