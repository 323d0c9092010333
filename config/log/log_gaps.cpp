#include "config/log/log_gaps.hpp"

#include <chrono>
#include <utility>

namespace overwatch {

namespace {

/// Counts each dropped line in exactly one report.
class gap_reporting_sink final : public spdlog::sinks::sink {
public:
  gap_reporting_sink(std::shared_ptr<spdlog::sinks::sink> target, spdlog::details::thread_pool& pool,
                     std::function<std::string(uint64_t)> describe)
    : target_{std::move(target)}, pool_{pool}, describe_{std::move(describe)} {}

  // The last message in the queue of a log that ends is not a line.
  void log(const spdlog::details::log_msg& line) override {
    const auto dropped = pool_.overrun_counter();
    const auto now = std::chrono::steady_clock::now();
    if (dropped > reported_ && (now >= next_report_ || pool_.queue_size() <= 1)) {
      const auto report = describe_(dropped - std::exchange(reported_, dropped));
      next_report_ = now + std::chrono::seconds{1};
      target_->log({line.logger_name, line.level, report});
    }
    target_->log(line);
  }

  void flush() override { target_->flush(); }
  void set_pattern(const std::string& pattern) override { target_->set_pattern(pattern); }
  void set_formatter(std::unique_ptr<spdlog::formatter> x) override { target_->set_formatter(std::move(x)); }

private:
  std::shared_ptr<spdlog::sinks::sink> target_;
  spdlog::details::thread_pool& pool_;
  std::function<std::string(uint64_t)> describe_;
  uint64_t reported_ = 0;
  std::chrono::steady_clock::time_point next_report_;
};

} // namespace

std::shared_ptr<spdlog::sinks::sink> report_log_gaps(std::shared_ptr<spdlog::sinks::sink> target,
                                                     spdlog::details::thread_pool& pool,
                                                     std::function<std::string(uint64_t)> describe) {
  return std::make_shared<gap_reporting_sink>(std::move(target), pool, std::move(describe));
}

} // namespace overwatch
