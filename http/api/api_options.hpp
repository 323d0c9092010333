#pragma once

#include "config/settings/settings.hpp"
#include "http/auth/auth_options.hpp"
#include "messages/actors.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace overwatch {

namespace http {
class definition_validator;
}

/// What the API shows of the node's configuration.
struct shown_configuration {
  std::map<std::string, std::string> restart_settings; ///< settings that a PUT cannot change -> value
  std::map<std::string, std::string> commands;         ///< named commands of this node -> description
  std::map<std::string, std::string> receivers;        ///< receivers of notifications -> kind

  std::shared_ptr<const http::definition_validator> validator = nullptr; ///< for dry runs; null: there are none
  std::string status_title = "Service status";                           ///< of the public status page
};

namespace http {

/// The part of `http_options` that request handlers read.
struct api_options : auth_options {
  std::chrono::milliseconds request_timeout{30'000}; ///< for headers, a body, the runtime's reply, a stalled reader
  std::chrono::milliseconds event_heartbeat{15'000}; ///< an event stream is never silent for longer
  std::string version;
  bool accepts_edge_nodes = false; ///< this server has an edge port
  /// Returns the bytes that the store takes on the disk; called from any thread, and may block. May be empty.
  std::function<uint64_t()> store_bytes;
  /// Returns why the node cannot serve while it migrates its store, with the progress, or else an empty string. Called
  /// for every request, from any thread.
  std::function<std::string()> migration = [] { return std::string{}; };
  /// Returns the progress of each index that the node builds in the background; called from any thread.
  std::function<std::vector<std::string>()> indexing = [] { return std::vector<std::string>{}; };
  /// Returns the current configuration; called from any thread.
  std::function<std::shared_ptr<const shown_configuration>()> configuration = [] {
    return std::make_shared<const shown_configuration>();
  };
  /// The default thresholds of each kind. They decide whether high or low values are bad if a client omits `bad_when`.
  std::map<monitor_kind, std::vector<metric_rule>> monitor_limits;
  /// The metrics of each kind that has a fixed set of them.
  std::map<monitor_kind, std::vector<std::string>> monitor_metrics;
  std::map<std::string, vehicle_settings> vehicles; ///< whose adapters this node has
};

} // namespace http

} // namespace overwatch
