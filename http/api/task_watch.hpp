#pragma once

#include "http/transport/bridge.hpp"
#include "http/transport/connection_thread.hpp"

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace overwatch::http {

/// Reports to waiting requests which of their tasks may have ended. It reads the node's event stream once for all of
/// them, and only while there are any, so a waiting request holds nothing outside this process and thread.
///
/// Use it only on the connection thread.
class task_watch : public std::enable_shared_from_this<task_watch> {
public:
  /// Tasks that all requests together may wait for. Each takes about 100 bytes.
  static constexpr size_t max_tasks = 1'000'000;

  class listener {
  public:
    virtual ~listener() = default;

    /// Read the statuses of these tasks. Any change after this call is reported by another one.
    virtual void check(const std::vector<task_id>& ids) = 0;

    /// The event stream has failed, so nothing further will be reported.
    virtual void fail(const caf::error& why) = 0;
  };

  task_watch(gateway_line gateway, std::shared_ptr<connection_thread> thread)
    : gateway_{std::move(gateway)}, thread_{std::move(thread)} {}

  /// Calls `check` with all of `ids`, possibly before it returns, and then for each change until `remove` is called.
  /// False if that would exceed `max_tasks`.
  bool add(const std::shared_ptr<listener>& who, std::vector<task_id> ids);
  void remove(const listener* who);

private:
  struct subscription {
    std::weak_ptr<listener> who;
    std::vector<task_id> ids;
  };
  using changed_tasks = std::map<const listener*, std::vector<task_id>>;

  void poll();
  void receive(caf::expected<event_batch> batch);
  changed_tasks all_tasks() const;
  changed_tasks changes_in(const event_batch& batch) const;
  std::shared_ptr<listener> find(const listener* who) const;

  gateway_line gateway_;
  std::shared_ptr<connection_thread> thread_;
  std::map<const listener*, subscription> subscriptions_;
  std::set<std::pair<task_id, const listener*>> by_task_;
  std::optional<event_position> position_; // none: the stream is not being followed yet
  bool polling_ = false;
};

} // namespace overwatch::http
