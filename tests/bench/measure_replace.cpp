#include "tests/bench/bench_cluster.hpp"
#include "tests/support/process/eventually.hpp"
#include "tests/support/process/program_run.hpp"

#include <algorithm>
#include <atomic>
#include <future>
#include <iostream>
#include <random>
#include <sstream>
#include <stdexcept>
#include <thread>

namespace overwatch::bench {

namespace {

using replace_clock = std::chrono::steady_clock;

constexpr std::chrono::hours replace_patience{2};
constexpr size_t large_payload_bytes = 100'000;
constexpr size_t large_tasks_per_mb = 10;
constexpr double steady_mb_per_second = 3;

/// One megabyte of tasks that start tomorrow. Their random payloads do not compress.
std::string megabyte_of_tasks() {
  std::mt19937 random{std::random_device{}()};
  std::string lines;
  for (size_t i = 0; i < large_tasks_per_mb; ++i) {
    std::string text(large_payload_bytes, ' ');
    std::ranges::generate(text, [&] { return static_cast<char>('a' + random() % 26); });
    lines += R"({"name":"later","task_type":"noop","scheduled_at":"+24h","payload":{"text":")" + text + "\"}}\n";
  }
  return lines;
}

/// Returns how many megabytes it has written. A refused or failed request throws.
double write_steadily(uint16_t port, const std::string& megabyte, const std::atomic<bool>& is_done) {
  support::node_api api{port};
  const auto start = replace_clock::now();
  double megabytes = 0;
  while (!is_done) {
    api.submit_batch(megabyte);
    std::this_thread::sleep_until(start + std::chrono::duration<double>{++megabytes / steady_mb_per_second});
  }
  return megabytes;
}

/// What the open TCP connections of a process have received, as the kernel counts it.
double received_megabytes(pid_t process) {
  const auto listed =
    support::run_program({"/bin/ss", "--tcp", "--info", "--processes", "--oneline"}, std::chrono::seconds{60});
  const std::string counter = "bytes_received:";
  std::istringstream lines{listed.output};
  double bytes = 0;
  for (std::string line; std::getline(lines, line);)
    if (const auto at = line.find(counter);
        at != std::string::npos && line.contains("pid=" + std::to_string(process) + ','))
      bytes += std::stod(line.substr(at + counter.size()));
  return bytes / 1e6;
}

} // namespace

void measure_replace(const bench_options& options, report& results) {
  bench_cluster cluster{options, results, 3};
  auto& nodes = cluster.nodes();
  const auto megabyte = megabyte_of_tasks();
  support::node_api api{cluster.port(cluster.leader())};
  for (uint64_t stored = 1; stored <= options.replace_mb; ++stored) {
    check_interrupted();
    api.submit_batch(megabyte);
    if (stored % 500 == 0)
      std::cerr << "replace: stored " << stored << " of " << options.replace_mb << " MB\n";
  }

  const auto leader = cluster.leader();
  const auto replaced = cluster.follower();
  const auto id_before = nodes.voters(leader)[replaced];
  std::atomic<bool> is_done{false};
  auto written =
    std::async(std::launch::async, write_steadily, cluster.port(leader), std::cref(megabyte), std::cref(is_done));
  const std::shared_ptr<void> stop_writing{nullptr, [&](void*) { is_done = true; }}; // also after an error
  nodes.lose_disk(replaced);
  const auto start = replace_clock::now();
  const auto votes_again = [&] {
    check_interrupted();
    std::this_thread::sleep_for(std::chrono::milliseconds{200});
    for (const auto& [key, name] : {std::pair{"replace_leader_rss_mb", leader}, {"replace_node_rss_mb", replaced}})
      results.set(
        key, std::max(results.get(key).value_or(0), static_cast<double>(cluster.process(name).resident_bytes()) / 1e6));
    const auto id = nodes.voters(leader)[replaced];
    return !id.empty() && id != id_before;
  };
  if (!support::eventually(votes_again, replace_patience))
    throw std::runtime_error{"the replaced node did not catch up"};
  const std::chrono::duration<double> elapsed = replace_clock::now() - start;
  is_done = true;
  results.set("replace_stored_mb", static_cast<double>(options.replace_mb));
  results.set("replace_received_mb", received_megabytes(cluster.process(replaced).pid()));
  results.set("replace_written_mb", written.get());
  results.set("replace_s", elapsed.count());
  cluster.stop();
}

} // namespace overwatch::bench
