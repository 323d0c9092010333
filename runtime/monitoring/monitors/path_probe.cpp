#include "runtime/monitoring/monitors/path_probe.hpp"

#include "config/text/glob.hpp"
#include "runtime/monitoring/monitors/paths.hpp"

#include <algorithm>
#include <utility>

namespace overwatch::monitors {

namespace {

constexpr milliseconds early_after{250}; // how long a finding waits for the others
constexpr milliseconds first_poll{2};
constexpr std::string_view glob_characters = "*?[\\";

std::string escaped_for_glob(const std::string& path) {
  std::string result;
  for (auto c : path) {
    if (glob_characters.contains(c))
      result += '\\';
    result += c;
  }
  return result;
}

} // namespace

std::vector<path_probe::place> path_probe::places_of(const std::string& target) {
  if (!is_pattern(target))
    return {{target, {}}};
  std::vector<place> result;
  for (auto& pattern : expand_braces(target).value_or(std::vector<std::string>{}))
    result.push_back({{}, std::move(pattern)});
  return result;
}

std::vector<probe_finding> path_probe::look_with(milliseconds limit, const early_findings& early) {
  const auto began = std::chrono::steady_clock::now();
  const auto deadline = began + limit * 9 / 10;
  ++check_;
  paths_ = 0;
  auto has_slow_call = !running_.empty();
  running_.clear();
  has_news_ = false;
  const auto roots = begin(prepare(limit), deadline);
  auto report_at = began + early_after;
  auto poll = first_poll;
  for (auto end = deadline; !running_.empty();) {
    if (early.deliver && steps_.size() > 1)
      end = began + std::min(limit, early.interval) * 9 / 10;
    // Beside a slow call each wait times out, so short ones let the matches of a listing start soon.
    const auto patience = has_slow_call ? std::exchange(poll, std::min(2 * poll, early_after)) : early_after;
    const auto until = std::min(end, std::chrono::steady_clock::now() + patience);
    const auto timed_out = !calls_.wait_for_all(until);
    has_slow_call = has_slow_call || timed_out;
    collect(deadline);
    const auto now = std::chrono::steady_clock::now();
    if (now >= end && (end != deadline || until == end))
      break;
    if (timed_out && now >= report_at && has_news_ && early.deliver && !running_.empty()) {
      early.deliver(report(roots));
      report_at = now + early_after;
    }
  }
  auto result = report(roots);
  forget_unmatched();
  return result;
}

// One path more than `max_resources_of_monitor` shows that there are too many.
std::vector<path_probe::named_step*> path_probe::begin(std::vector<place> places, time_point deadline) {
  std::vector<named_step*> result;
  for (auto& where : places) {
    const auto is_listing = !where.pattern.empty();
    if (!is_listing && paths_ > max_resources_of_monitor)
      continue;
    auto& named = *steps_.try_emplace(is_listing ? where.path + '\0' + where.pattern : where.path).first;
    auto& x = named.second;
    result.push_back(&named);
    if (std::exchange(x.check, check_) == check_)
      continue; // two alternatives match it
    x.where = std::move(where);
    x.state = phase::running;
    running_.push_back(&named);
    paths_ += is_listing ? 0 : 1;
    auto call = [listed = is_listing ? x.where : place{},
                 check = is_listing ? nullptr : check_of(named.first, x.memory)] {
      answer out;
      try {
        if (check) {
          out.finding = check();
          return out;
        }
        // Up to the first name with a wildcard, so that it reads one directory and enters none of its entries.
        const auto& pattern = listed.pattern;
        const auto cut = std::min(pattern.find('/', pattern.find_first_of(glob_characters)), pattern.size());
        for (auto& path : find_paths(escaped_for_glob(listed.path) + pattern.substr(0, cut)))
          out.found.push_back({std::move(path), pattern.substr(cut)});
      } catch (...) {
        out.thrown = std::current_exception();
      }
      return out;
    };
    if (calls_.begin(named.first, std::move(call)))
      x.deadline = deadline;
  }
  return result;
}

void path_probe::collect(time_point deadline) {
  const auto now = std::chrono::steady_clock::now();
  for (auto* named : std::exchange(running_, {})) {
    auto& x = named->second;
    auto result = calls_.take(named->first, now >= x.deadline);
    if (!result && now < x.deadline) {
      running_.push_back(named);
      continue;
    }
    x.state = result ? phase::answered : phase::hung;
    has_news_ = has_news_ || !result || result->finding;
    if (!result)
      continue;
    if (result->thrown)
      std::rethrow_exception(result->thrown);
    x.finding = result->finding ? std::make_unique<probe_finding>(std::move(*result->finding)) : nullptr;
    x.found = begin(std::move(result->found), deadline);
  }
}

std::vector<probe_finding> path_probe::report(const std::vector<named_step*>& roots) {
  ++report_;
  has_news_ = false;
  std::vector<probe_finding> result;
  for (auto* x : roots)
    add_findings(*x, nullptr, result);
  return result;
}

// The earlier matches of a listing that is `unanswered` share its state: they must not seem to be gone.
void path_probe::add_findings(named_step& named, const named_step* unanswered, std::vector<probe_finding>& out) {
  auto& x = named.second;
  if (std::exchange(x.report, report_) == report_)
    return;
  if (x.check == check_)
    unanswered = x.state == phase::answered ? nullptr : &named;
  const auto is_listing = !x.where.pattern.empty();
  const auto before = out.size();
  for (auto* found : x.found)
    add_findings(*found, unanswered, out);
  if (unanswered == nullptr ? !x.finding : is_listing && (unanswered != &named || out.size() > before))
    return;
  const auto is_running = unanswered != nullptr && unanswered->second.state == phase::running;
  const auto is_new = !is_running && std::exchange(x.delivered, check_) != check_;
  if (unanswered == nullptr && is_new) {
    out.push_back(*x.finding);
    return;
  }
  const auto path = x.where.path + x.where.pattern;
  const auto seconds = unanswered != nullptr ? calls_.hanging(unanswered->first).count() : 0;
  auto finding = unresponsive(path, path + " has not responded for " + std::to_string(seconds) + " s");
  if (!is_new)
    finding = {std::move(finding.resource_id), {}, {}, false, true};
  else if (is_listing) // its matches are unknown
    finding = {std::move(finding.resource_id), {}, std::move(finding.problem), true};
  out.push_back(std::move(finding));
}

// What the last report had refers only to itself. Another step is kept while its call hangs.
void path_probe::forget_unmatched() {
  for (auto i = steps_.begin(); i != steps_.end();) {
    auto& [name, x] = *i;
    x.finding.reset();
    if (x.report != report_) {
      x.found.clear();
      x.deadline = {};
      calls_.take(name, true);
    }
    i = x.report == report_ || calls_.has(name) ? std::next(i) : steps_.erase(i);
  }
}

} // namespace overwatch::monitors
