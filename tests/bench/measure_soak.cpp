#include "tests/bench/bench.hpp"
#include "tests/support/process/node_api.hpp"

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <random>
#include <stdexcept>
#include <string>

namespace overwatch::bench {

namespace {

using soak_clock = std::chrono::steady_clock;

constexpr unsigned soak_quarters = 4;
constexpr double soak_megabyte = 1e6;

/// One task of 500 KB, ten of 32 KB and the rest of 300 bytes, all with random text.
std::string mixed_batch(std::mt19937& random) {
  std::string lines;
  for (size_t i = 0; i < batch_tasks; ++i) {
    std::string text(i == 0 ? 500'000 : i <= 10 ? 32'000 : payload_bytes, ' ');
    std::ranges::generate(text, [&] { return static_cast<char>('a' + random() % 26); });
    lines += R"({"name":"soak","task_type":"noop","payload":{"text":")" + text + "\"}}\n";
  }
  return lines;
}

double directory_megabytes(const std::string& path) {
  uintmax_t bytes = 0;
  std::error_code failed;
  for (std::filesystem::recursive_directory_iterator i{path, failed}, end; !failed && i != end; i.increment(failed)) {
    std::error_code deleted; // or it is a directory
    if (const auto size = i->file_size(deleted); !deleted)
      bytes += size;
  }
  return static_cast<double>(bytes) / soak_megabyte;
}

double stored_tasks(support::http_client& client) {
  const auto stats = boost::json::parse(client.fetch("/api/overwatch/stats"));
  double count = 0;
  for (const auto& status : stats.at("by_status").as_object())
    count += status.value().to_number<double>();
  return count;
}

void keep_highest(report& results, const std::string& key, double value) {
  results.set(key, std::max(results.get(key).value_or(0), value));
}

} // namespace

void measure_soak(const bench_options& options, report& results) {
  const auto node = start_node(options, results);
  support::node_api api{node->http_port()};
  support::http_client client{node->http_port()};
  const auto changed = client.send(
    support::http_request_text("PUT", "/api/overwatch/config", "application/json", R"({"tasks.retention":"5s"})"));
  if (changed.status != 200)
    throw std::runtime_error{"the retention cannot be set: " + changed.body};
  std::mt19937 random{std::random_device{}()};
  const auto batch = mixed_batch(random);
  const auto start = soak_clock::now();
  auto next_sample = start;
  for (unsigned quarter = 1; quarter <= soak_quarters; ++quarter) {
    const auto suffix = "_" + std::to_string(quarter);
    do {
      check_interrupted();
      api.wait(api.submit_batch(batch).back(), 20);
      if (soak_clock::now() < next_sample)
        continue;
      next_sample = soak_clock::now() + std::chrono::seconds{1};
      keep_highest(results, "soak_rss_mb" + suffix, static_cast<double>(node->resident_bytes()) / soak_megabyte);
      keep_highest(results, "soak_disk_mb" + suffix, directory_megabytes(node->data_directory()));
      keep_highest(results, "soak_tasks" + suffix, stored_tasks(client));
    } while (soak_clock::now() < start + options.soak * quarter / soak_quarters);
    std::cerr << "soak: quarter " << quarter << " of " << soak_quarters << " is done\n";
  }
  const std::chrono::duration<double> elapsed = soak_clock::now() - start;
  results.set("soak_per_s", static_cast<double>(api.counters().completed) / elapsed.count());
}

} // namespace overwatch::bench
