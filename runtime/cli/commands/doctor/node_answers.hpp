#pragma once

#include "runtime/cli/client/command.hpp"

#include <boost/json/value.hpp>

#include <map>
#include <optional>
#include <string>

namespace overwatch::cli::doctor {

/// Beyond so many ready queues, a start can be expensive; see "Limits of scale" in docs/flow-control.md.
inline constexpr uint64_t many_ready_queues = 200;

/// What a node says of itself.
struct node_answers {
  std::string url;
  exit_code code = exit_code::good; ///< else why it says nothing
  std::string problem;              ///< likewise, for people; without the way out when the key is at fault
  std::string other_directory;      ///< that of the node which answers in the place of the one that is meant
  std::map<std::string, boost::json::value> by_path;
  std::string missing;               ///< a question that it did not answer in time; nobody asked further
  std::optional<double> clock_ahead; ///< seconds, of its clock to the one here
  double clock_doubt = 0;            ///< by so much that can be wrong

  bool good() const { return code == exit_code::good; }

  /// Null when it did not say.
  const boost::json::value& at(const std::string& path) const;
};

/// Asks for all that checks need, and for nothing that changes something. Ends within some seconds, whatever the node
/// does.
node_answers ask_node(const global_options& options, const std::string& url);

} // namespace overwatch::cli::doctor
