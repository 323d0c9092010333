#pragma once

#include "http/json/json_reader.hpp"
#include "messages/alert.hpp"

#include <map>
#include <string>
#include <vector>

/// What monitors see, in JSON: the same in answers about monitors, pushes and alerts.
namespace overwatch::http {

/// A monitor's options as clients see them: `***` replaces secret request headers, a proxy, a body or text to send that
/// names a secret, and the credentials in a database address. Options that the node has set are left out.
std::map<std::string, std::string> shown_options(const monitor_definition& x);

/// Replaces each `***` in the target and the options of `x` with its secret in `stored`, which may be empty. Adds an
/// error for a `***` that has no stored secret, or whose secret would go to another server or proxy.
void restore_hidden_secrets(const std::optional<monitor_definition>& stored, monitor_definition& x, error_list& errors);

/// The table of monitor options, from which a form can be built.
std::string monitor_options_json();

void append_reading(std::string& out, const metric_reading& x);

/// `[{monitor, resource_type, resource_id, node, status, problem, checked_at, readings}, ...]`
void append_resources(std::string& out, const std::vector<resource_state>& resources);

/// Greater for a worse status.
int weight_of(health_status x);

/// The worst status of some resources; `no_data` when there are none. That nothing is known of one is worse than a
/// warning, and better than what is known to be wrong.
health_status worst_of(const std::vector<resource_state>& resources);

} // namespace overwatch::http
