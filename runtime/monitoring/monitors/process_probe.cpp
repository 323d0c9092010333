#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/options.hpp"
#include "runtime/monitoring/monitors/process_meter.hpp"

#include <poll.h>

#include <algorithm>

namespace overwatch::monitors {

namespace {

class process_probe : public probe {
public:
  process_probe(const monitor_definition& x, std::shared_ptr<process_table> table, process_choice choose)
    : target_{x.target}, least_{static_cast<size_t>(number_option(x, "least"))}, table_{std::move(table)},
      choose_{std::move(choose)}, meter_{x} {}

  std::vector<probe_finding> look(milliseconds limit) override {
    auto until = std::chrono::steady_clock::now() + limit / 2;
    auto list = table_->read();
    if (meter_.baseline() && list->time - meter_.baseline()->time < least_cpu_span)
      list = table_->read(milliseconds{0});
    auto chosen = choose_(*list);
    if (chosen.all.size() < least_ || meter_.misses_a_process(chosen, *list)) { // the list may be older than they
      list = table_->read(milliseconds{0});
      chosen = choose_(*list);
    }
    if (!meter_.baseline() && !chosen.all.empty()) {
      meter_.set_baseline(list);
      ::poll(nullptr, 0, static_cast<int>(std::min(least_cpu_span, limit / 2).count()));
      list = table_->read(milliseconds{0});
    }
    probe_finding result{target_, {}, chosen.problem, chosen.unreachable};
    if (!result.unreachable) {
      meter_.measure(result, chosen, list, until);
      if (least_ == 0 || result.problem.empty())
        result.problem = too_few_processes(target_, chosen.all.size(), least_);
    }
    return {std::move(result)};
  }

private:
  const std::string target_;
  const size_t least_;
  const std::shared_ptr<process_table> table_;
  process_choice choose_;
  process_meter meter_;
};

} // namespace

made_probe make_process_probe(const monitor_definition& x, std::shared_ptr<process_table> table) {
  auto by = text_option(x, "by");
  if (x.target.empty())
    return wrong_target(x, by == "pid-file" ? "the path of a PID file"
                           : by == "unit"   ? "a systemd unit, such as nginx.service"
                                            : "the name of a program, such as nginx");
  if (by == "unit")
    return make_unit_probe(x, std::move(table));
  process_choice choose;
  if (by == "pid-file") {
    if (x.target.front() != '/')
      return wrong_target(x, "an absolute path");
    choose = processes_of_pid_file(x.target);
  } else if (by == "command-line") {
    choose = processes_with_command_line(x.target);
  } else if (x.target.find('/') != std::string::npos) {
    return wrong_target(
      x,
      "a program name without its directory; for other targets, set the option by to pid-file, unit or command-line");
  } else {
    choose = processes_named(x.target);
  }
  return std::unique_ptr<probe>{std::make_unique<process_probe>(x, std::move(table), std::move(choose))};
}

} // namespace overwatch::monitors
