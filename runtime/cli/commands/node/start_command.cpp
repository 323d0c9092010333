#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/settings/http_addresses.hpp"
#include "runtime/cli/commands/node/daemon.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/node_process.hpp"
#include "runtime/cli/client/setting_options.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/platform/init_system/supervised_node.hpp"

#include <chrono>
#include <deque>
#include <filesystem>
#include <fstream>
#include <memory>
#include <ostream>

namespace overwatch::cli {

namespace {

using steady = std::chrono::steady_clock;

constexpr std::chrono::seconds start_limit{60}; // until a node in the background answers
constexpr std::chrono::seconds others_limit{5}; // until nobody waits for the other nodes of a new cluster any more
constexpr std::chrono::seconds edge_connect_limit{5}; // until an edge node has had time to reach a server
constexpr milliseconds probe_pause{100};
constexpr milliseconds probe_timeout{2000};
constexpr size_t shown_log_lines = 5; // of a node that did not come up
constexpr long service_unavailable = 503;

// The newest lines that were written from `begin` on.
std::string end_of_log(const std::string& path, std::streamoff begin) {
  std::ifstream file{path};
  file.seekg(begin);
  std::deque<std::string> lines;
  for (std::string line; std::getline(file, line);) {
    lines.push_back(line);
    if (lines.size() > shown_log_lines)
      lines.pop_front();
  }
  std::string result;
  for (const auto& line : lines)
    result += "\n  " + printable(line);
  return result;
}

std::string free_space(const std::string& directory) {
  std::error_code error;
  const auto space = std::filesystem::space(directory, error);
  return error ? "unknown" : format_bytes(static_cast<double>(space.available));
}

bool starts_as_edge(const settings& values) {
  return !values.edge.join_file.empty() || is_edge_directory(values.node.data_dir);
}

class starting_node {
public:
  starting_node(const command_context& context, const settings& values, std::streamoff log_begin)
    : context_{context}, values_{values}, client_{local_api_url(values), probe_timeout}, log_begin_{log_begin} {}

  exit_code await(const background_process& node) const {
    const auto process = "process " + std::to_string(node.pid());
    const auto begin = steady::now();
    while (!is_ready(node.pid())) {
      const auto passed = steady::now() - begin;
      if (const auto waits_for = passed < others_limit ? std::string{} : others_it_waits_for(); !waits_for.empty()) {
        context_.console.err << "note: the node is not ready yet and is waiting for " << printable(waits_for) << '\n';
        break;
      }
      if (node.ended_within(probe_pause))
        throw command_failure{exit_code::failed, "the node exited during startup" + reason()};
      if (passed >= start_limit)
        throw command_failure{exit_code::server, "the node (" + process + ") is not ready after " +
                                                   format_duration(start_limit.count()) + " and is still starting" +
                                                   reason()};
    }
    if (is_edge_)
      await_connection(node);
    context_.console.out << "overwatch is running in the background as " << process << "\n  API   "
                         << (is_edge_ ? "none: this is an edge node" : local_api_url(values_) + "/api/overwatch")
                         << "\n  data  " << values_.node.data_dir << "\n  log   " << values_.log.file
                         << "\n  stop  overwatch stop --data-dir " << values_.node.data_dir << '\n';
    return exit_code::good;
  }

private:
  // Being offline is normal for an edge node, so it is worth only a note.
  void await_connection(const background_process& node) const {
    for (const auto end = steady::now() + edge_connect_limit; !has_logged_connection();) {
      if (node.ended_within(probe_pause))
        throw command_failure{exit_code::failed, "the node exited during startup" + reason()};
      if (steady::now() >= end) {
        context_.console.err << "note: the edge node has not logged a connection yet, and keeps trying"
                             << end_of_log(values_.log.file, log_begin_) << '\n';
        return;
      }
    }
  }

  bool has_logged_connection() const {
    std::ifstream file{values_.log.file};
    file.seekg(log_begin_);
    for (std::string line; std::getline(file, line);)
      if (line.find("edge") != std::string::npos && line.find("connected") != std::string::npos &&
          line.find("disconnected") == std::string::npos)
        return true;
    return false;
  }

  bool is_ready(pid_t pid) const {
    if (read_pid_file(pid_file_of(values_.node.data_dir)) != pid)
      return false;
    if (is_edge_)
      return true;
    const auto reply = ask("/health/ready");
    if (reply.status == 0 || is_another_node())
      return false;
    if (reply.status == service_unavailable)
      look_at_disk(pid);
    return reply.good();
  }

  // One that has the port already: ours dies of it in a moment.
  bool is_another_node() const {
    const auto status = parse_json(ask("/status").body);
    const auto* node = status ? find_field(*status, "node") : nullptr;
    const auto directory = node == nullptr ? std::string{} : text_of(*node, "data_dir");
    return !directory.empty() && directory != values_.node.data_dir;
  }

  // It runs, and takes no tasks until there is room: nothing would change by waiting.
  void look_at_disk(pid_t pid) const {
    const auto health = parse_json(ask("/health").body);
    const auto disk = health ? text_of(*health, "disk") : std::string{};
    if (!disk.empty() && disk != "ok")
      throw command_failure{exit_code::server,
                            "the node is running as process " + std::to_string(pid) + ", but the disk of " +
                              values_.node.data_dir + " is nearly full: " + free_space(values_.node.data_dir) +
                              " free, and storage.min-free-mb is " + std::to_string(values_.storage.min_free_mb) +
                              ". The node accepts new tasks again when there is enough disk space"};
  }

  // Of a cluster that is founded when all its first nodes are up.
  std::string others_it_waits_for() const {
    if (values_.cluster.nodes.empty())
      return {};
    const auto cluster = parse_json(ask("/cluster").body);
    return cluster ? text_of(*cluster, "waiting_for") : std::string{};
  }

  rest_reply ask(const std::string& path) const {
    try {
      return client_.send("GET", path);
    } catch (const command_failure&) {
      return {}; // not yet
    }
  }

  std::string reason() const {
    const auto lines = end_of_log(values_.log.file, log_begin_);
    if (!lines.empty())
      return ". The end of " + values_.log.file + ":" + lines;
    return " and wrote nothing to " + values_.log.file + " (" + free_space(values_.node.data_dir) +
           " free on the disk of " + values_.node.data_dir + ")";
  }

  const command_context& context_;
  const settings& values_;
  const bool is_edge_ = starts_as_edge(values_);
  rest_client client_;
  std::streamoff log_begin_; // what stood there before is of another run
};

exit_code start_daemon(const command_context& context, load_result loaded) {
  auto& values = loaded.values;
  if (values.http.port == 0 && !starts_as_edge(values))
    throw command_failure{exit_code::usage,
                          "--daemon needs a fixed port: with http.port 0, the node's address would be unknown"};
  std::error_code error;
  if (std::filesystem::create_directories(values.node.data_dir, error)) // as the node itself would make it
    std::filesystem::permissions(values.node.data_dir, std::filesystem::perms::owner_all, error);
  if (error)
    throw command_failure{exit_code::failed,
                          "the data directory " + values.node.data_dir + " cannot be created: " + error.message()};
  context.console.out.flush();
  const auto log_size = std::filesystem::file_size(values.log.file, error);
  const auto log_begin = error ? 0 : static_cast<std::streamoff>(log_size);
  std::string problem;
  const auto node = start_in_background(
    values.log.file, [&] { return context.hooks.start_node(loaded, true); }, problem);
  if (!node)
    throw command_failure{exit_code::failed, problem};
  return starting_node{context, values, log_begin}.await(*node);
}

// As the node is told, also when it reads them again.
load_result load(const setting_options& given, bool daemon) {
  auto loaded = given.load();
  auto& values = loaded.values;
  // The node names it in its status, for readers that are in another directory.
  values.node.data_dir = std::filesystem::absolute(values.node.data_dir).lexically_normal().string();
  if (daemon && values.log.file.empty())
    values.log.file = values.node.data_dir + "/node.log";
  loaded.again = [given, daemon] { return load(given, daemon); };
  return loaded;
}

exit_code start_node(const command_context& context, const setting_options& given, bool daemon) {
  auto loaded = load(given, daemon);
  report(context.console, loaded);
  if (!loaded.ok()) {
    report_failed_start(loaded.problems.front().to_string());
    return exit_code::usage;
  }
  if (daemon)
    return start_daemon(context, std::move(loaded));
  return static_cast<exit_code>(context.hooks.start_node(loaded, false));
}

} // namespace

void add_start_command(CLI::App& app, command_context& context) {
  auto* command = app.add_subcommand("start", "Run a node, by default in the foreground until Ctrl-C");
  auto given = add_setting_options(command, context);
  auto daemon = std::make_shared<bool>(false);
  command->add_flag("--daemon", *daemon,
                    "Run in the background; returns when the node is ready, or reports why it is not. Logs go to "
                    "log.file, by default <data-dir>/node.log");
  command->add_flag("--enable-monitoring")
    ->description("Accepted for compatibility: monitors always run, and `overwatch monitors` lists them");
  command->footer(
    "Precedence, lowest first: defaults, configuration file, env file, environment variables, flags.\n"
    "For a list, repeat the flag, or write --backup-roots /a,/b or --backup-roots '[\"/a\", \"/b\"]'.\n"
    "`overwatch config show` takes the same flags and prints the effective settings.\n"
    "With --join-file, the machine becomes an edge node; later starts need only the same data directory.\n"
    "Examples:\n"
    "  overwatch start\n"
    "  overwatch start --daemon --data-dir ./node1 --http 127.0.0.1:9000\n"
    "  overwatch start --daemon --edge 0.0.0.0:4243   # a server that admits edge nodes\n"
    "  overwatch start --config-file node.conf --max-tasks 20 --log-level debug");
  runs(command, context, [&context, given, daemon] { return start_node(context, *given, *daemon); });
}

} // namespace overwatch::cli
