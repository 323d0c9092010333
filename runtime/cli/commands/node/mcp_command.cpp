#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/json.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/sse_parser.hpp"

#include <cmath>
#include <future>
#include <istream>
#include <list>
#include <mutex>
#include <ostream>

namespace overwatch::cli {

namespace {

constexpr size_t most_calls = 64;                    // under way at once
constexpr size_t longest_message = 8u * 1024 * 1024; // as long as the node takes
constexpr milliseconds longest_wait{600'000};        // of the one tool that waits for a task
constexpr milliseconds last_wait{500};               // likewise, once the agent has closed the input: it may be gone

constexpr int node_failed = -32000; // of JSON-RPC: a server's own error

std::string error_message(const std::string& id, const std::string& text) {
  auto out = R"({"jsonrpc":"2.0","id":)" + (id.empty() ? "null" : id) + R"(,"error":{"code":)" +
             std::to_string(node_failed) + R"(,"message":)";
  append_quoted(out, text);
  return out + "}}";
}

// Passes an agent's messages on to the node, each line as a request, and writes what it answers, each as a line.
class agent_relay {
public:
  explicit agent_relay(const command_context& context) : context_{context} {}

  exit_code run() {
    std::string line;
    while (read_line(line))
      take(line);
    end_waits();
    for (auto& one : calls_)
      one.done.wait();
    return exit_code::good;
  }

private:
  struct call {
    std::string id;          // JSON; empty: of a message without one
    bool waits = false;      // for a task
    bool is_request = false; // it must get a response
    std::atomic<bool> cancelled{false};
    std::atomic<bool> late{false}; // cancelled because the input has ended
    std::future<void> done;
  };

  // False at the end. What is too long is no message, and is not kept.
  bool read_line(std::string& line) {
    line.clear();
    auto* buffer = context_.console.in.rdbuf();
    for (auto c = buffer->sbumpc(); c != std::char_traits<char>::eof(); c = buffer->sbumpc()) {
      if (c == '\n')
        return true;
      if (line.size() <= longest_message)
        line += static_cast<char>(c);
    }
    return !line.empty();
  }

  void take(const std::string& line) {
    if (line.find_first_not_of(" \t\r") == std::string::npos)
      return;
    if (line.size() > longest_message) {
      write(error_message({}, "the message exceeds the limit of 8 MiB"));
      return;
    }
    const auto content = parse_json(line);
    const auto* id = content ? find_field(*content, "id") : nullptr;
    const auto method = content ? text_of(*content, "method") : std::string{};
    if (method == "notifications/cancelled") {
      const auto* about = find_field(*content, "params");
      const auto* request = about == nullptr ? nullptr : find_field(*about, "requestId");
      if (request != nullptr)
        cancel(json_of(*request));
    }
    if (content && content->is_object() && id == nullptr)
      return; // nobody waits for an answer, and the node keeps nothing between messages
    calls_.remove_if(
      [](const call& x) { return x.done.wait_for(std::chrono::seconds{0}) == std::future_status::ready; });
    const auto name = id == nullptr ? std::string{} : json_of(*id);
    if (calls_.size() >= most_calls) {
      write(error_message(name, std::to_string(most_calls) + " requests are in flight: wait for one to finish"));
      return;
    }
    auto& one = calls_.emplace_back();
    one.id = name;
    one.is_request = id != nullptr && !method.empty();
    one.waits = waits_for_task(content);
    one.done = std::async(std::launch::async, [this, &one, line] { pass_on(one, line); });
  }

  static bool waits_for_task(const std::optional<boost::json::value>& content) {
    const auto* parameters = content ? find_field(*content, "params") : nullptr;
    return parameters != nullptr && text_of(*parameters, "name") == "wait_for_task";
  }

  void end_waits() {
    const auto until = std::chrono::steady_clock::now() + last_wait;
    for (auto& one : calls_)
      if (one.waits && one.done.wait_until(until) != std::future_status::ready && !one.cancelled) {
        one.late = true;
        one.cancelled = true;
      }
  }

  void cancel(const std::string& id) {
    for (auto& one : calls_)
      if (one.id == id)
        one.cancelled = true;
  }

  void pass_on(const call& one, const std::string& line) {
    try {
      ask(one, line);
    } catch (const command_failure& failure) {
      if (!one.cancelled || one.late)
        write(error_message(one.id, failure.what()));
    }
  }

  void ask(const call& one, const std::string& line) {
    sse_parser parser{rest_client::max_reply_bytes};
    std::string whole;
    std::optional<bool> is_stream;
    bool answered = false;
    const auto on_data = [&](std::string_view piece) {
      if (!is_stream && !piece.empty()) // JSON begins with a bracket, a stream does not
        is_stream = piece.front() != '{' && piece.front() != '[';
      if (!is_stream.value_or(false)) {
        whole += piece;
        return whole.size() <= rest_client::max_reply_bytes;
      }
      return parser.feed(piece, [&](const sse_event& event) {
        answered = relay(event.data) || answered;
        return true;
      });
    };
    const milliseconds usual{std::llround(context_.options.timeout_seconds * 1000)};
    const auto reply =
      context_.client().post_and_stream("/mcp", line, on_data, one.cancelled, one.waits ? usual + longest_wait : usual);
    if (answered)
      return;
    if (one.late && !parse_json(whole))
      throw command_failure{exit_code::failed,
                            "standard input closed before the task finished: request its result again"};
    if (one.cancelled && !one.late)
      return;
    if (!reply.good() && reply.body.rfind(R"({"jsonrpc")", 0) != 0)
      throw failure_of(reply);
    whole += reply.body;
    if (!relay(whole) && (one.is_request || !whole.empty()))
      throw command_failure{exit_code::unreachable,
                            "the node's response ended early or is not JSON; the outcome of the request is unknown"};
  }

  // Writes a message of the node, unless it is not JSON. True when it is a response.
  bool relay(const std::string& message) {
    const auto content = parse_json(message);
    if (content)
      write(message);
    return content && find_field(*content, "method") == nullptr;
  }

  void write(const std::string& message) {
    const std::lock_guard lock{writing_};
    context_.console.out << message << '\n' << std::flush;
  }

  const command_context& context_;
  std::list<call> calls_;
  std::mutex writing_;
};

} // namespace

void add_mcp_command(CLI::App& app, command_context& context) {
  auto* command = app.add_subcommand("mcp", "Serve tasks, gates and approvals to AI agents (Model Context Protocol)");
  command->footer(
    "An MCP client starts this command and talks to it over standard input and output. The client has the\n"
    "permissions of the access key. Example client configuration:\n"
    "  {\"mcpServers\": {\"overwatch\": {\"command\": \"overwatch\", \"args\": [\"mcp\"]}}}");
  runs(command, context, [&context] { return agent_relay{context}.run(); });
}

} // namespace overwatch::cli
