#pragma once

#include "config/settings/loader.hpp"

#include <algorithm>
#include <array>

namespace overwatch::cli::doctor {

/// Whether a finding about settings belongs to the check of certificates.
inline bool is_about_certificates(const config_problem& x) {
  constexpr std::array options{"`http.certificate`", "`http.key`", "`cluster.certificate`", "`cluster.key`",
                               "`cluster.ca`"};
  return std::any_of(options.begin(), options.end(),
                     [&x](const char* option) { return x.message.find(option) != std::string::npos; });
}

} // namespace overwatch::cli::doctor
