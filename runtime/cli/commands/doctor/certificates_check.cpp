#include "config/text/strings.hpp"
#include "config/tls/certificates.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "config/settings/url_host.hpp"
#include "runtime/cli/commands/doctor/certificate_options.hpp"
#include "runtime/cli/commands/doctor/checks.hpp"
#include "runtime/cli/render/text.hpp"

/// When do they end, do they belong together, and are they for the names that people use?
namespace overwatch::cli::doctor {

namespace {

std::string listed(const std::vector<std::string>& texts) {
  const auto result = strings::join(texts, ", ");
  return result.empty() ? "no name" : result;
}

std::vector<std::string> hosts_in_use(const subject& x) {
  std::vector<std::string> result;
  for (const auto& host : x.config.values.http.allowed_hosts) {
    const auto with_port = read_node_address(host);
    result.push_back(with_port ? with_port->host : host);
  }
  if (x.answers.url.rfind("https://", 0) == 0)
    result.push_back(url_host(x.answers.url));
  return result;
}

void describe_certificate(const std::string& option, const std::string& path, const std::vector<std::string>& used,
                          report& out) {
  const auto content = path.empty() ? std::nullopt : read_certificate_content(path);
  if (!content)
    return;
  for (const auto& host : used)
    if (!is_certificate_for(path, host))
      out.warn(
        "`" + option + "` is valid for " + listed(content->hosts) + " but not for " + host +
        ", so clients that use that name reject it: issue a certificate that includes it (`overwatch cluster issue`)");
  if (out.is_well())
    out.good("`" + option + "` is valid for " + listed(content->hosts) + " until " +
             short_time(format_time(std::chrono::time_point_cast<std::chrono::microseconds>(content->end))));
}

} // namespace

void check_certificates(const subject& x, report& out) {
  const auto loaded = x.load();
  for (const auto& problem : loaded.problems)
    if (is_about_certificates(problem))
      out.fail(problem.to_string());
  for (const auto& warning : loaded.warnings)
    if (is_about_certificates(warning))
      out.warn(warning.to_string());
  describe_certificate("http.certificate", loaded.values.http.certificate, hosts_in_use(x), out);
  describe_certificate("cluster.certificate", loaded.values.cluster.certificate, {}, out);
}

} // namespace overwatch::cli::doctor
