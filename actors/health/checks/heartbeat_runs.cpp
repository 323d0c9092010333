#include "actors/health/checks/heartbeat_runs.hpp"

#include "messages/front_bytes.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr milliseconds unlimited_run_expiry = std::chrono::hours{24}; // stands in for `max-runtime`, without an alert

} // namespace

std::optional<double> heartbeat_runs::take(const ping_request& x, run_limit limit, timestamp now) {
  std::optional<double> duration_s;
  if (x.kind == ping_kind::start)
    start(x.run, limit, now);
  else if (x.kind != ping_kind::log)
    duration_s = end(x.run, limit, now);
  const auto last_line = x.output.substr(x.output.rfind('\n') + 1);
  pings_.insert(pings_.begin(), ping_record{now, x.kind, x.run, x.exit_code, duration_s,
                                            std::string{front_bytes(last_line, max_ping_message_bytes)}});
  pings_.resize(std::min(pings_.size(), max_recent_pings));
  return duration_s;
}

void heartbeat_runs::start(const std::string& id, run_limit limit, timestamp now) {
  const auto known = std::ranges::find_if(open_, [&id](const auto& x) { return x.id == id; });
  if (known != open_.end()) {
    known->last_start = now;
    return;
  }
  if (open_.size() == max_open_runs) // with a limit, the oldest run decides about the alert
    open_.erase(open_.begin() + (limit ? 1 : 0));
  open_.push_back({id, now, now, std::nullopt});
}

std::optional<double> heartbeat_runs::end(const std::string& id, run_limit limit, timestamp now) {
  auto find = [this](const std::string& wanted) {
    return std::ranges::find_if(open_, [&wanted](const auto& x) { return x.id == wanted; });
  };
  auto own = find(id);
  if (own == open_.end()) // its start may have had no id
    own = find({});
  std::optional<double> duration_s;
  auto began = now;
  if (own != open_.end()) {
    began = own->last_start;
    duration_s = std::max(0.0, std::chrono::duration<double>(now - began).count());
    open_.erase(own);
  }
  auto is_over = [&](const open_run& x) {
    return id.empty() || x.deadline(limit.value_or(unlimited_run_expiry)) <= began;
  };
  std::erase_if(open_, is_over);
  return duration_s;
}

std::optional<timestamp> heartbeat_runs::deadline(run_limit limit) const {
  if (!limit || open_.empty())
    return std::nullopt;
  auto result = timestamp::max();
  for (const auto& x : open_)
    result = std::min(result, x.deadline(*limit));
  return result;
}

std::optional<timestamp> heartbeat_runs::oldest_start() const {
  return open_.empty() ? std::nullopt : std::optional{open_.front().first_start};
}

void heartbeat_runs::resume(timestamp now) {
  for (auto& x : open_)
    x.resumed_at = x.resumed_at.value_or(now);
}

void heartbeat_runs::move_times(std::chrono::microseconds by) {
  for (auto& x : open_) {
    x.first_start += by;
    x.last_start += by;
    if (x.resumed_at)
      *x.resumed_at += by;
  }
  for (auto& x : pings_)
    x.time += by;
}

std::vector<unfinished_run> heartbeat_runs::unfinished(run_limit limit) const {
  std::vector<unfinished_run> result;
  result.reserve(open_.size());
  for (const auto& x : open_)
    result.push_back({x.id, x.first_start, limit ? std::optional{x.deadline(*limit)} : std::nullopt});
  return result;
}

} // namespace overwatch
