#include "runtime/cli/commands/node/resume_restored.hpp"

#include "config/text/percent.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <ostream>

namespace overwatch::cli {

// The receivers come first, so that no task fails unannounced.
exit_code resume_restored(const command_context& context) {
  const auto client = context.client();
  const auto report = [&](const std::string& line) {
    if (!context.options.json)
      context.console.out << printable(line) << '\n';
  };
  const auto list = content_of(client.request("GET", "/receivers"));
  if (const auto* notifies = find_field(list, "notifies"); notifies != nullptr && notifies->is_null())
    throw command_failure{exit_code::server, "the leader is not responding; try again in a moment"};
  boost::json::array resumed;
  for (const auto& one : list_of(list, "receivers"))
    if (const auto name = text_of(one, "name"); text_of(one, "paused_by") == "restore") {
      resumed.push_back(
        content_of(client.request("PATCH", "/receivers/" + percent_encode(name), R"({"paused":false})")));
      report("resumed receiver " + name);
    }
  const auto resumes_dispatch = is_true(content_of(client.request("GET", "/status")), "paused_by_restore");
  if (resumes_dispatch) {
    client.request("POST", "/start", "{}");
    report("resumed dispatch");
  } else if (resumed.empty()) {
    report("nothing is paused by a restore");
  }
  if (context.options.json)
    context.print_raw(json_of(boost::json::object{{"receivers", std::move(resumed)}, {"dispatch", resumes_dispatch}}));
  return exit_code::good;
}

} // namespace overwatch::cli
