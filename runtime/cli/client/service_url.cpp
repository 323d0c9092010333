#include "runtime/cli/client/service_url.hpp"

#include "config/settings/http_addresses.hpp"
#include "config/settings/loader.hpp"

#include <unistd.h>

namespace overwatch::cli {

std::string service_url(const std::string& configuration) {
  if (access(configuration.c_str(), R_OK) != 0)
    return {};
  auto url = local_api_url(load_settings(configuration, process_environment(), {}).values);
  const auto any_port = url.size() > 2 && url.compare(url.size() - 2, 2, ":0") == 0;
  return any_port ? std::string{} : url;
}

} // namespace overwatch::cli
