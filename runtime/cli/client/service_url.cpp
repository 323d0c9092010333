#include "runtime/cli/client/service_url.hpp"

#include "config/settings/http_addresses.hpp"
#include "config/settings/loader.hpp"

#include <unistd.h>

#include <cstdlib>

namespace overwatch::cli {

std::string service_url(const std::string& configuration) {
  const auto is_set = [](const char* name) { return std::getenv(name) != nullptr; };
  const auto has_file = access(configuration.c_str(), R_OK) == 0;
  if (!has_file && !is_set("OVERWATCH_HTTP_PORT") && !is_set("OVERWATCH_HTTP_ADDRESS") &&
      !is_set("OVERWATCH_HTTP_LISTEN"))
    return {};
  auto url = local_api_url(load_settings(has_file ? configuration : "", process_environment(), {}).values);
  const auto any_port = url.size() > 2 && url.compare(url.size() - 2, 2, ":0") == 0;
  return any_port ? std::string{} : url;
}

} // namespace overwatch::cli
