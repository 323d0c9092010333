#include "messages/client/client.hpp"

#include "messages/client/remote_service.hpp"
#include "messages/client/submit_in_pieces.hpp"
#include "messages/message_ids.hpp"
#include "messages/network.hpp"
#include "messages/replacement.hpp"
#include "messages/task_spread.hpp"
#include "messages/tls_transport.hpp"
#include "messages/worker_identity.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <atomic>
#include <iostream>
#include <random>
#include <set>
#include <thread>
#include <unistd.h>

namespace overwatch {

namespace {

constexpr milliseconds event_wait{30'000};
constexpr milliseconds look_for_end{100}; // of a subscription, while a reader waits
constexpr uint32_t task_page_size = 1'000;
constexpr uint32_t event_page = 1'024;
constexpr milliseconds one_wait{30'000};
constexpr auto last_words = std::chrono::seconds{10}; // for outcomes of handlers that were told to stop

struct client_config : caf::actor_system_config {
  explicit client_config(const client_options& options) {
    add_messages(*this);
    set("scheduler.policy", caf::atom("sharing"));
    set("scheduler.max-threads", size_t{1});
    load_network(*this);
    if (options.certificate.empty())
      return;
    openssl_certificate = options.certificate;
    openssl_key = options.key;
    openssl_cafile = options.ca;
    load_tls_network(*this);
  }
};

std::string host_and_process(const std::string& version = {}) {
  char host[256] = {};
  auto known = ::gethostname(host, sizeof(host) - 1) == 0;
  return program_address(known ? host : "localhost", ::getpid(), version);
}

client_options checked(client_options options) {
  auto tls = !options.certificate.empty();
  if (options.addresses.empty())
    throw client_error{{ec::invalid, "/addresses", "is empty: specify a node's CAF address as host:port"}};
  for (const auto& address : options.addresses)
    if (address.find(':') == std::string::npos)
      throw client_error{{ec::invalid, "/addresses", "\"" + address + "\" is not host:port"}};
  if (tls != !options.key.empty() || tls != !options.ca.empty())
    throw client_error{
      {ec::invalid, "/certificate", "mutual TLS needs certificate, key and ca: set all three or none"}};
  for (const auto& [field, path] :
       {std::pair{"/certificate", options.certificate}, {"/key", options.key}, {"/ca", options.ca}})
    if (tls && ::access(path.c_str(), R_OK) != 0)
      throw client_error{{ec::invalid, field, "cannot read \"" + path + "\": specify a readable file in PEM form"}};
  constexpr auto version_variable = "OVERWATCH_WORKER_VERSION";
  const auto* inherited = options.version.empty() ? std::getenv(version_variable) : nullptr;
  if (inherited != nullptr)
    options.version = inherited;
  if (!options.version.empty() && !is_worker_version(options.version))
    throw client_error{{ec::invalid, inherited != nullptr ? version_variable : "/version",
                        '"' + options.version + "\" is not a valid version: use " + std::string{worker_version_rule}}};
  options.timeout = bounded_wait(options.timeout);
  if (options.name.empty())
    options.name = host_and_process();
  return options;
}

} // namespace

subscription::subscription(subscription&& other) noexcept : end_{std::exchange(other.end_, nullptr)} {}

subscription& subscription::operator=(subscription&& other) noexcept {
  if (this != &other) {
    end();
    end_ = std::exchange(other.end_, nullptr);
  }
  return *this;
}

void subscription::end() {
  if (auto f = std::exchange(end_, nullptr))
    f();
}

/// The actor with what it needs to live, and the services on it.
class client_connection {
public:
  explicit client_connection(const client_options& options)
    : config_{options}, system_{config_}, actor_{system_.spawn(connection, options, partitions_)},
      ids_{std::random_device{}()} {}

  ~client_connection() {
    services_.clear(); // their threads end; the actor still knows them
    caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown);
    actor_ = nullptr;
  }

  void post(connection_call call) { caf::anon_send(actor_, std::move(call)); }

  /// The same for those who may outlive this object.
  remote_service::poster poster() const {
    return [actor = actor_](connection_call call) { caf::anon_send(actor, std::move(call)); };
  }

  /// Gives the tasks that have no id one, in the partitions that they belong to. Returns these ids.
  std::set<task_id> give_ids(std::vector<submission>& tasks) {
    std::set<task_id> chosen;
    std::lock_guard lock{mutex_};
    auto count = partitions_->load();
    spread_ = static_cast<partition_id>((spread_ + 1U) % count);
    for (auto& task : tasks) {
      if (!task.spec || !task.spec->id.is_nil())
        continue;
      auto spec = std::make_shared<task_spec>(*task.spec);
      spec->id = ids_.next(now(), choose_partition(*spec, spread_, count));
      chosen.insert(spec->id);
      task.spec = std::move(spec);
    }
    return chosen;
  }

  void add(std::shared_ptr<remote_service> service) {
    std::lock_guard lock{mutex_};
    services_.push_back(std::move(service));
  }

  std::vector<std::shared_ptr<remote_service>> services() {
    std::lock_guard lock{mutex_};
    return services_;
  }

  /// Asks until all services have left and nothing of them runs.
  bool wait_until_done(std::chrono::steady_clock::time_point until) {
    for (;;) {
      std::promise<bool> answer;
      auto done = answer.get_future();
      post([all = services(), &answer](connection_state&) {
        answer.set_value(std::all_of(all.begin(), all.end(), [](const auto& x) { return x->done(); }));
      });
      if (done.get())
        return true;
      if (std::chrono::steady_clock::now() >= until)
        return false;
      std::unique_lock lock{mutex_};
      nobody_.wait_for(lock, std::chrono::milliseconds{20});
    }
  }

private:
  client_config config_;
  caf::actor_system system_;
  std::shared_ptr<std::atomic<uint32_t>> partitions_ = std::make_shared<std::atomic<uint32_t>>(1);
  caf::actor actor_;
  std::mutex mutex_;
  std::condition_variable nobody_;
  task_id_generator ids_;
  partition_id spread_ = 0;
  std::vector<std::shared_ptr<remote_service>> services_;
};

client::client(client_options options)
  : options_{checked(std::move(options))}, connection_{std::make_unique<client_connection>(options_)} {}

client::~client() {
  if (connection_->services().empty())
    return;
  leave(milliseconds{0});
  connection_->wait_until_done(std::chrono::steady_clock::now() + last_words);
}

template <class Reply, class Request>
std::future<Reply> client::ask(Request request, bool repeatable, milliseconds timeout) {
  auto promise = std::make_shared<std::promise<Reply>>();
  auto future = promise->get_future();
  connection_->post([=, request = std::move(request)](connection_state& connection) mutable {
    connection.begin<Reply>(std::move(request), repeatable, timeout, [promise](caf::expected<Reply> reply) {
      if (reply)
        promise->set_value(std::move(*reply));
      else
        promise->set_exception(std::make_exception_ptr(client_error{describe(reply.error())}));
    });
  });
  return future;
}

caf::message client::to_message(list_request x) {
  return needs_search(x) ? caf::make_message(search_tasks_request{std::move(x)}) : caf::make_message(std::move(x));
}

caf::message client::to_message(failures_request x) {
  return needs_search(x.filter) ? caf::make_message(search_failures_request{std::move(x)})
                                : caf::make_message(std::move(x));
}

caf::message client::exchange(caf::message content, failure refusal, bool repeatable, milliseconds patience) {
  if (refusal)
    throw client_error{std::move(refusal)};
  auto promise = std::make_shared<std::promise<caf::expected<caf::message>>>();
  auto future = promise->get_future();
  connection_->post([=, timeout = options_.timeout + patience](connection_state& connection) {
    connection.begin_message(content, {}, repeatable, timeout,
                             [promise](caf::expected<caf::message> reply) { promise->set_value(std::move(reply)); });
  });
  auto reply = future.get();
  if (!reply)
    throw client_error{describe(reply.error())};
  return std::move(*reply);
}

void client::for_each_task(task_filter filter, const std::function<void(const task_record&)>& visit) {
  list_request list{std::move(filter), task_page_size, std::nullopt};
  do {
    const auto page = request(list);
    for (const auto& task : page.tasks)
      visit(task);
    list.before = page.next;
  } while (list.before);
}

std::map<std::string, vehicle_place> client::vehicles() {
  const auto nodes = request(resources_request{});
  const auto edges = request(edges_request{});
  return find_vehicle_places(nodes, edges.nodes, request(monitors_request{}).monitors);
}

// -- tasks -----------------------------------------------------------------------

submit_receipt client::submit(task_spec spec, std::string payload) {
  auto reply = submit_all({{std::make_shared<const task_spec>(std::move(spec)),
                            std::make_shared<const std::string>(std::move(payload))}})
                 .get();
  auto& receipt = reply.receipts.at(0);
  if (receipt.error)
    throw client_error{receipt.error};
  return receipt;
}

std::future<submit_reply> client::submit_all(std::vector<submission> tasks) {
  auto chosen = connection_->give_ids(tasks);
  auto pieces = std::make_shared<submit_in_pieces>(std::move(tasks), std::move(chosen), options_.timeout);
  auto reply = pieces->reply();
  connection_->post([pieces](connection_state& connection) { pieces->go_on(connection); });
  return reply;
}

task_record client::get(const task_id& id) { return request(get_request{id}); }

task_record client::wait(const task_id& id, milliseconds limit) {
  auto until = std::chrono::steady_clock::now() + bounded_wait(limit);
  for (;;) {
    auto left = std::chrono::duration_cast<milliseconds>(until - std::chrono::steady_clock::now());
    auto part = std::clamp(left, milliseconds{0}, one_wait);
    auto task = request(wait_request{id, part});
    if (is_terminal(task.state.status) || left <= part)
      return task;
  }
}

task_record client::wait_following(const task_id& id, milliseconds limit) {
  const auto until = std::chrono::steady_clock::now() + bounded_wait(limit);
  std::set<task_id> seen; // reused ids could form a cycle
  for (auto next = id;;) {
    auto task = wait(next, std::chrono::duration_cast<milliseconds>(until - std::chrono::steady_clock::now()));
    const auto replacement = task.spec.further.get(replaced_by);
    if (task.state.status != task_status::cancelled || !replacement || !seen.insert(next).second)
      return task;
    next = *replacement;
  }
}

task_record client::cancel(const task_id& id, std::string reason) {
  return request(cancel_request{id, std::move(reason)});
}

submit_receipt client::retry(const task_id& id) { return request(retry_request{id}); }

// -- durable steps ---------------------------------------------------------------

signal_receipt client::signal(const task_id& id, std::string name, std::string data) {
  return signal(id, std::move(name), std::move(data), {});
}

signal_receipt client::signal(const task_id& id, std::string name, std::string data, std::string message_id) {
  signal_request x{id, std::move(name), std::move(data), {}, std::move(message_id)};
  if (x.message_id.empty())
    x.message_id = step_sends::new_message_id(x);
  return request(std::move(x));
}

step_page client::steps(const task_id& id, uint32_t after) { return request(steps_request{id, after}); }

submit_receipt client::submit_or_signal(task_spec spec, std::string payload, const submitted_signal& signal) {
  auto sent = signal;
  if (sent.message_id.empty() && spec.id.is_nil())
    sent.message_id = step_sends::new_message_id({{}, spec.unique_key + '/' + sent.name, sent.data});
  spec.further.set(submit_signal, sent);
  return submit(std::move(spec), std::move(payload));
}

values_reply client::published(const task_id& id, std::string name, milliseconds limit) {
  return request(values_request{id, std::move(name), 0, limit});
}

// -- keys ------------------------------------------------------------------------

key_record client::get_key(const std::string& key) { return request(get_key_request{key}); }

key_record client::put_key(const std::string& key, std::string value, std::optional<uint64_t> expected) {
  return request(put_key_request{key, std::move(value), expected});
}

key_record client::remove_key(const std::string& key, std::optional<uint64_t> expected) {
  return request(remove_key_request{key, expected});
}

// -- events ----------------------------------------------------------------------

subscription client::watch(event_request filter, std::function<void(const event&)> heard) {
  filter.limit = event_page;
  if (!filter.after) { // what happens after this call is heard, also when the first real question comes late
    filter.wait = milliseconds{0};
    filter.after = request(filter).next;
  }
  filter.wait = event_wait;
  auto ended = std::make_shared<std::atomic<bool>>(false);
  auto reader = std::make_shared<std::thread>([this, ended, filter, heard = std::move(heard)]() mutable {
    while (!*ended) {
      auto batch = ask<event_batch>(filter, true, filter.wait + options_.timeout);
      while (batch.wait_for(look_for_end) != std::future_status::ready)
        if (*ended)
          return;
      event_batch page;
      try {
        page = batch.get();
      } catch (const client_error&) {
        continue; // no node has responded for long, so it asks again from the same position
      }
      for (const auto& x : page.events)
        try {
          if (!*ended)
            heard(x);
        } catch (const client_error& error) {
          std::cerr << "overwatch: a watch callback failed for an event of kind " << name_of(x.kind) << ": "
                    << error.what() << '\n';
        }
      filter.after = page.next;
    }
  });
  return subscription{[ended, reader] {
    *ended = true;
    reader->join();
  }};
}

// -- executing -------------------------------------------------------------------

void client::serve(std::string task_type, uint32_t slots, remote_handler handler, std::vector<std::string> subsystems,
                   pinning pin) {
  if (slots < 1 || slots > worker_limits::slots)
    throw client_error{
      {ec::invalid, "/slots",
       std::to_string(slots) + " slots; 1 to " + std::to_string(worker_limits::slots) + " are allowed"}};
  remote_service_options x{options_.name,          host_and_process(options_.version),
                           {std::move(task_type)}, slots,
                           std::move(handler),     std::move(subsystems),
                           options_.lease,         options_.capacity,
                           pin == pinning::on};
  auto service = std::make_shared<remote_service>(std::move(x), connection_->poster());
  auto registered = std::make_shared<std::promise<failure>>();
  auto answer = registered->get_future();
  connection_->post([service, registered](connection_state& connection) {
    service->start(connection, [registered](const failure& fault) { registered->set_value(fault); });
  });
  if (auto fault = answer.get()) {
    connection_->post([service](connection_state&) { service->leave(); });
    throw client_error{fault};
  }
  connection_->add(std::move(service));
}

bool client::leave(milliseconds limit) {
  auto all = connection_->services();
  connection_->post([all](connection_state&) {
    for (const auto& service : all)
      service->leave();
  });
  if (connection_->wait_until_done(std::chrono::steady_clock::now() + bounded_wait(limit)))
    return true;
  connection_->post([all](connection_state&) {
    for (const auto& service : all)
      service->stop(stop_reason::shutdown);
  });
  return false;
}

} // namespace overwatch
