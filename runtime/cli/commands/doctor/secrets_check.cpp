#include "config/fs/private_files.hpp"
#include "runtime/cli/client/access_key.hpp"
#include "runtime/cli/commands/doctor/checks.hpp"

#include <sys/stat.h>

/// Can others read the files that hold keys, tokens and passwords? Whether the node can is judged with its settings.
namespace overwatch::cli::doctor {

namespace {

struct secret_file {
  std::string option;
  std::string path;
};

std::vector<secret_file> secret_files(const settings& x) {
  std::vector<secret_file> result{{"backup.key-file", x.backup.key_file},
                                  {"heady.api-key-file", x.heady.api_key_file},
                                  {"notify.heartbeat-url-file", x.notify.heartbeat_url_file},
                                  {"this command's access key", own_key_file()}};
  for (const auto& [name, receiver] : x.receivers) {
    const auto at = "receivers." + name + ".";
    result.push_back({at + "url-file", receiver.url_file});
    result.push_back({at + "token-file", receiver.token_file});
    result.push_back({at + "password-file", receiver.password_file});
  }
  for (const auto& [name, server] : x.mcp)
    result.push_back({"mcp." + name + ".token-file", server.token_file});
  return result;
}

} // namespace

void check_secrets(const subject& x, report& out) {
  size_t closed = 0;
  for (const auto& [option, path] : secret_files(x.config.values)) {
    struct stat status {};
    if (path.empty() || ::stat(path.c_str(), &status) != 0)
      continue;
    if (is_private_file(status, x.owner.user, x.owner.group))
      ++closed;
    else
      out.warn(path + " (" + option + ") is accessible to other users: run `chmod 600 " + path + "`");
  }
  if (closed > 0 && out.is_well())
    out.good("secret files are readable only by their owner");
}

} // namespace overwatch::cli::doctor
