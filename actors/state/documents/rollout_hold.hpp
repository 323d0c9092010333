#pragma once

#include "actors/state/documents/document_table.hpp"

#include <string>
#include <string_view>

/// A rollout holds each of its tasks, with a document, until it has recorded the result. A held task cannot be removed,
/// and one whose hold is withdrawn is cancelled instead of started. The state machine enforces both, so they also apply
/// while the rollout manager lags or moves to another leader.
namespace overwatch {

inline constexpr std::string_view rollout_hold_prefix = "task/";
inline constexpr std::string_view active_hold = "active";
inline constexpr std::string_view withdrawn_hold = "withdrawn";
inline constexpr std::string_view withdrawal_reason = "its rollout withdrew it before it started";

inline std::string rollout_hold_name(const task_id& id) { return std::string{rollout_hold_prefix} + to_string(id); }

inline bool is_held_by_rollout(const document_table& documents, const task_id& id) {
  return documents.find(document_kind::rollout, rollout_hold_name(id)) != nullptr;
}

inline bool is_withdrawn_by_rollout(const document_table& documents, const task_spec& x) {
  const auto* hold =
    x.placement.node.empty() ? nullptr : documents.find(document_kind::rollout, rollout_hold_name(x.id));
  return hold != nullptr && *hold->value == withdrawn_hold;
}

} // namespace overwatch
