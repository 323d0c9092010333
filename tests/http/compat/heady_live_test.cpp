#include "http/compat/heady/live.hpp"
#include "http/auth/sessions.hpp"
#include "tests/http/server_fixture.hpp"

#include <deque>

using namespace overwatch;
using testing::HasSubstr;

namespace {

/// A client of Socket.IO that polls.
class live_client {
public:
  explicit live_client(uint16_t port, std::string headers = {}, const std::string& auth = {})
    : port_{port}, headers_{std::move(headers)} {
    open(auth);
  }

  void emit(const std::string& event, const std::string& argument = {}) {
    send("42[\"" + event + '"' + (argument.empty() ? "" : ',' + argument) + ']');
  }

  /// What the event is acknowledged with. Others that come before it are forgotten.
  std::string ask(const std::string& event) {
    send("421[\"" + event + "\"]");
    std::string packet;
    do
      packet = next_packet();
    while (!packet.empty() && packet.compare(0, 2, "31") != 0);
    EXPECT_FALSE(packet.empty());
    return packet.empty() ? packet : packet.substr(2);
  }

  void subscribe(const std::string& topic) { EXPECT_EQ(ask("subscribe:" + topic), "[]"); }

  /// Loses the connection, and goes on where it was.
  void come_back() {
    auto before = welcome_;
    auto memory = boost::json::parse(before).as_object();
    memory["offset"] = offset_;
    open(boost::json::serialize(memory));
    next_packet();
    EXPECT_EQ(welcome_, before);
  }

  /// The next packet of Socket.IO; empty: the connection has ended.
  std::string next_packet() {
    while (packets_.empty()) {
      auto reply = fetch(port_, "GET", target_, {}, headers_);
      if (reply.status != 200)
        return {};
      for (size_t start = 0; start <= reply.body.size();) {
        auto end = std::min(reply.body.find('\x1e', start), reply.body.size());
        auto packet = reply.body.substr(start, end - start);
        if (packet == "2")
          send("3");
        else if (packet == "1")
          return {};
        else if (!packet.empty() && packet.front() == '4')
          packets_.push_back(packet.substr(1));
        start = end + 1;
      }
    }
    auto packet = packets_.front();
    packets_.pop_front();
    if (packet.front() == '0')
      welcome_ = packet.substr(1);
    return packet;
  }

  /// The next event: its name and argument.
  std::pair<std::string, boost::json::value> next() {
    for (;;) {
      auto packet = next_packet();
      if (packet.empty())
        return {};
      if (packet.front() != '2')
        continue;
      auto data = boost::json::parse(packet.substr(1)).as_array();
      offset_ = data.back();
      return {std::string{data.at(0).as_string()}, data.size() > 1 ? data[1] : boost::json::value{}};
    }
  }

  /// The argument of the next event with this name.
  boost::json::value next(const std::string& name) {
    for (int i = 0; i < 1'000; ++i) {
      auto [event, argument] = next();
      if (event == name)
        return argument;
      if (event.empty())
        break;
    }
    ADD_FAILURE() << name << " did not come";
    return {};
  }

private:
  void open(const std::string& auth) {
    target_ = "/socket.io/?EIO=4&transport=polling";
    packets_.clear();
    auto opened = fetch(port_, "GET", target_, {}, headers_);
    EXPECT_EQ(opened.status, 200) << opened.body;
    auto handshake = boost::json::parse(opened.body.substr(1));
    target_ += "&sid=" + std::string{handshake.at("sid").as_string()};
    send("40" + auth);
  }

  void send(const std::string& packet) {
    auto reply = fetch(port_, "POST", target_, packet, headers_ + "Content-Type: text/plain;charset=UTF-8\r\n");
    EXPECT_EQ(reply.body, "ok");
  }

  const uint16_t port_;
  const std::string headers_;
  std::string target_;
  std::string welcome_;       // what it was told when it came into the namespace
  boost::json::value offset_; // of the newest event
  std::deque<std::string> packets_;
};

class HeadyLiveTest : public server_fixture {
protected:
  HeadyLiveTest() {
    options.live = http::heady::make_live;
    options.max_long_requests = 64;
    options.heady.interval = milliseconds{50};
    options.heady.look = [] {
      machine_sample x;
      x.time = now();
      x.cpu_percent = 12.5;
      x.cores = 2;
      x.memory_total = 1000;
      x.memory_free = 250;
      return x;
    };
    options.find_key = [this](std::string_view hash) -> std::optional<access_key> {
      std::lock_guard lock{mutex};
      auto found = keys.find(std::string{hash});
      return found == keys.end() ? std::nullopt : std::optional{found->second};
    };
    monitor_record machine;
    machine.name = "system";
    node->monitors["system"] = machine;
  }

  ~HeadyLiveTest() override { server.reset(); }

  std::string add_key(const std::string& secret, access_role role, std::vector<std::string> types = {}) {
    access_key key;
    key.name = secret;
    key.role = role;
    key.limits.task_types = std::move(types);
    key.hash = http::hash_of_secret(secret);
    std::lock_guard lock{mutex};
    keys[key.hash] = key;
    return "x-api-key: " + secret + "\r\n";
  }

  std::string add_alert() {
    std::lock_guard lock{node->mutex};
    alert_record x;
    x.id = node->ids.next(now(), 0);
    x.resource_type = "system";
    x.resource_id = "test";
    x.metric = "cpu_percent";
    x.severity = health_status::critical;
    x.started_at = x.changed_at = now();
    node->alerts[x.id] = x;
    return to_string(x.id);
  }

  void publish(event x) {
    std::lock_guard lock{node->mutex};
    x.cursor = {0, node->events.size() + 1, 0};
    x.time = now();
    node->events.push_back(std::move(x));
  }

  void publish(const std::string& task, event_kind kind, task_status status, uint32_t attempt = 0) {
    event x;
    x.kind = kind;
    x.status = status;
    x.attempt = attempt;
    {
      std::lock_guard lock{node->mutex};
      x.spec = std::make_shared<task_spec>(node->tasks.at(*parse_task_id(task)).spec);
    }
    publish(std::move(x));
  }

  void publish_alert(const std::string& id, event_kind kind, const std::string& text) {
    event x;
    x.kind = kind;
    x.message = id + " critical " + text;
    publish(std::move(x));
  }

  std::mutex mutex;
  std::map<std::string, access_key> keys;
};

} // namespace

TEST_F(HeadyLiveTest, ANewClientIsToldHowThingsAre) {
  start();
  auto older = create(R"({"name":"first"})");
  auto newer = create(R"({"name":"second","payload":{"framework":"React"}})");
  auto alert = add_alert();
  live_client client{server->port()};
  auto tasks = client.next("initial:tasks").as_array();
  ASSERT_EQ(tasks.size(), 2u);
  EXPECT_EQ(tasks[0].at("id").as_string(), older);
  EXPECT_EQ(tasks[1].at("id").as_string(), newer);
  EXPECT_EQ(tasks[1].at("task").at("context").at("framework").as_string(), "React");
  auto stats = client.next("initial:stats");
  EXPECT_EQ(stats.at("byStatus").at("running").to_number<int>(), 2);
  EXPECT_EQ(stats.at("byPriority").as_object().size(), 4u);
  EXPECT_EQ(stats.at("byType").at("user_task").to_number<int>(), 5);
  EXPECT_EQ(stats.at("total").to_number<int>(), 5);
  EXPECT_EQ(stats.at("avgExecutionTime").to_number<double>(), 1'500);
  EXPECT_EQ(stats.at("successRate").to_number<double>(), 0);
  EXPECT_TRUE(client.next("initial:services").as_array().empty());
  auto alerts = client.next("initial:alerts").as_array();
  ASSERT_EQ(alerts.size(), 1u);
  EXPECT_EQ(alerts[0].at("id").as_string(), alert);
  EXPECT_EQ(alerts[0].at("message").as_string(), "High CPU usage detected");
  EXPECT_FALSE(alerts[0].at("resolved").as_bool());
}

TEST_F(HeadyLiveTest, TasksAndAlertsAreToldOfAsTheyHappen) {
  start();
  live_client client{server->port()};
  client.next("initial:alerts");
  auto id = create();
  publish(id, event_kind::task_created, task_status::queued);
  EXPECT_EQ(client.next("task:created").at("id").as_string(), id);
  publish(id, event_kind::task_started, task_status::running, 1);
  EXPECT_EQ(client.next("task:status").at("status").as_string(), "queued");
  EXPECT_EQ(client.next("task:status").at("status").as_string(), "running");
  auto alert = add_alert();
  publish_alert(alert, event_kind::alert_raised, "cpu_percent is 96 %");
  auto created = client.next("alert:created");
  EXPECT_EQ(created.at("id").as_string(), alert);
  EXPECT_EQ(created.at("severity").as_string(), "critical");
  publish_alert(alert, event_kind::alert_changed, "told: somebody");
  publish_alert(alert, event_kind::alert_changed, "escalated: cpu_percent is 99 %");
  EXPECT_EQ(client.next("alert:created").at("id").as_string(), alert);
  publish_alert(alert, event_kind::alert_resolved, "over");
  auto over = client.next("alert:resolved");
  EXPECT_EQ(over.at("id").as_string(), alert);
  EXPECT_TRUE(over.at("resolved").as_bool());
}

TEST_F(HeadyLiveTest, WhoSubscribesHearsOnlyThat) {
  start();
  live_client client{server->port()};
  client.next("initial:alerts");
  client.subscribe("alerts");
  auto id = create();
  publish(id, event_kind::task_created, task_status::queued);
  auto alert = add_alert();
  publish_alert(alert, event_kind::alert_raised, "x");
  EXPECT_EQ(client.next().first, "alert:created");
  client.subscribe("tasks");
  publish(id, event_kind::task_started, task_status::running, 1);
  EXPECT_EQ(client.next().first, "task:status");
}

TEST_F(HeadyLiveTest, WhoAsksForWhatIsNotKnownIsTold) {
  start();
  live_client client{server->port()};
  EXPECT_THAT(client.ask("subscribe:task"), HasSubstr("no event \\\"subscribe:task\\\" is known"));
  EXPECT_EQ(client.ask("subscribe:tasks"), "[]");
}

TEST_F(HeadyLiveTest, AChoiceOutlivesTheConnection) {
  start();
  live_client client{server->port()};
  client.next("initial:alerts");
  client.subscribe("alerts");
  client.come_back();
  auto id = create();
  publish(id, event_kind::task_created, task_status::queued);
  publish_alert(add_alert(), event_kind::alert_raised, "x");
  EXPECT_EQ(client.next().first, "alert:created");
}

TEST_F(HeadyLiveTest, TheMachineIsToldOf) {
  start();
  live_client client{server->port()};
  auto metrics = client.next("system:metrics");
  EXPECT_EQ(metrics.at("cpu").at("usage").to_number<double>(), 12.5);
  EXPECT_EQ(metrics.at("memory").at("usagePercent").to_number<double>(), 75);
  EXPECT_EQ(client.next("metrics:collected").at("cpu").at("cores").to_number<int>(), 2);
  auto pause = [this](bool x) {
    std::lock_guard lock{node->mutex};
    node->monitors["system"].definition.paused = x;
  };
  pause(true);
  EXPECT_EQ(client.next("monitoring:stopped"), boost::json::object{});
  pause(false);
  EXPECT_EQ(client.next("monitoring:started").at("intervalMs").to_number<int>(), 50);
  auto came = live_client{server->port()}.next("client:connected");
  EXPECT_GE(came.at("count").to_number<int>(), 1); // the first may not have been told of yet
  EXPECT_EQ(came.at("connectedClients").to_number<int>(), 2);
  EXPECT_FALSE(came.at("clientId").as_string().empty());
}

TEST_F(HeadyLiveTest, ClientsCancelTasksAndResolveAlerts) {
  start();
  auto id = create();
  auto alert = add_alert();
  live_client client{server->port()};
  client.emit("task:cancel", '"' + id + '"');
  EXPECT_EQ(client.next("task:cancel:response"), (boost::json::object{{"taskId", id}, {"success", true}}));
  client.emit("task:cancel", '"' + id + '"');
  auto again = client.next("task:cancel:response");
  EXPECT_FALSE(again.at("success").as_bool());
  EXPECT_THAT(std::string{again.at("error").as_string()}, HasSubstr("already completed"));
  client.emit("task:cancel", "{}");
  EXPECT_THAT(std::string{client.next("task:cancel:response").at("error").as_string()}, HasSubstr("the id as text"));
  client.emit("alert:resolve", '"' + alert + '"');
  EXPECT_EQ(client.next("alert:resolve:response"), (boost::json::object{{"alertId", alert}, {"success", true}}));
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->cancels.size(), 2u);
  EXPECT_EQ(node->alert_changes.at(0).action, alert_action::resolve);
}

TEST_F(HeadyLiveTest, AKeyDecidesWhatItsOwnerMayDo) {
  start();
  auto id = create();
  live_client viewer{server->port(), add_key("viewer", access_role::viewer)};
  viewer.emit("task:cancel", '"' + id + '"');
  EXPECT_THAT(std::string{viewer.next("task:cancel:response").at("error").as_string()}, HasSubstr("operator"));
  live_client limited{server->port(), add_key("limited", access_role::operator_, {"backup"})};
  limited.emit("task:cancel", '"' + id + '"');
  EXPECT_THAT(std::string{limited.next("task:cancel:response").at("error").as_string()}, HasSubstr("backup"));
  limited.emit("alert:resolve", '"' + add_alert() + '"');
  EXPECT_FALSE(limited.next("alert:resolve:response").at("success").as_bool());
  live_client worker{server->port(), add_key("worker", access_role::worker)};
  EXPECT_THAT(worker.next_packet(), HasSubstr("may not read")); // the refusal of the namespace
  std::lock_guard lock{node->mutex};
  EXPECT_TRUE(node->cancels.empty());
  EXPECT_TRUE(node->alert_changes.empty());
}

TEST_F(HeadyLiveTest, WhoseKeyIsRevokedHearsNothingMore) {
  start();
  live_client client{server->port(), add_key("viewer", access_role::viewer)};
  client.next("initial:alerts");
  {
    std::lock_guard lock{mutex};
    keys.clear();
  }
  std::string packet;
  do
    packet = client.next_packet();
  while (!packet.empty() && packet.front() == '2');
  EXPECT_TRUE(packet.empty() || packet.front() == '1') << packet;
}

TEST_F(HeadyLiveTest, AnEventAfterTheRevocationIsNotDelivered) {
  start();
  live_client client{server->port(), add_key("viewer", access_role::viewer)};
  client.next("initial:alerts");
  {
    std::lock_guard lock{mutex};
    keys.clear();
  }
  publish(create(R"({"name":"afterwards"})"), event_kind::task_created, task_status::queued);
  release(gateway);
  for (auto packet = client.next_packet(); !packet.empty() && packet.front() == '2'; packet = client.next_packet())
    EXPECT_THAT(packet, testing::Not(HasSubstr("afterwards")));
}

TEST_F(HeadyLiveTest, AClientIsPausedWhileItsKeyCannotBeConfirmed) {
  auto current = std::make_shared<std::atomic<bool>>(true);
  options.knows_access = [current] { return current->load(); };
  options.find_key = [current, find = options.find_key](std::string_view hash) {
    return *current ? find(hash) : std::nullopt;
  };
  start();
  live_client client{server->port(), add_key("operator", access_role::operator_)};
  live_client local{server->port()};
  client.next("initial:alerts");
  local.next("initial:alerts");
  *current = false;
  auto id = create();
  publish(id, event_kind::task_created, task_status::queued);
  release(gateway);
  local.next("task:created");
  client.emit("task:cancel", '"' + id + '"');
  auto event = client.next();
  for (; !event.first.empty() && event.first != "task:cancel:response"; event = client.next())
    EXPECT_NE(event.first, "task:created");
  EXPECT_THAT(boost::json::serialize(event.second), HasSubstr("cannot confirm"));
  *current = true;
  EXPECT_EQ(client.next("initial:tasks").as_array().size(), 1u);
}

TEST_F(HeadyLiveTest, ActionsCountAgainstTheRateOfTheKey) {
  add_key("slow", access_role::operator_);
  keys.begin()->second.requests_per_minute = 1;
  start();
  live_client client{server->port(), {}, R"({"token":"slow"})"};
  client.emit("task:cancel", '"' + create() + '"');
  EXPECT_TRUE(client.next("task:cancel:response").at("success").as_bool());
  client.emit("task:cancel", '"' + create() + '"');
  EXPECT_THAT(std::string{client.next("task:cancel:response").at("error").as_string()}, HasSubstr("too many"));
}

TEST_F(HeadyLiveTest, WhoMissedSomethingGetsTheNewestTasksAgain) {
  start();
  live_client client{server->port()};
  EXPECT_TRUE(client.next("initial:tasks").as_array().empty());
  client.next("initial:alerts");
  auto id = create();
  event gap;
  gap.kind = event_kind::gap;
  publish(std::move(gap));
  auto tasks = client.next("initial:tasks").as_array();
  ASSERT_EQ(tasks.size(), 1u);
  EXPECT_EQ(tasks[0].at("id").as_string(), id);
}
