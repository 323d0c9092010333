#include "config/settings/checks.hpp"

#include "config/settings/secret_file_check.hpp"
#include "config/text/pem.hpp"
#include "config/text/text_file.hpp"
#include "config/settings/url_host.hpp"
#include "config/settings/values.hpp"

#include <set>

/// What a server whose tools run tasks lacks is said when the node starts.
namespace overwatch {

namespace {

constexpr size_t longest_server_name = 24; // of a task type's 64 characters
constexpr size_t most_tools = 64;

struct mcp_check {
  const std::string& name;
  const mcp_server_settings& server;
  std::vector<check_finding>& findings;

  void refuse(const std::string& option, std::string message) const {
    findings.push_back({"mcp." + name + "." + option, std::move(message)});
  }
  void warn(const std::string& option, std::string message) const {
    findings.push_back({"mcp." + name + "." + option, std::move(message), false});
  }

  void only_with(const std::string& owner, std::initializer_list<std::pair<const char*, bool>> options) const {
    for (const auto& [option, is_set] : options)
      if (is_set)
        refuse(option, "has no effect without " + owner);
  }

  void url() const {
    auto has_tls = server.url.rfind("https://", 0) == 0;
    if (!has_tls && server.url.rfind("http://", 0) != 0)
      return refuse("url", "must begin with https:// or http://");
    if (auto finding = url_host_finding("mcp." + name + ".url", server.url))
      findings.push_back(std::move(*finding));
    else if (!has_tls && !is_local_url(server.url))
      warn("url", "does not use TLS, so requests and responses can be read and changed in transit: use https://");
    if (!server.token.empty() && !server.token_file.empty())
      refuse("token-file", "and `token` are both set: set only one");
    if (!server.token_file.empty())
      unusable_file("token-file", server.token_file, secret_file_error(server.token_file));
    if (!server.ca_file.empty())
      unusable_file("ca-file", server.ca_file, pem_file_error(server.ca_file));
  }

  void unusable_file(const std::string& option, const std::string& path, const std::string& error) const {
    if (!error.empty())
      warn(option, quoted_secret_path(path) + ' ' + error + "; the server cannot be reached");
  }

  void tools() const {
    std::set<std::string> types;
    for (const auto& [tool, type] : server.tools) {
      if (!names_task_type(type))
        refuse("tools", "must name a task type for " + tool + ": 1 to 64 characters of a-z, 0-9, _, . and -");
      if (!types.insert(type).second)
        refuse("tools", "lists the task type " + type + " twice");
    }
    if (server.tools.size() > most_tools)
      refuse("tools", "has " + std::to_string(server.tools.size()) + " entries; the maximum is 64");
  }

  void run() const {
    if (!names_task_type(name) || name.size() > longest_server_name)
      findings.push_back({"mcp." + name, "must have a name of 1 to 24 characters of a-z, 0-9, _, . and -: it becomes "
                                         "part of task types"});
    if (server.argv.empty() == server.url.empty())
      return refuse("argv", server.url.empty() ? "or `url` is required, for example argv = [\"/usr/bin/program\"]"
                                               : "and `url` are both set: set only one");
    if (server.url.empty()) {
      only_with("url", {{"token", !server.token.empty()},
                        {"token-file", !server.token_file.empty()},
                        {"ca-file", !server.ca_file.empty()}});
    } else {
      only_with("argv", {{"environment", !server.environment.empty()},
                         {"directory", !server.directory.empty()},
                         {"user", !server.user.empty()}});
      url();
    }
    tools();
  }
};

} // namespace

void check_mcp_servers(const settings& values, std::vector<check_finding>& findings) {
  for (const auto& [name, server] : values.mcp)
    mcp_check{name, server, findings}.run();
}

} // namespace overwatch
