#include "actors/health/delivery/silence_book.hpp"

#include "actors/automation/open_hours.hpp"
#include "actors/state/values/described_checks.hpp"
#include "actors/state/values/document_name.hpp"
#include "config/monitors/alert_selectors.hpp"
#include "messages/fields/tables.hpp"

namespace overwatch {

caf::expected<silence_record> silence_book::check(const put_silence_request& x, timestamp now) const {
  const auto& what = x.what;
  auto refuse = [](std::string field, std::string why) {
    return make_error(ec::invalid, std::move(why), std::move(field));
  };
  if (auto fault = check_document_name(x.name, task_limits::name_bytes))
    return make_error(fault);
  if (auto fault = check_fields(fields::silence_fields(), what))
    return make_error(fault);
  if (what.ends_at && *what.ends_at <= now)
    return refuse("/ends_at", "is in the past");
  if (auto zone = time_zone::find(what.time_zone); !zone)
    return make_error(ec::invalid, describe(zone.error()).message, "/time_zone");
  if (silences_.count(x.name) == 0 && silences_.size() >= max_silences)
    return refuse("/name", "the limit of " + std::to_string(max_silences) + " silences is reached; remove one first");
  silence_record result{x.name, what, false};
  if (result.what.starts_at == timestamp{})
    result.what.starts_at = now;
  result.active = is_active({result.what, *time_zone::find(what.time_zone)}, now);
  return result;
}

void silence_book::set(const std::string& name, silence what) {
  entry x{std::move(what), std::nullopt};
  if (auto zone = time_zone::find(x.what.time_zone))
    x.zone = *zone;
  silences_.insert_or_assign(name, std::move(x));
}

bool silence_book::is_active(const entry& x, timestamp now) {
  const auto& what = x.what;
  if (now < what.starts_at || (what.ends_at && now >= *what.ends_at))
    return false;
  return what.hours.empty() || (x.zone && is_open(what.hours, *x.zone, now));
}

std::optional<silence_record> silence_book::find(const std::string& name, timestamp now) const {
  auto i = silences_.find(name);
  if (i == silences_.end())
    return std::nullopt;
  return silence_record{name, i->second.what, is_active(i->second, now)};
}

std::vector<silence_record> silence_book::list(timestamp now) const {
  std::vector<silence_record> result;
  for (const auto& [name, x] : silences_)
    result.push_back({name, x.what, is_active(x, now)});
  return result;
}

std::optional<std::string> silence_book::covering(const alert_record& x, timestamp now) const {
  for (const auto& [name, entry] : silences_)
    if (silence_fits(entry.what, x) && is_active(entry, now))
      return name;
  return std::nullopt;
}

std::vector<std::string> silence_book::old_ones(timestamp now) const {
  std::vector<std::string> result;
  for (const auto& [name, x] : silences_)
    if (x.what.ends_at && now - *x.what.ends_at > keep_silences)
      result.push_back(name);
  return result;
}

} // namespace overwatch
