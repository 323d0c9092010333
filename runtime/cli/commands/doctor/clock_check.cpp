#include "runtime/cli/commands/doctor/checks.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <cmath>

/// Schedules, deadlines and what logs say depend on it.
namespace overwatch::cli::doctor {

namespace {

// As the monitor `node` judges it.
constexpr double doubtful_offset_s = 0.5;
constexpr double wrong_offset_s = 5;

constexpr const char* way_out = ": synchronise the clocks with NTP (`timedatectl` shows the status)";

void judge_offset(const std::string& whose, const std::string& of_whom, double ahead_s, double doubt_s, report& out) {
  const auto least = std::abs(ahead_s) - doubt_s;
  if (least < doubtful_offset_s)
    return;
  out.add(least < wrong_offset_s ? grade::warning : grade::problem,
          whose + " is " + format_duration(std::abs(ahead_s)) + (ahead_s > 0 ? " ahead of " : " behind ") + of_whom +
            way_out);
}

} // namespace

void check_clock(const subject& x, report& out) {
  const auto& answers = x.answers;
  if (answers.clock_ahead && !x.here)
    judge_offset("the node's clock", "this machine's", *answers.clock_ahead, answers.clock_doubt, out);
  const auto& cluster = answers.at("/cluster");
  const auto self = text_of(cluster, "node");
  for (const auto& node : list_of(cluster, "nodes"))
    if (text_of(node, "status") == "up" && text_of(node, "name") != self)
      judge_offset("the clock of " + text_of(node, "name"), "that of " + self,
                   number_of(node, "clock_offset_ms").value_or(0) / 1'000, 0, out);
  if (x.here && x.clock_synchronised && !*x.clock_synchronised)
    out.warn("this machine's clock is not synchronised: install chrony, or run `timedatectl set-ntp true`");
  if (out.is_well())
    out.good(!x.here                                ? "the node's clock matches this machine's"
             : x.clock_synchronised.value_or(false) ? "synchronised"
                                                    : "the synchronisation status is unknown");
}

} // namespace overwatch::cli::doctor
