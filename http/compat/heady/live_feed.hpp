#pragma once

#include "http/compat/heady/live_line.hpp"
#include "http/compat/heady/live_tasks.hpp"
#include "messages/alert.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::http::heady {

/// What a client can subscribe to.
enum class live_topic : uint8_t { tasks, monitoring, alerts };
inline constexpr std::array<std::string_view, 3> live_topic_names{"tasks", "monitoring", "alerts"};
inline std::string_view name_of(live_topic x) { return live_topic_names[static_cast<size_t>(x)]; }

/// Follows the events of the node, and knows what new clients have to be told first. One long poll after the other, so
/// it never gets more than it can pass on. All on the thread of connections.
class live_feed : public std::enable_shared_from_this<live_feed> {
public:
  using clock = std::chrono::steady_clock;

  /// Events that are passed on in a second. When there are more for long, the node keeps no longer what is still to be
  /// told: then all clients get the newest tasks again.
  static constexpr size_t events_per_second = 2'000;
  static constexpr uint32_t max_alerts = 100;

  struct listener {
    std::function<void(live_topic, const live_message&)> tell;
    std::function<void()> begun; ///< all was looked up: before it, or since something was missed, nothing was known
  };

  /// An answer that takes longer than `patience` does not come. Logs are shown with `max_log` entries.
  live_feed(std::shared_ptr<live_line> line, listener to, milliseconds patience, uint32_t max_log);

  /// Does nothing when it follows already.
  void follow();

  /// Forgets all.
  void rest();

  bool knows() const { return known_; }

  /// JSON arrays, oldest first: the newest tasks, and alerts that are open.
  std::string tasks() const { return tasks_.newest(); }
  std::string alerts() const;

  /// To be called every second.
  void tick();

private:
  struct findings {
    live_tasks::answers tasks;
    std::map<task_id, alert_record> alerts;
  };
  using finder = std::function<void(const findings&)>;

  template <class Reply, class Request>
  void ask(Request request, milliseconds wait, std::function<void(const Reply&)> then);
  void try_again();
  void look_up(const live_tasks::questions& tasks, consistency level, const std::vector<task_id>& alerts, finder then);

  void begin();
  void find_newest();
  void start_from(const std::vector<task_record>& newest, const alert_page& alerts, const findings& found);

  void poll();
  void take(const event_batch& batch);
  void tell(const event_batch& batch, const findings& found);
  void tell_of_alert(const event& x, const alert_record& alert);

  const std::shared_ptr<live_line> line_;
  const listener to_;
  const milliseconds patience_;
  const uint32_t max_log_;

  bool follows_ = false;
  bool known_ = false;
  uint64_t step_ = 0;     // answers to earlier ones come too late
  clock::time_point due_; // of the answers to this one
  event_position position_;
  live_tasks tasks_;
  std::map<task_id, alert_record> alerts_; // that are open
  clock::time_point second_;               // of which these were told
  size_t told_ = 0;
};

} // namespace overwatch::http::heady
