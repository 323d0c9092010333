#include "actors/log/wait_filter.hpp"

#include "actors/state/documents/stored_gate.hpp"
#include "actors/state/log/command.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/values/wait_reason.hpp"
#include "messages/task_waits.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

bool is_approval_gate(const store_reader& db, partition_id partition, const std::string& name) {
  const auto stored = db.get(key_space::state, keys::document(partition, static_cast<char>(document_kind::gate), name));
  uint64_t version = 0;
  timestamp changed_at;
  std::string value;
  return stored && decoder{*stored}(version, changed_at, value) &&
         read_gate(name, value).definition.kind == gate_kind::approval;
}

} // namespace

wait_filter::wait_filter(const store_reader& db, partition_id partition, std::vector<std::string> waits)
  : db_{&db}, partition_{partition}, waits_{std::move(waits)} {}

bool wait_filter::wants(const std::string& wait) const { return std::ranges::contains(waits_, wait); }

bool wait_filter::wants_gate(const std::string& name) {
  if (wants("gate") || wants(wait_reason{wait_cause::gate, name}.text()))
    return true;
  if (!wants("approval"))
    return false;
  const auto [known, is_new] = is_approval_.try_emplace(name);
  if (is_new)
    known->second = is_approval_gate(*db_, partition_, name);
  return known->second;
}

bool wait_filter::matches(const task_spec& spec, const task_state& state) {
  if (const auto reason = wait_of(state); reason.cause == wait_cause::gate)
    return wants_gate(reason.name);
  return std::ranges::any_of(signals_awaited_by(spec, state), [this](const std::string& name) {
    return wants("signal") || wants(wait_reason{wait_cause::signal, name}.text());
  });
}

std::optional<std::vector<task_id>> wait_filter::find_at_gates() {
  constexpr size_t max_keys = 10'000;
  if (std::ranges::any_of(waits_, [](const std::string& x) { return x.starts_with("signal"); }))
    return std::nullopt;
  auto all = keys::parked_prefix(partition_, wait_reason{wait_cause::gate, {}}.text());
  all.pop_back(); // a gate's name precedes this terminator
  std::vector<task_id> result;
  const auto cursor = db_->scan(key_space::state, all, keys::after_prefix(all));
  for (size_t read = 0; cursor->valid(); ++read) {
    if (read == max_keys)
      return std::nullopt;
    const auto rest = cursor->key().substr(all.size());
    if (const std::string gate{rest.substr(0, rest.find('\0'))}; wants_gate(gate)) {
      result.push_back(keys::id_of(cursor->key()));
      cursor->next();
    } else {
      cursor->seek(keys::after_prefix(all + gate + '\0'));
    }
  }
  std::ranges::sort(result, std::less{});
  return result;
}

} // namespace overwatch
