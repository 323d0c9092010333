#include "runtime/monitoring/monitors/own_certificates.hpp"

#include "runtime/monitoring/monitors/metrics.hpp"

#include <utility>

namespace overwatch::monitors {

namespace {

probe_finding::value days_until(const char* metric, const std::optional<chain_expiry>& x,
                                const certificate_files& files, std::chrono::system_clock::time_point now) {
  if (!x)
    return measured(monitor_kind::node, metric, std::nullopt,
                    files.certificate + " cannot be used; `overwatch doctor` reports why");
  using days = std::chrono::duration<double, std::ratio<86'400>>;
  return measured(monitor_kind::node, metric, days{x->end - now}.count(),
                  "the certificate \"" + x->subject + "\" in " + x->path);
}

} // namespace

own_certificates::own_certificates(certificate_files https, certificate_files cluster)
  : https_{std::move(https)}, cluster_{std::move(cluster)} {
  measure(std::chrono::system_clock::now());
}

std::vector<probe_finding::value> own_certificates::measure(std::chrono::system_clock::time_point now) {
  const std::lock_guard lock{mutex_};
  std::vector<probe_finding::value> result;
  if (!https_.certificate.empty()) {
    const auto current = first_expiry(https_, now);
    served_ = current ? current : served_;
    result.push_back(days_until("certificate_days", served_, https_, now));
    if (served_ && !current)
      result.back().note += ", which has since become unusable; `overwatch doctor` reports why";
  }
  if (!cluster_.certificate.empty()) {
    const auto problem = why_not_loadable(cluster_);
    if (problem.empty())
      loaded_ = first_expiry(cluster_, now);
    result.push_back(days_until("cluster_certificate_days", loaded_, cluster_, now));
    result.push_back(
      measured(monitor_kind::node, "cluster_key_unusable", problem.empty() ? 0 : 1,
               problem.empty() ? "" : problem + ", so the node refuses new connections to and from other nodes"));
  }
  return result;
}

} // namespace overwatch::monitors
