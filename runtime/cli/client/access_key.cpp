#include "runtime/cli/client/access_key.hpp"

#include "config/fs/durable_files.hpp"
#include "config/fs/owned_fd.hpp"
#include "config/text/text_file.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <unistd.h>

namespace overwatch::cli {

namespace {

namespace fs = std::filesystem;

constexpr size_t max_secret_bytes = 1'024;

fs::path directory_in(const char* variable) {
  const char* path = std::getenv(variable);
  return path != nullptr && fs::path{path}.is_absolute() ? fs::path{path} : fs::path{};
}

// As it goes into a header: what else is there cannot be a key, and might end the header.
std::string checked_secret(std::string_view content, const std::string& source) {
  std::string text{trim_whitespace(content)};
  const auto fits = [](char c) { return c > ' ' && c < 0x7F; };
  if (text.empty() || text.size() > max_secret_bytes || !std::all_of(text.begin(), text.end(), fits))
    throw usage_failure(source +
                        " does not contain an access key: expected one word, as printed by `overwatch access create`");
  return text;
}

std::string read_secret(const std::string& file) {
  const auto content = read_text_file(file, 4 * max_secret_bytes); // room for whitespace
  const auto source = "the key file " + printable(quoted_secret_path(file));
  if (!content.error.empty())
    throw usage_failure(source + ' ' + content.error);
  return checked_secret(content.text, source);
}

command_failure cannot_keep(const std::string& file) {
  return {exit_code::failed, "'" + printable(file) + "' cannot be written: " + std::strerror(errno) +
                               "; the new access key is lost: revoke it and create another"};
}

} // namespace

std::string find_access_key(const std::string& file) {
  if (!file.empty())
    return read_secret(file);
  if (const char* secret = std::getenv("OVERWATCH_KEY"); secret != nullptr && *secret != '\0')
    return checked_secret(secret, "OVERWATCH_KEY");
  const auto own = own_key_file();
  std::error_code fault;
  return !own.empty() && fs::exists(own, fault) ? read_secret(own) : std::string{};
}

std::string own_key_file() {
  if (const auto config = directory_in("XDG_CONFIG_HOME"); !config.empty())
    return (config / "overwatch/key").string();
  const auto home = directory_in("HOME");
  return home.empty() ? std::string{} : (home / ".config/overwatch/key").string();
}

void check_no_own_key() {
  const auto file = own_key_file();
  std::error_code fault;
  if (file.empty())
    throw usage_failure("--keep: cannot find your configuration directory: set XDG_CONFIG_HOME or HOME");
  if (fs::exists(file, fault))
    throw usage_failure("--keep: '" + printable(file) + "' already contains an access key: move that file first");
}

void keep_own_key(const std::string& secret) {
  const auto file = own_key_file();
  std::error_code fault;
  fs::create_directories(fs::path{file}.parent_path(), fault);
  const owned_fd to{::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR)};
  if (!to || !write_all(to.get(), secret + '\n') || ::fsync(to.get()) != 0)
    throw cannot_keep(file);
}

} // namespace overwatch::cli
