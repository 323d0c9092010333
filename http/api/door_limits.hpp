#pragma once

#include "http/api/service.hpp"

#include <optional>
#include <string_view>

/// What the limits of a key mean for tasks. Each function tells why not; nothing when it may be.
namespace overwatch::http {

std::optional<problem> refuse_type(const caller& who, std::string_view task_type);
std::optional<problem> refuse_subsystem(const caller& who, std::string_view subsystem);

/// Checks the type and the subsystem.
std::optional<problem> refuse_spec(const caller& who, const task_spec& spec);

/// Checks a task that is submitted through any API, and applies the key's limits to it. The task gets the key's
/// fairness key. With a limited key it may have no snapshot scope, and it cannot share its unique key or cache key
/// beyond the limits. If the key `has_prefix`, those and its rate keys get one, such as `limited:build:db`.
std::optional<problem> limit_task(const caller& who, submission& task);

/// Gives the rates that a worker declares the prefix that its key's tasks get.
void limit_rates(const caller& who, std::vector<rate_limit>& rates);

/// What the ids of the workers that this caller registers contain. Empty without a key.
std::string key_tag(const caller& who);

/// Whether the caller may act for the worker with this id, as the nodes know it. The id of a worker that registered at
/// a node of 0.4.0 or earlier names no key, so it excludes nobody.
bool may_act_for(const caller& who, std::string_view worker);

/// The refusal if it may not, for an attempt of `task`.
problem not_own_attempt(const task_id& task);

/// Looks at a stored task, when the key is limited.
std::optional<response> refuse_task(service& s, const caller& who, const task_id& id);

/// Likewise for a rollback, which also changes the KV keys and files in the task's snapshot scope.
std::optional<response> refuse_rollback(service& s, const caller& who, const task_id& id);

} // namespace overwatch::http
