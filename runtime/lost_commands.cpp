#include "runtime/lost_commands.hpp"

#include "actors/log/log_driver.hpp"
#include "actors/state/log/partition_context.hpp"

#include <boost/core/demangle.hpp>

#include <type_traits>
#include <typeinfo>
#include <variant>

namespace overwatch {

namespace {

template <class Command, class = void>
constexpr bool names_task = false;
template <class Command>
constexpr bool names_task<Command, std::enable_if_t<std::is_same_v<decltype(Command::id), task_id>>> = true;

// "overwatch::cancel_workflow_command" becomes "cancel_workflow", so a new command needs no entry here.
template <class Command>
std::string kind_of_command() {
  const auto name = boost::core::demangle(typeid(Command).name());
  const auto first = name.rfind(':') + 1;
  return name.substr(first, name.rfind('_') - first);
}

template <class Command>
std::string subject_of_command(const Command& x) {
  if constexpr (std::is_same_v<Command, submit_command>)
    return to_string(x.task.spec->id) + " (" + x.task.spec->task_type + ", " + x.task.spec->name + ")";
  else if constexpr (std::is_same_v<Command, put_command>)
    return describe(x.kind, x.name);
  else if constexpr (std::is_same_v<Command, setting_command>)
    return x.key;
  else if constexpr (names_task<Command>)
    return to_string(x.id);
  else
    return {};
}

} // namespace

caf::error list_lost_commands(const store& db, partition_id partition, uint64_t index, std::vector<lost_command>& out) {
  const auto refusal = [&](const std::string& reason) {
    return make_error(ec::invalid, "nothing was changed: the entry " + std::to_string(partition) + ':' +
                                     std::to_string(index) + " of --skip-entry " + reason);
  };
  if (index <= partition_context{db, partition}.totals.applied)
    return refusal("has already been applied on this node. Omit it");
  const auto entries = make_entry_reader(db, partition)(index, index, 0);
  if (entries.empty() || entries.front().kind != entry_kind::command)
    return refusal("is not a command in this node's Raft log. Use the entry that the crash names, on that node");
  command_batch batch;
  if (!decode_batch(entries.front().bytes, batch)) {
    out.push_back({partition, index, "unreadable", {}});
    return {};
  }
  for (const auto& one : batch.commands)
    std::visit(
      [&](const auto& x) {
        out.push_back({partition, index, kind_of_command<std::decay_t<decltype(x)>>(), subject_of_command(x)});
      },
      one);
  return {};
}

} // namespace overwatch
