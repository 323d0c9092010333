#include "tests/bench/load_generator.hpp"

#include "config/fs/owned_fd.hpp"
#include "tests/bench/interrupt.hpp"
#include "tests/support/process/http_client.hpp"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <stdexcept>
#include <string>
#include <system_error>
#include <vector>

namespace overwatch::bench {

namespace {

using clock = std::chrono::steady_clock;

/// A server may close connections that idle; one that idled longer than this is opened anew.
constexpr std::chrono::milliseconds trusted_idle{200};
constexpr size_t receive_bytes = 256 * 1024;

struct connection {
  load_script* script = nullptr;
  owned_fd fd;
  bool in_flight = false;
  std::string_view rest; // of the request, not yet sent
  std::string input;
  clock::time_point since; // of the request, then of its answer
};

class generator {
public:
  generator(const load_options& options, const std::vector<load_script*>& scripts)
    : options_{options}, scripts_{scripts}, connections_(options.connections),
      buffer_(receive_bytes, 0), epoll_{epoll_create1(EPOLL_CLOEXEC)} {
    for (size_t i = 0; i < connections_.size(); ++i)
      connections_[i].script = scripts_[i % scripts_.size()];
    if (!epoll_)
      throw std::system_error{errno, std::generic_category(), "epoll_create1"};
  }

  load_result run() {
    auto start = clock::now();
    measure_from_ = start + options_.warm_up;
    measure_to_ = options_.duration.count() > 0 ? measure_from_ + options_.duration : clock::time_point::max();
    last_answer_ = start;
    auto next_tick = start + options_.tick_interval;
    fill_idle(start);
    while (in_flight_ > 0 || may_send(clock::now())) {
      wait_for_answers(next_tick);
      if (auto now = clock::now(); now >= next_tick) {
        check_interrupted();
        for (auto* x : scripts_)
          x->tick();
        next_tick = clock::now() + options_.tick_interval;
        fill_idle(clock::now());
        if (in_flight_ > 0 && now - last_answer_ > options_.answer_limit)
          throw std::runtime_error{"no answer for " + std::to_string(options_.answer_limit.count()) + " s"};
      }
    }
    auto end = options_.late_answers_count ? last_answer_ : std::min(measure_to_, last_answer_);
    result_.seconds = std::chrono::duration<double>(end - measure_from_).count();
    return std::move(result_);
  }

private:
  bool in_time(clock::time_point now) const { return !server_ended_ && now < measure_to_; }

  bool may_send(clock::time_point now) const {
    return in_time(now) && std::any_of(scripts_.begin(), scripts_.end(), [](auto* x) { return !x->finished(); });
  }

  void fill_idle(clock::time_point now) {
    for (auto& x : connections_)
      if (!x.in_flight)
        send_next(x, now);
  }

  void open(connection& x) {
    x.fd = support::connect_to_loopback(options_.port);
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.ptr = &x;
    epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, x.fd.get(), &event);
  }

  void send_next(connection& x, clock::time_point now) {
    if (!in_time(now) || x.script->finished())
      return;
    auto text = x.script->next();
    if (text.empty())
      return;
    if (now - x.since > trusted_idle)
      x.fd.reset();
    if (!x.fd)
      open(x);
    x.in_flight = true;
    ++in_flight_;
    x.rest = text;
    x.since = now;
    send_rest(x);
  }

  void send_rest(connection& x) {
    while (!x.rest.empty()) {
      auto count = send(x.fd.get(), x.rest.data(), x.rest.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (count < 0 && errno == EAGAIN) {
        watch(x, EPOLLIN | EPOLLOUT);
        return;
      }
      if (count < 0) {
        lose(x);
        return;
      }
      x.rest.remove_prefix(static_cast<size_t>(count));
    }
  }

  // The connection ended with a request in flight.
  void lose(connection& x) {
    if (!options_.server_may_end)
      throw std::runtime_error{"the server closed a connection with a request in flight"};
    x.fd.reset();
    x.in_flight = false;
    x.rest = {};
    --in_flight_;
    server_ended_ = true;
  }

  void watch(connection& x, uint32_t what) {
    epoll_event event{};
    event.events = what;
    event.data.ptr = &x;
    epoll_ctl(epoll_.get(), EPOLL_CTL_MOD, x.fd.get(), &event);
  }

  void wait_for_answers(clock::time_point until) {
    epoll_event events[64];
    auto wait = std::chrono::ceil<std::chrono::milliseconds>(until - clock::now()).count();
    int count = epoll_wait(epoll_.get(), events, 64, static_cast<int>(std::max<int64_t>(0, wait)));
    for (int i = 0; i < count; ++i) {
      auto& x = *static_cast<connection*>(events[i].data.ptr);
      if ((events[i].events & EPOLLOUT) != 0) {
        send_rest(x);
        if (x.rest.empty() && x.fd)
          watch(x, EPOLLIN);
      }
      if ((events[i].events & ~static_cast<uint32_t>(EPOLLOUT)) != 0 && x.fd)
        read_answer(x);
    }
  }

  void read_answer(connection& x) {
    auto count = recv(x.fd.get(), buffer_.data(), buffer_.size(), MSG_DONTWAIT);
    if (count < 0 && errno == EAGAIN)
      return;
    if (count <= 0 && !x.in_flight) { // the server closed an idle connection
      x.fd.reset();
      return;
    }
    if (count <= 0) {
      lose(x);
      return;
    }
    std::string_view bytes{buffer_.data(), static_cast<size_t>(count)};
    if (!x.input.empty()) { // rare for small answers: they come in one piece and are not copied
      x.input.append(bytes);
      bytes = x.input;
    }
    auto frame = x.script->frame(bytes);
    if (frame.size == 0 || bytes.size() < frame.size) {
      if (x.input.empty())
        x.input.assign(bytes);
      return;
    }
    auto now = clock::now();
    last_answer_ = now;
    if (now >= measure_from_ && (now < measure_to_ || options_.late_answers_count)) {
      ++result_.answers;
      result_.latencies.add(now - x.since);
    }
    x.script->answered(frame.status, bytes.substr(frame.body, frame.size - frame.body));
    x.input.clear();
    x.in_flight = false;
    --in_flight_;
    x.since = now;
    send_next(x, now);
  }

  const load_options& options_;
  const std::vector<load_script*>& scripts_;
  std::vector<connection> connections_;
  std::string buffer_;
  owned_fd epoll_;
  size_t in_flight_ = 0;
  bool server_ended_ = false;
  clock::time_point measure_from_;
  clock::time_point measure_to_;
  clock::time_point last_answer_;
  load_result result_;
};

} // namespace

answer_frame http_frame(std::string_view bytes) {
  auto end = bytes.find("\r\n\r\n");
  if (end == std::string_view::npos)
    return {};
  auto head = bytes.substr(0, end + 2);
  auto length_text = support::find_header(head, "content-length");
  answer_frame result;
  result.body = end + 4;
  auto status = std::from_chars(head.data() + std::min<size_t>(9, end), head.data() + end, result.status);
  auto length = std::from_chars(length_text.data(), length_text.data() + length_text.size(), result.size);
  if (status.ec != std::errc{} || length.ec != std::errc{})
    throw std::runtime_error{"not an answer with a status and a Content-Length: " + std::string{head}};
  result.size += result.body;
  return result;
}

load_result run_load(const load_options& options, load_script& script) { return run_load(options, {&script}); }

load_result run_load(const load_options& options, const std::vector<load_script*>& scripts) {
  return generator{options, scripts}.run();
}

} // namespace overwatch::bench
