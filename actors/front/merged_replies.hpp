#pragma once

#include "messages/actors.hpp"

/// How the answers of several nodes or partitions become one. Each adds `one` to `all`.
namespace overwatch {

void add_pools(pools_reply& all, pools_reply&& one);
void add_workers(workers_reply& all, workers_reply&& one);
void add_versions(worker_versions_reply& all, worker_versions_reply&& one);
void add_lines(log_page& all, log_page&& one);

/// Adds the lines that single nodes have to a page of replicated ones, as far as `x` asks for them.
void add_local_lines(output_page& page, log_page local, const output_request& x);

/// The keys are in the log of all nodes, the files and what the handler captured on the node that ran the attempt.
void add_snapshot(snapshot_record& all, snapshot_record&& one);

/// Of several nodes that looked at the same, each has some of the time. One point for each of the longer steps.
void add_points(series_reply& all, series_reply&& one);

/// Newest first, at most `limit`. Nothing older is shown than what every page has reached.
void add_tasks(task_page& all, task_page&& one, uint32_t limit);

} // namespace overwatch
