#pragma once

#include "runtime/cli/render/console.hpp"

#include <boost/json/value.hpp>

#include <string>

/// Prints edge nodes, as `GET /edges` returns them.
namespace overwatch::cli {

/// Prints the counts by status and a table. Of more than 20 nodes, unless `all`, the table has only the first 20 that
/// are overdue, are offline or have dropped entries, in this order.
void print_edges(const console& console, const boost::json::array& edges, bool all);

void print_edge(const console& console, const boost::json::value& edge);

void print_join_tokens(const console& console, const boost::json::array& tokens);

} // namespace overwatch::cli
