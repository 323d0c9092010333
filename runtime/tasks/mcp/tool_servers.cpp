#include "runtime/tasks/mcp/tool_servers.hpp"

#include "config/fs/thread_name.hpp"
#include "config/log/log.hpp"
#include "config/settings/url_host.hpp"
#include "runtime/tasks/mcp/tool_server.hpp"
#include "runtime/tasks/mcp/tool_worker.hpp"

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <thread>

namespace overwatch::mcp {

namespace {

constexpr milliseconds first_pause{1'000}; // before a server is tried again
constexpr milliseconds longest_pause{60'000};
constexpr milliseconds glance_interval{1'000};              // whether a server is there
constexpr auto listing_interval = std::chrono::seconds{30}; // and which tools it has
constexpr milliseconds last_words{5'000};                   // for what became of calls when a server is away
constexpr milliseconds short_look{100};
constexpr size_t most_problems = 10; // that are told of one server

} // namespace

/// One server, with a thread that looks after it.
class served_server {
public:
  served_server(caf::actor_system& system, gateway_actor front, std::string name, mcp_server_settings x)
    : system_{system}, front_{std::move(front)}, name_{std::move(name)}, settings_{std::move(x)}, thread_{[this] {
        name_this_thread("mcp-server");
        look_after();
      }} {}

  /// `join` waits for what this begins: so all end at the same time.
  void end() {
    {
      std::lock_guard lock{mutex_};
      ending_ = true;
    }
    changed_.notify_all();
  }
  void join() { thread_.join(); }

private:
  using type_map = std::map<std::string, std::string>;

  bool is_ending() const {
    std::lock_guard lock{mutex_};
    return ending_;
  }

  // True when it shall end.
  bool wait_for(milliseconds limit) {
    std::unique_lock lock{mutex_};
    return changed_.wait_for(lock, limit, [this] { return ending_; });
  }

  void look_after() {
    auto pause = first_pause;
    while (!is_ending()) {
      std::string problem;
      auto stop = [this] { return is_ending(); };
      if (std::shared_ptr<tool_server> server = tool_server::connect(name_, settings_, stop, problem)) {
        if (serve(server, problem))
          pause = first_pause;
      }
      if (is_ending())
        break;
      say(problem);
      if (wait_for(pause))
        break;
      pause = std::min(2 * pause, longest_pause);
      drop_finished_workers();
    }
    leaving_.clear();
  }

  // Until the server is away or this ends. False when it never told of its tools.
  bool serve(const std::shared_ptr<tool_server>& server, std::string& problem) {
    type_map served;
    std::unique_ptr<tool_worker> worker;
    auto known = false;
    while (!is_ending() && server->alive()) {
      auto tools = server->list_tools([this] { return is_ending(); }, problem);
      if (!tools)
        break;
      problem = "the server has stopped";
      if (auto types = types_of(*tools); types != served || !known) {
        retire(std::exchange(worker, nullptr));
        if (!types.empty())
          worker = begin(server, types);
        log_line(severity::info, "mcp", "registered tools as task types",
                 {{"server", name_}, {"task_types", types.size()}});
        served = std::move(types);
        known = true;
      }
      watch(*server);
    }
    retire(std::move(worker));
    for (auto left = last_words; left.count() > 0 && !leaving_.empty() && !wait_for(short_look); left -= short_look)
      drop_finished_workers();
    return known;
  }

  // It takes no new tasks. Its calls go on over the link on which they began, however long they take.
  void retire(std::unique_ptr<tool_worker> worker) {
    if (!worker)
      return;
    worker->leave();
    leaving_.push_back(std::move(worker));
  }

  void drop_finished_workers() {
    leaving_.erase(std::remove_if(leaving_.begin(), leaving_.end(), [](const auto& x) { return x->done(); }),
                   leaving_.end());
  }

  type_map types_of(const std::vector<std::string>& tools) {
    std::vector<std::string> problems;
    auto types = served_types(name_, settings_, tools, problems);
    if (std::exchange(problems_, problems) != problems)
      for (size_t i = 0; i < std::min(problems.size(), most_problems); ++i)
        log_line(severity::warning, "mcp", problems[i], {{"server", name_}});
    return types;
  }

  std::unique_ptr<tool_worker> begin(const std::shared_ptr<tool_server>& server, const type_map& types) {
    remote_service_options x;
    x.name = "mcp " + name_;
    x.address = settings_.url.empty() ? settings_.argv.front() : url_host(settings_.url);
    x.address.resize(std::min(x.address.size(), worker_limits::address_bytes));
    for (const auto& [type, tool] : types)
      x.task_types.push_back(type);
    x.slots = settings_.slots;
    x.handler = [server, types](remote_attempt& attempt) {
      return server->call(types.at(attempt.task().task_type), attempt);
    };
    return std::make_unique<tool_worker>(system_, front_, std::move(x));
  }

  // Until it is time to ask for the tools again.
  void watch(tool_server& server) {
    auto next = std::chrono::steady_clock::now() + listing_interval;
    while (std::chrono::steady_clock::now() < next && server.alive() && !server.take_change()) {
      if (wait_for(glance_interval))
        return;
      drop_finished_workers();
    }
  }

  void say(const std::string& problem) {
    if (std::exchange(said_, problem) != problem)
      log_line(severity::warning, "mcp", "MCP server unavailable; retrying", {{"server", name_}, {"reason", problem}});
  }

  caf::actor_system& system_;
  const gateway_actor front_;
  const std::string name_;
  const mcp_server_settings settings_;
  std::vector<std::string> problems_; // of its tools, as they were told
  std::string said_;
  std::vector<std::unique_ptr<tool_worker>> leaving_; // that still have calls
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  bool ending_ = false;
  std::thread thread_; // last: it uses the others
};

tool_servers::tool_servers(caf::actor_system& system, const gateway_actor& front,
                           const std::map<std::string, mcp_server_settings>& servers) {
  for (const auto& [name, x] : servers)
    servers_.push_back(std::make_unique<served_server>(system, front, name, x));
}

tool_servers::~tool_servers() {
  for (auto& x : servers_)
    x->end();
  for (auto& x : servers_)
    x->join();
}

} // namespace overwatch::mcp
