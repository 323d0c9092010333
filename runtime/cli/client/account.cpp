#include "runtime/cli/client/account.hpp"

#include <boost/json.hpp>
#include <pwd.h>
#include <unistd.h>

namespace overwatch::cli {

namespace {

// The number of the user when he has no name.
std::string login_name() {
  constexpr size_t longest_entry = 16 * 1024;
  std::string buffer(longest_entry, '\0');
  passwd entry{};
  passwd* found = nullptr;
  if (getpwuid_r(geteuid(), &entry, buffer.data(), buffer.size(), &found) == 0 && found != nullptr)
    return found->pw_name;
  return "user " + std::to_string(geteuid());
}

} // namespace

void add_author_flag(body_flags& flags, const char* meaning) {
  flags.text("--by", "by", std::string{meaning} + " [your login name]", "WHO");
  flags.then([](boost::json::object& body) { body = signed_body(std::move(body)); });
}

void add_account_flags(body_flags& flags, bool reason_needed) {
  flags.text("--reason", "reason", "Reason to record in the history")->required(reason_needed);
  add_author_flag(flags);
}

boost::json::object signed_body(boost::json::object body) {
  if (!body.contains("by"))
    body["by"] = login_name();
  return body;
}

} // namespace overwatch::cli
