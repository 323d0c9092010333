#include "runtime/cli/client/node_addresses.hpp"

#include "config/text/strings.hpp"

namespace overwatch::cli {

std::vector<std::string> split_urls(std::string_view list) {
  std::vector<std::string> result;
  for (const auto& part : strings::split(list, ","))
    if (const auto url = strings::trim(part); !url.empty())
      result.emplace_back(url);
  if (result.empty())
    result.emplace_back();
  return result;
}

void node_addresses::leave(size_t failed) {
  if (current.compare_exchange_strong(failed, (failed + 1) % urls.size()))
    has_responded = false;
}

} // namespace overwatch::cli
