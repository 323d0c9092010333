#include "tests/simulation/seeds.hpp"

#include "config/fs/durable_files.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <stdexcept>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

namespace overwatch::simulation {

namespace {

constexpr itimerval time_for_seed{.it_interval{}, .it_value{60, 0}}; ///< of the processor; a longer run hangs

constexpr size_t max_reason = 6'000; ///< bytes: its end says what went wrong

void report_or_exit(int fd, const std::string& text) {
  if (!write_all(fd, text))
    ::_exit(2);
}

// In the child: a line before each seed and one after it. What libraries write goes to the same pipe.
[[noreturn]] void run_batch(int out, uint64_t first, uint64_t last, const std::function<std::string(uint64_t)>& run) {
  ::dup2(out, STDERR_FILENO);
  for (auto seed = first; seed < last; ++seed) {
    ::setitimer(ITIMER_PROF, &time_for_seed, nullptr); // its signal ends the process
    report_or_exit(out, "seed " + std::to_string(seed) + "\n");
    try {
      report_or_exit(out, "done " + run(seed) + "\n");
    } catch (const std::exception& x) {
      report_or_exit(out, std::string{x.what()} + "\n");
      ::_exit(1);
    }
  }
  ::_exit(0);
}

// Reads what a batch wrote.
void take_lines(const std::string& text, bool failed, seeds_result& result,
                const std::function<void(const std::string&)>& report) {
  failed_seed newest;
  for (size_t at = 0; at < text.size();) {
    auto end = std::min(text.find('\n', at), text.size());
    auto line = text.substr(at, end - at);
    at = end + 1;
    if (line.rfind("seed ", 0) == 0) {
      newest = {std::strtoull(line.c_str() + 5, nullptr, 10), {}};
    } else if (line.rfind("done ", 0) == 0) {
      ++result.done;
      if (report)
        report(line.substr(5));
    } else {
      newest.reason += line + "\n";
      if (newest.reason.size() > max_reason)
        newest.reason.erase(0, newest.reason.find('\n', newest.reason.size() - max_reason) + 1);
    }
  }
  if (failed)
    result.failure = newest;
}

} // namespace

uint64_t first_seed_from_environment() {
  const auto* text = std::getenv("OVERWATCH_SIMULATION_SEED");
  const uint64_t seed = text != nullptr ? std::strtoull(text, nullptr, 10) : 1;
  std::cout << "OVERWATCH_SIMULATION_SEED=" << seed << std::endl;
  return seed;
}

seeds_result run_seeds(uint64_t first, uint64_t count, std::chrono::seconds limit,
                       const std::function<std::string(uint64_t seed)>& run,
                       const std::function<void(const std::string&)>& report, uint64_t batch) {
  seeds_result result;
  auto end = std::chrono::steady_clock::now() + limit;
  for (auto seed = first; seed < first + count && std::chrono::steady_clock::now() < end; seed += batch) {
    int fds[2];
    if (::pipe(fds) != 0)
      throw std::runtime_error{"no pipe for a batch of seeds"};
    auto child = ::fork();
    if (child < 0)
      throw std::runtime_error{"no process for a batch of seeds"};
    if (child == 0) {
      ::close(fds[0]);
      run_batch(fds[1], seed, std::min(seed + batch, first + count), run);
    }
    ::close(fds[1]);
    auto text = read_rest(fds[0]).value_or("");
    ::close(fds[0]);
    int status = 0;
    ::waitpid(child, &status, 0);
    auto failed = !WIFEXITED(status) || WEXITSTATUS(status) != 0;
    if (failed && WIFSIGNALED(status))
      text += "ended by signal " + std::to_string(WTERMSIG(status)) + "\n";
    take_lines(text, failed, result, report);
    if (failed)
      break;
  }
  return result;
}

std::optional<failed_seed> find_symptom(const std::vector<std::string>& symptoms, uint64_t count,
                                        std::chrono::seconds limit,
                                        const std::function<std::string(uint64_t seed)>& run, uint64_t batch) {
  const auto end = std::chrono::steady_clock::now() + limit;
  for (uint64_t seed = 1; seed <= count;) {
    const auto left = std::chrono::ceil<std::chrono::seconds>(end - std::chrono::steady_clock::now());
    auto failure = run_seeds(seed, count + 1 - seed, left, run, {}, batch).failure;
    if (!failure)
      break;
    const auto is_shown = [&](const std::string& x) { return failure->reason.find(x) != std::string::npos; };
    const bool found = std::any_of(symptoms.begin(), symptoms.end(), is_shown);
    std::cout << (found ? "found with seed " : "another failure with seed ") << failure->seed << ": "
              << failure->reason;
    if (found)
      return failure;
    seed = std::max(seed, failure->seed) + 1;
  }
  return std::nullopt;
}

} // namespace overwatch::simulation
