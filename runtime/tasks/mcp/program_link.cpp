#include "runtime/tasks/mcp/program_link.hpp"

#include "config/fs/owned_fd.hpp"
#include "config/fs/thread_name.hpp"
#include "config/log/log.hpp"
#include "runtime/handlers/output_lines.hpp"
#include "runtime/tasks/mcp/program_input.hpp"
#include "runtime/tasks/mcp/rpc.hpp"
#include "runtime/platform/system/process.hpp"

#include <fcntl.h>
#include <sys/eventfd.h>

#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

namespace overwatch::mcp {

namespace {

using steady = std::chrono::steady_clock;

constexpr milliseconds look_for_stop{100};
constexpr milliseconds own_end{500}; // that a server has once its input has ended
constexpr size_t kept_error_bytes = 1024;

class program_link : public link {
public:
  explicit program_link(std::string name) : name_{std::move(name)} {}

  ~program_link() override {
    {
      std::lock_guard lock{writing_};
      input_.reset();
    }
    std::unique_lock lock{mutex_};
    if (reader_.joinable())
      changed_.wait_for(lock, own_end, [this] { return ended_; });
    lock.unlock();
    end_program();
    if (reader_.joinable())
      reader_.join();
  }

  std::string start(const mcp_server_settings& x) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0)
      return "cannot create a pipe for the server's input";
    const owned_fd reading{ends[0]};
    owned_fd writing{ends[1]};
    ::fcntl(writing.get(), F_SETFL, O_NONBLOCK);
    stop_ = owned_fd{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    if (!stop_)
      return "the node has too many open files";
    process_options options;
    options.argv = x.argv;
    options.environment = x.environment;
    options.directory = x.directory;
    options.user = x.user;
    options.input_from = reading.get();
    options.serves_node = true;
    if (auto problem = program_.start(options); !problem.empty())
      return problem;
    input_ = std::make_unique<program_input>(std::move(writing), [this] { end_program(); });
    reader_ = std::thread{[this] {
      name_this_thread("mcp-output");
      read();
    }};
    return {};
  }

  reply ask(question x) override {
    std::unique_lock lock{mutex_};
    auto id = next_id_++;
    auto& own = questions_[id];
    own.heard = std::move(x.heard);
    lock.unlock();
    auto sent = write(request_text(id, x.method, std::move(x.parameters)));
    lock.lock();
    if (!sent) // most often because it has ended, and how is known soon
      changed_.wait_for(lock, own_end, [this] { return ended_; });
    auto until = steady::now() + x.limit;
    auto given_up = false;
    while (sent && !own.answer && !ended_ && !given_up) {
      changed_.wait_for(lock, look_for_stop);
      given_up = (x.stop && x.stop()) || (x.limit.count() > 0 && steady::now() >= until);
    }
    reply out;
    if (own.answer) {
      out = std::move(*own.answer);
    } else if (given_up) {
      out.what = reply::fate::stopped;
      out.problem = "the server did not respond in time";
    } else {
      out.problem = ended_ ? why_ended_ : "the server does not read its input";
    }
    questions_.erase(id);
    lock.unlock();
    if (out.what == reply::fate::stopped && x.method != "initialize")
      tell("notifications/cancelled", {{"requestId", id}, {"reason", "the task was stopped"}});
    return out;
  }

  void tell(std::string_view method, json::object parameters) override {
    write(notification_text(method, std::move(parameters)));
  }

  void use_version(std::string) override {}

  bool alive() const override {
    std::lock_guard lock{mutex_};
    return !ended_;
  }

  bool take_change() override {
    std::lock_guard lock{mutex_};
    return std::exchange(tools_changed_, false);
  }

private:
  struct open_question {
    std::function<void(std::string_view, const json::object&)> heard;
    std::optional<reply> answer;
  };

  void end_program() const { ::eventfd_write(stop_.get(), 1); }

  // False when the server does not take it.
  bool write(const std::string& text) {
    std::lock_guard lock{writing_};
    return input_ && input_->send(text + '\n');
  }

  // The reader's thread.
  void read() {
    auto end = program_.run(stop_.get(), [this](process::stream from, std::string_view bytes) {
      if (from == process::stream::output)
        take_output(bytes);
      else
        errors_.feed(bytes, [this](output_line line) { take_error(line); });
    });
    take_last_line();
    std::lock_guard lock{mutex_};
    ended_ = true;
    why_ended_ =
      "the server process ended with " +
      (end.signal != 0 ? "signal " + std::to_string(end.signal) : "exit status " + std::to_string(end.exit_status));
    if (!last_error_.empty())
      why_ended_ += ": " + last_error_;
    changed_.notify_all();
  }

  void take_output(std::string_view bytes) {
    for (auto end = bytes.find('\n'); end != std::string_view::npos; end = bytes.find('\n')) {
      messages_.feed(bytes.substr(0, end));
      bytes.remove_prefix(end + 1);
      auto messages = messages_.finish();
      if (messages.empty() && log_enabled(severity::debug)) // programs greet people there, too
        log_line(severity::debug, "mcp", "ignored a line that is not a JSON-RPC message", {{"server", name_}});
      for (auto& message : messages)
        take(message);
    }
    messages_.feed(bytes);
  }

  // The output may end without a line end. A response that is cut off there means that the program died.
  void take_last_line() {
    for (auto& message : messages_.finish())
      if (messages_.problem().empty())
        take(message);
  }

  // A parse error on either side can leave a response without an id. It belongs to a request when only one is open.
  void take_answer(incoming& message) {
    const auto is_parse_error =
      message.answer->what == reply::fate::unreadable || message.answer->code == parse_error_code;
    auto found = questions_.end();
    if (message.answered)
      found = questions_.find(*message.answered);
    else if (is_parse_error && questions_.size() == 1)
      found = questions_.begin();
    else if (is_parse_error)
      log_line(severity::warning, "mcp", "a response has no id, so its call cannot be identified", {{"server", name_}});
    if (found != questions_.end() && !found->second.answer)
      found->second.answer = std::move(message.answer);
    changed_.notify_all();
  }

  void take(incoming& message) {
    if (!message.response.empty()) {
      write(message.response);
      return;
    }
    std::lock_guard lock{mutex_};
    if (message.answer) {
      take_answer(message);
    } else if (message.method == "notifications/tools/list_changed") {
      tools_changed_ = true;
    } else {
      pass_on(message);
    }
  }

  // Progress says which call it is about. Other things do not, and are somebody's only when one call is under way.
  void pass_on(const incoming& message) {
    auto about = progress_of(message);
    auto found = about ? questions_.find(*about) : questions_.size() == 1 ? questions_.begin() : questions_.end();
    if (found != questions_.end() && found->second.heard)
      found->second.heard(message.method, message.parameters);
  }

  void take_error(output_line line) {
    auto text = valid_utf8(line.text, kept_error_bytes);
    if (log_enabled(severity::debug))
      log_line(severity::debug, "mcp", text, {{"server", name_}});
    if (text.find_first_not_of(" \t") == std::string::npos)
      return;
    std::lock_guard lock{mutex_};
    last_error_ = std::move(text);
  }

  const std::string name_;
  process program_;
  owned_fd stop_;
  std::mutex writing_;
  std::unique_ptr<program_input> input_;
  message_reader messages_; // this and the next: the reader's
  line_splitter errors_{kept_error_bytes};
  std::thread reader_;

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::map<int64_t, open_question> questions_;
  int64_t next_id_ = 1;
  bool tools_changed_ = false;
  bool ended_ = false;
  std::string why_ended_;
  std::string last_error_;
};

} // namespace

std::unique_ptr<link> start_program(const std::string& name, const mcp_server_settings& x, std::string& problem) {
  auto out = std::make_unique<program_link>(name);
  problem = out->start(x);
  return problem.empty() ? std::move(out) : nullptr;
}

} // namespace overwatch::mcp
