#pragma once

#include "messages/error_code.hpp"
#include "runtime/storage/rocks_store.hpp"
#include "tests/support/temporary_directory.hpp"

#include <filesystem>
#include <map>
#include <memory>
#include <string>

namespace overwatch::test {

/// Where files are in memory, if there is such a place: enough where nothing is lost but processes, and faster.
std::filesystem::path place_in_memory();

/// Opens with little memory, so that tests reach flushes soon; throws std::runtime_error with the sentence of an
/// error.
std::unique_ptr<rocks_store> open_small(const std::string& directory);

/// The error of an attempt to open; `ec::none` when it succeeded.
failure refusal_of(const std::string& directory);

/// Every file below `directory` with its bytes.
std::map<std::string, std::string> files_of(const std::string& directory);

using support::write_file;

} // namespace overwatch::test
