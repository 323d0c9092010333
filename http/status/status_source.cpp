#include "http/status/status_source.hpp"

#include "http/status/public_status.hpp"
#include "http/status/status_views.hpp"
#include "http/transport/bridge.hpp"
#include "messages/alert.hpp"
#include "messages/monitor.hpp"
#include "messages/time.hpp"
#include "messages/uptime.hpp"

#include <caf/expected.hpp>

#include <algorithm>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace overwatch::http {

namespace {

constexpr milliseconds status_read_timeout{4'000};       // of one request to the cluster
constexpr std::chrono::seconds status_history_limit{2};  // for the uptime of all services
constexpr std::chrono::seconds status_refresh_wait{2};   // of a caller without a recent result
constexpr std::chrono::seconds status_refresh_grace{10}; // after it expires, a result is served during a refresh

std::optional<std::vector<alert_record>> read_open_alerts(bridge& gateway) {
  std::vector<alert_record> out;
  alerts_request next;
  next.limit = 1'000;
  for (;;) {
    auto page = gateway.ask<alert_page>(next, status_read_timeout);
    if (!page)
      return std::nullopt;
    std::move(page->alerts.begin(), page->alerts.end(), std::back_inserter(out));
    if (!page->next)
      return out;
    next.before = page->next;
  }
}

// The current states remain useful without the history, so a failure here only leaves the uptime unknown.
void read_public_histories(bridge& gateway, const std::vector<monitor_record>& published, public_status& out) {
  const auto deadline = std::chrono::steady_clock::now() + status_history_limit;
  const auto start = public_history_start(out.updated_at);
  const auto count = std::min(published.size(), max_public_histories);
  for (size_t i = 0; i < count && std::chrono::steady_clock::now() < deadline; ++i) {
    const auto wanted = uptime_request(published[i], start, out.updated_at, std::chrono::hours{24});
    const auto series =
      wanted ? gateway.ask<series_reply>(*wanted, status_read_timeout) : caf::expected<series_reply>{series_reply{}};
    if (series)
      set_public_history(out.services[i], series->points, start);
  }
}

std::shared_ptr<const rendered_status> read_public_status(bridge& gateway, std::string_view title) {
  auto monitors = gateway.ask<monitors_reply>(monitors_request{}, status_read_timeout);
  if (!monitors)
    return nullptr;
  const auto published = published_monitors(std::move(monitors->monitors));
  auto out = std::make_shared<rendered_status>();
  if (published.empty())
    return out;
  const auto alerts = read_open_alerts(gateway);
  if (!alerts)
    return nullptr;
  const auto silences = gateway.ask<silences_reply>(silences_request{}, status_read_timeout);
  if (!silences)
    return nullptr;
  out->status = public_status_of(published, *alerts, silences->silences, now());
  read_public_histories(gateway, published, out->status);
  merge_public_services(out->status, published);
  out->html = status_html(out->status, title);
  out->json = status_json(out->status, title);
  return out;
}

} // namespace

std::shared_ptr<const rendered_status> status_source::get(bridge& gateway, std::string_view title) {
  std::unique_lock lock{mutex_};
  if (clock::now() < expires_at_ + (refreshing_ ? status_refresh_grace : std::chrono::seconds{0}))
    return cached_;
  if (refreshing_)
    return refreshed_.wait_for(lock, status_refresh_wait, [this] { return !refreshing_; }) ? cached_ : nullptr;
  const auto store = [&](std::shared_ptr<const rendered_status> result) {
    lock.lock();
    cached_ = std::move(result);
    expires_at_ = clock::now() + cache_time;
    refreshing_ = false;
    refreshed_.notify_all();
  };
  refreshing_ = true;
  lock.unlock();
  try {
    store(read_public_status(gateway, title));
  } catch (...) {
    store(nullptr);
    throw;
  }
  return cached_;
}

} // namespace overwatch::http
