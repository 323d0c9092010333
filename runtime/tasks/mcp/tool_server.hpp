#pragma once

#include "config/settings/settings.hpp"
#include "messages/client/remote_attempt.hpp"
#include "runtime/tasks/mcp/link.hpp"
#include "runtime/tasks/mcp/request_headers.hpp"

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace overwatch::mcp {

/// The task types that a server's tools run, with the tool of each. What cannot be one is left out, and `problems` says
/// why.
std::map<std::string, std::string> served_types(const std::string& server, const mcp_server_settings& x,
                                                const std::vector<std::string>& tools,
                                                std::vector<std::string>& problems);

/// What a tool answered as the result of a task: its structured content, else its only text when that is JSON, else a
/// text, else all of it. Throws `attempt_failed` when the tool says that it failed, or when it is too large.
std::string task_result(const json::value& answer);

/// A server with which the version of the protocol is agreed. Thread-safe.
class tool_server {
public:
  static constexpr milliseconds listing_limit{30'000}; ///< of a page

  /// Null when it cannot be reached, or is not understood: then `problem` says why. `stop`: gives up.
  static std::unique_ptr<tool_server> connect(const std::string& name, const mcp_server_settings& x,
                                              const std::function<bool()>& stop, std::string& problem);

  /// The names of its tools. Nothing when it does not answer: then `problem` says why. Waits for the calls under way:
  /// many servers do one thing after the other.
  std::optional<std::vector<std::string>> list_tools(const std::function<bool()>& stop, std::string& problem,
                                                     milliseconds limit = listing_limit);

  /// Runs an attempt: its payload is what the tool gets, and what the server says meanwhile becomes progress and log.
  std::string call(const std::string& tool, remote_attempt& attempt);

  bool alive() const { return link_->alive(); }
  bool take_change() { return link_->take_change(); }

private:
  explicit tool_server(std::unique_ptr<link> x) : link_{std::move(x)} {}

  // Each is empty, or why they do not understand each other.
  std::string greet(const std::function<bool()>& stop);
  std::string speak_without_greeting(const std::function<bool()>& stop);

  question question_with(std::string_view method, json::object parameters) const;
  bool take_tool(const json::object& tool);

  std::unique_ptr<link> link_;
  bool greeted_ = true;                                // false: each message says by itself what it speaks
  std::atomic<uint32_t> calls_{0};                     // under way
  mutable std::mutex mutex_;                           // of `mirrored_`
  std::map<std::string, mirrored_arguments> mirrored_; // by tool
};

} // namespace overwatch::mcp
