#include "http/compat/heady/live.hpp"

#include "http/compat/heady/desk.hpp"
#include "http/compat/heady/json.hpp"
#include "http/compat/heady/live_actions.hpp"
#include "http/compat/heady/live_feed.hpp"
#include "http/compat/heady/live_services.hpp"
#include "http/compat/heady/live_state.hpp"
#include "http/json/json_text.hpp"
#include "http/compat/compat_service.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <mutex>
#include <set>
#include <unordered_map>
#include <utility>

namespace overwatch::http::heady {

namespace {

using socketio::socket_ptr;
using clock = std::chrono::steady_clock;

constexpr std::string_view main_space = "/";
constexpr std::string_view subscribe_prefix = "subscribe:";
constexpr milliseconds between_ticks{1'000};
constexpr milliseconds between_services{5'000};
constexpr std::chrono::seconds longest_absence{150}; // somewhat more than what clients miss is kept for them
constexpr size_t max_interrupted = 10'000;
constexpr size_t max_shown_event_bytes = 128;
constexpr std::array<live_topic, live_topic_names.size()> all_topics{live_topic::tasks, live_topic::monitoring,
                                                                     live_topic::alerts};

// The events of a topic go to the room with its name. What a client chose are rooms, too, named as what it said: it
// still has them when it comes back.
std::string choice_of(live_topic x) { return std::string{subscribe_prefix}.append(name_of(x)); }

// The protocol lets nobody answer who does not ask for an acknowledgement.
std::string refusal_of(const std::string& event) {
  std::string out;
  object_writer{out}
    .boolean("success", false)
    .text("error", "no event \"" + event.substr(0, max_shown_event_bytes) +
                     "\" is known here, but subscribe:tasks, subscribe:monitoring, subscribe:alerts, task:cancel and "
                     "alert:resolve")
    .close();
  return out;
}

bool chose(const socketio::socket& x, live_topic topic) { return x.is_in(choice_of(topic)); }

// What happens from now on. Who chose nothing hears everything.
void let_hear(socketio::socket& x) {
  const bool chose_none =
    std::none_of(all_topics.begin(), all_topics.end(), [&](live_topic topic) { return chose(x, topic); });
  for (auto topic : all_topics)
    if (chose_none || chose(x, topic))
      x.join(std::string{name_of(topic)});
    else
      x.leave(std::string{name_of(topic)});
}

/// Clients come and go, say what they want to hear, and are told. On the thread of connections, but for `listen`,
/// `start` and `stop`.
class live final : public socketio::application, public std::enable_shared_from_this<live> {
public:
  explicit live(service& s) : service_{s} {}
  ~live() override { live::stop(); }

  /// To the machine, which is watched by a thread of its own.
  void listen() {
    auto pass_on = [weak = weak_from_this()](std::function<void(live&)> f) {
      auto self = weak.lock();
      auto line = self ? self->find_line() : nullptr;
      if (line)
        line->post([weak, f = std::move(f)] {
          if (auto still_there = weak.lock())
            f(*still_there);
        });
    };
    machine_watch::listener x;
    x.looked = [pass_on](const machine_sample& sample) {
      pass_on([sample](live& self) { self.tell_metrics(sample); });
    };
    x.changed = [pass_on](const watch_terms& terms) { pass_on([terms](live& self) { self.tell_terms(terms); }); };
    compat_of(service_).heady_desk.machine.listen(std::move(x));
  }

  void start(std::shared_ptr<socketio::broadcaster> all) override {
    auto line = std::make_shared<live_line>(service_.gateway, std::move(all));
    live_feed::listener to;
    to.tell = [this](live_topic topic, const live_message& x) {
      tell(topic, x.event, x.content);
      if (topic == live_topic::alerts) // it may be about a service
        services_->hurry();
    };
    to.begun = [this] {
      greets_all_ = true;
      greet_soon();
    };
    feed_ = std::make_shared<live_feed>(line, std::move(to), service_.options.request_timeout,
                                        compat_of(service_).compat.heady.log_entries);
    actions_ = std::make_shared<live_actions>(service_, line);
    services_ = std::make_unique<service_watch>(
      service_.gateway, between_services, [line, this](std::vector<service_status> found) {
        line->post([this, found = std::move(found)] { compare_services(found); });
      });
    std::lock_guard lock{line_mutex_};
    line_ = std::move(line);
  }

  void stop() override {
    if (auto line = find_line()) {
      line->stop();
      services_->stop();
    }
  }

  std::string admit(const std::string& name_space, const boost::json::value&, const caller& who) override {
    if (name_space != main_space)
      return "Invalid namespace";
    if (!who.role)
      return "Unauthorized: an access key is needed, as auth: { token: \"...\" } or in the header x-api-key";
    if (!permits(*who.role, needs::viewer))
      return "Forbidden: this access key may not read";
    return {};
  }

  void connected(const socket_ptr& x, const boost::json::value&) override {
    clients_[x->id()] = {x};
    if (!x->recovered() || interrupted_.erase(x->id()) > 0)
      newcomers_[x->id()] = x;
    newest_ = x->id();
    ++came_;
    feed_->follow();
    services_->want(true);
    greet_soon();
    if (!std::exchange(ticks_, true))
      line_->post([this] { tick(); }, between_ticks);
  }

  void disconnected(const socket_ptr& x) override {
    auto found = clients_.find(x->id());
    if (found == clients_.end() || found->second.socket != x)
      return; // it came back already
    const bool was_paused = found->second.paused;
    clients_.erase(found);
    if ((newcomers_.erase(x->id()) > 0 || was_paused) && interrupted_.size() < max_interrupted)
      interrupted_.insert(x->id());
    last_seen_ = clock::now();
  }

  void received(const socket_ptr& x, const std::string& event, const boost::json::array& arguments,
                const std::vector<std::string>&, const live_actions::acknowledgement& acknowledge) override {
    if (actions_->take(x, event, arguments, acknowledge))
      return;
    auto topic =
      std::find_if(all_topics.begin(), all_topics.end(), [&](live_topic t) { return choice_of(t) == event; });
    if (topic != all_topics.end())
      subscribe(x, *topic);
    if (acknowledge)
      acknowledge(topic != all_topics.end() ? std::string{} : refusal_of(event));
  }

private:
  struct client {
    socket_ptr socket;
    bool paused = false; // it gets no events while the node cannot confirm its key
  };

  std::shared_ptr<live_line> find_line() {
    std::lock_guard lock{line_mutex_};
    return line_;
  }

  void tick() {
    if (clients_.empty() && clock::now() > last_seen_ + longest_absence) {
      feed_->rest();
      services_->want(false);
      known_services_.reset();
      interrupted_.clear();
      ticks_ = false;
      return;
    }
    check_access();
    tell_who_came();
    feed_->tick();
    greet_soon();
    line_->post([this] { tick(); }, between_ticks);
  }

  // Disconnects clients that lost access. One whose key cannot be confirmed is paused instead, because Socket.IO
  // clients do not reconnect after the server has disconnected them.
  void check_access() {
    std::vector<socket_ptr> gone;             // each that goes changes the list
    std::map<std::string_view, int> statuses; // by the hash of the key; empty: the cluster was open
    for (auto& [id, x] : clients_) {
      const auto& who = x.socket->who();
      if (!is_revocable(who))
        continue;
      auto [status, is_new] = statuses.try_emplace(who.key ? std::string_view{who.key->hash} : std::string_view{}, 200);
      if (auto refusal = is_new ? service_.entrance.recheck(who, intent::read) : std::nullopt)
        status->second = refusal->status;
      if (status->second == 401)
        gone.push_back(x.socket);
      else
        set_paused(x, status->second != 200);
    }
    for (const auto& x : gone)
      x->disconnect(true);
  }

  // A client that resumes gets the current state, like a new one.
  void set_paused(client& x, bool paused) {
    if (std::exchange(x.paused, paused) == paused)
      return;
    if (!paused) {
      newcomers_[x.socket->id()] = x.socket;
      return;
    }
    newcomers_.erase(x.socket->id());
    for (auto topic : all_topics)
      x.socket->leave(std::string{name_of(topic)});
  }

  // -- what happens ------------------------------------------------------------------

  void tell(live_topic topic, std::string_view event, const std::string& content) {
    if (!ticks_)
      return; // nobody is there, or will come back to what was missed
    check_access();
    line_->all().emit(main_space, name_of(topic), event, content);
  }

  void tell_metrics(const machine_sample& x) {
    std::string text;
    append_metrics(text, x);
    tell(live_topic::monitoring, "system:metrics", text);
    tell(live_topic::monitoring, "metrics:collected", text);
  }

  void tell_terms(const watch_terms& x) {
    std::string text;
    object_writer json{text};
    if (x.running)
      json.integer("intervalMs", x.interval.count());
    json.close();
    tell(live_topic::monitoring, x.running ? "monitoring:started" : "monitoring:stopped", text);
  }

  void compare_services(const std::vector<service_status>& found) {
    std::map<std::string, service_status> seen;
    for (const auto& x : found)
      seen.emplace(x.name, x);
    if (known_services_)
      for (const auto& [name, x] : seen) {
        auto before = known_services_->find(name);
        if (before != known_services_->end() && before->second.status == x.status &&
            before->second.metadata == x.metadata)
          continue;
        std::string text;
        append_service(text, x);
        tell(live_topic::monitoring, "service:health", text);
      }
    known_services_ = std::move(seen);
    greet_soon();
  }

  // Once a second at most: a thousand clients may come at once.
  void tell_who_came() {
    if (came_ == 0)
      return;
    std::string text;
    object_writer{text}
      .text("clientId", newest_)
      .integer("count", std::exchange(came_, 0))
      .integer("connectedClients", clients_.size())
      .close();
    tell(live_topic::monitoring, "client:connected", text);
  }

  // -- how things are ------------------------------------------------------------------

  // Once all is known. The numbers of all tasks are asked for each time.
  void greet_soon() {
    if (!feed_->knows() || !known_services_ || clock::now() < greeting_due_ || (newcomers_.empty() && !greets_all_))
      return;
    greeting_due_ = clock::now() + service_.options.request_timeout;
    line_->ask<stats_reply>(stats_request{}, [this](const caf::expected<stats_reply>& stats) {
      line_->ask<task_page>(pending_candidates(), [this, stats](const caf::expected<task_page>& candidates) {
        greeting_due_ = {};
        auto counted = stats && candidates ? std::optional{*stats} : std::nullopt;
        if (counted)
          count_as_pending(*counted, *candidates);
        if (feed_->knows() && known_services_)
          greet(counted);
      });
    });
  }

  void greet(const std::optional<stats_reply>& stats) {
    auto state = state_of(*feed_, *known_services_, compat_of(service_).heady_desk.machine.latest(), stats);
    if (std::exchange(greets_all_, false)) // something was missed
      for (const auto& [topic, messages] : state)
        for (const auto& x : messages)
          tell(topic, x.event, x.content);
    check_access();
    if (newcomers_.empty())
      return;
    // Those who are new share a room, which they keep: who loses the connection now is told when it is back.
    auto room = "greeting-" + std::to_string(++greetings_);
    for (const auto& [id, x] : newcomers_)
      x->join(room);
    for (const auto& [topic, messages] : state)
      for (const auto& x : messages)
        line_->all().emit(main_space, room, x.event, x.content);
    for (const auto& [id, x] : std::exchange(newcomers_, {}))
      let_hear(*x);
  }

  void subscribe(const socket_ptr& x, live_topic topic) {
    x->join(choice_of(topic));
    if (newcomers_.count(x->id()) == 0 && !clients_.at(x->id()).paused)
      let_hear(*x);
  }

  service& service_;
  std::mutex line_mutex_; // for other threads; on that of connections it stays as `start` made it
  std::shared_ptr<live_line> line_;
  std::shared_ptr<live_feed> feed_;
  std::shared_ptr<live_actions> actions_;
  std::unique_ptr<service_watch> services_;

  std::unordered_map<std::string, client> clients_; // by id
  std::map<std::string, socket_ptr> newcomers_;     // of them: those that were not told yet how things are
  std::set<std::string> interrupted_;               // that went before they were greeted, and may come back
  std::optional<std::map<std::string, service_status>> known_services_;
  clock::time_point greeting_due_; // the numbers for it were asked for
  uint64_t greetings_ = 0;
  bool greets_all_ = false; // the next one is not only for those who are new
  bool ticks_ = false;
  clock::time_point last_seen_; // any client
  std::string newest_;          // client
  uint64_t came_ = 0;           // since that was told
};

} // namespace

std::shared_ptr<socketio::application> make_live(service& s) {
  auto x = std::make_shared<live>(s);
  x->listen();
  return x;
}

} // namespace overwatch::http::heady
