#pragma once

#include "runtime/cli/client/command.hpp"

/// Options that may be repeated. Each of their values may also be a JSON array of strings, whose elements are literal.
namespace overwatch::cli {

/// Like `add_list_option`, but a value that is no JSON array of strings is a list as in `config/text/comma_list.hpp`.
CLI::Option* add_comma_list_option(CLI::App* command, const std::string& flag, std::vector<std::string>& place,
                                   const std::string& meaning, const std::string& type = "TEXT");

/// `CLI::IsMember` for each element of an option of `add_comma_list_option`.
CLI::Validator each_is_member(const std::vector<std::string>& choices);

} // namespace overwatch::cli
