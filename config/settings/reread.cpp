#include "config/settings/reread.hpp"

#include "config/settings/options.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace overwatch {

namespace {

// What the node reads each time that it needs it, or can exchange while it runs.
constexpr std::array<std::string_view, 19> taken{
  "backup",
  "commands",
  "log",
  "maintenance",
  "monitors",
  "notify",
  "receivers",
  "security",
  "node.drain-timeout",
  "node.labels",
  "rules.max-instructions",
  "rules.max-memory-mb",
  "tasks.failed-retention",
  "tasks.generation-interval",
  "tasks.max-concurrent-tasks",
  "tasks.retention",
  "tasks.slots",
  "resources.cpus",
  "resources.memory-mb",
};

void copy(value_ref to, value_ref from) {
  std::visit([&](auto* place) { *place = *std::get<decltype(place)>(from); }, to);
}

template <class Named>
bool differ(const std::vector<named_option<Named>>& table, Named x, Named y) {
  return std::any_of(table.begin(), table.end(),
                     [&](const auto& option) { return value_text(option.field(x)) != value_text(option.field(y)); });
}

class settings_comparison {
public:
  settings_comparison(const settings& current, settings wanted)
    : result_{current, {}, {}}, wanted_{std::move(wanted)} {}

  reread_settings run() {
    for (const auto& one : options()) {
      auto own = one.field(result_.values), other = one.field(wanted_);
      if (value_text(own) == value_text(other))
        continue;
      if (note(one.name, std::string{one.name}))
        copy(own, other);
    }
    compare("commands", command_options(), result_.values.commands, wanted_.commands);
    compare("receivers", receiver_options(), result_.values.receivers, wanted_.receivers);
    compare("mcp", mcp_options(), result_.values.mcp, wanted_.mcp);
    compare("vehicles", vehicle_options(), result_.values.vehicles, wanted_.vehicles);
    compare("maintenance.cleanup", cleanup_options(), result_.values.maintenance.cleanup, wanted_.maintenance.cleanup);
    compare("maintenance.rotate", rotation_options(), result_.values.maintenance.rotate, wanted_.maintenance.rotate);
    return std::move(result_);
  }

private:
  // Whether it is taken.
  bool note(std::string_view section, std::string name) {
    const auto is_taken = changes_when_reread(section);
    (is_taken ? result_.changed : result_.need_restart).push_back(std::move(name));
    return is_taken;
  }

  template <class Named>
  void compare(const std::string& section, const std::vector<named_option<Named>>& table,
               std::map<std::string, Named>& own, const std::map<std::string, Named>& other) {
    auto all = own;
    all.insert(other.begin(), other.end());
    auto is_taken = false;
    for (const auto& [name, unused] : all) {
      auto here = own.find(name);
      auto there = other.find(name);
      if (here == own.end() || there == other.end() || differ(table, here->second, there->second))
        is_taken = note(section, section + '.' + name);
    }
    if (is_taken)
      own = other;
  }

  reread_settings result_;
  settings wanted_;
};

} // namespace

reread_settings take_over(const settings& current, const settings& wanted) {
  return settings_comparison{current, wanted}.run();
}

bool is_in_section(std::string_view name, std::string_view section) {
  return name.substr(0, section.size()) == section && (name.size() == section.size() || name[section.size()] == '.');
}

bool changes_when_reread(std::string_view name) {
  return std::any_of(taken.begin(), taken.end(), [&](std::string_view one) { return is_in_section(name, one); });
}

} // namespace overwatch
