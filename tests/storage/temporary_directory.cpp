#include "tests/storage/temporary_directory.hpp"

#include <stdexcept>

namespace fs = std::filesystem;

namespace overwatch::test {

namespace {

constexpr rocks_store_options small_memory{4, 4};

} // namespace

fs::path place_in_memory() {
  fs::path memory{"/dev/shm"};
  return fs::is_directory(memory) ? memory : fs::temp_directory_path();
}

std::unique_ptr<rocks_store> open_small(const std::string& directory) {
  auto opened = open_rocks_store(directory, small_memory);
  if (!opened)
    throw std::runtime_error(describe(opened.error()).message);
  return std::move(*opened);
}

failure refusal_of(const std::string& directory) {
  auto opened = open_rocks_store(directory, small_memory);
  return opened ? failure{} : describe(opened.error());
}

std::map<std::string, std::string> files_of(const std::string& directory) {
  std::map<std::string, std::string> result;
  for (const auto& entry : fs::recursive_directory_iterator{directory})
    if (entry.is_regular_file())
      result.emplace(entry.path().string(), support::file_content(entry.path()));
  return result;
}

} // namespace overwatch::test
