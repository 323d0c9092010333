#include "tests/bench/noop_load.hpp"

#include <algorithm>
#include <array>
#include <stdexcept>

/// What a command that prints without end costs the other clients of its node.
namespace overwatch::bench {

namespace {

constexpr size_t output_rounds = 3;

double submit_p99_us(const bench_options& options, const support::node_process& node) {
  check_interrupted();
  load_options load;
  load.port = node.http_port();
  load.connections = options.connections;
  load.warm_up = std::chrono::milliseconds{options.duration} / 8;
  load.duration = std::chrono::milliseconds{options.duration} / 2;
  single_script script;
  return run_load(load, script).latencies.percentile_us(0.99);
}

double median_round(std::array<double, output_rounds> values) {
  std::ranges::sort(values);
  return values[output_rounds / 2];
}

} // namespace

// Rounds with and without the command alternate on one node.
void measure_output(const bench_options& options, report& results) {
  auto settings = bench_node(options);
  settings.commands["flood"] = {"/bin/sh", "-c", "base64 /dev/urandom"}; // hardly compressible
  support::node_process node{std::move(settings)};
  node.start();
  support::node_api api{node.http_port()};
  support::http_client client{node.http_port()};
  results.set_version(api.version());
  std::array<double, output_rounds> quiet{};
  std::array<double, output_rounds> flooded{};
  for (size_t round = 0; round < output_rounds; ++round) {
    quiet[round] = submit_p99_us(options, node);
    auto id = api.submit(R"({"name": "flood", "payload": {"command": "flood"}})");
    flooded[round] = submit_p99_us(options, node);
    client.post("/api/overwatch/tasks/" + to_string(id) + "/cancel", "{}");
    if (auto task = api.wait(id, 60); task.status != "cancelled" || task.attempt != 1)
      throw std::runtime_error{"the command did not print until it was cancelled; it is " + task.status};
  }
  results.set("output_quiet_p99_us", median_round(quiet));
  results.set("output_flood_p99_us", median_round(flooded));
  node.stop();
}

} // namespace overwatch::bench
