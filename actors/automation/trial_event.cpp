#include "actors/automation/trial_event.hpp"

#include "config/text/strings.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace overwatch {

namespace {

constexpr uint32_t history_page_events = 4'096;

/// The end of the task, if it has ended, and then its creation.
std::vector<event> events_in_record(const task_record& task, partition_id partition) {
  event created;
  created.cursor.partition = partition;
  created.kind = event_kind::task_created;
  created.spec = std::make_shared<const task_spec>(task.spec);
  if (!is_terminal(task.state.status))
    return {created};
  auto ended = created;
  ended.status = task.state.status;
  ended.error = task.state.error;
  ended.kind = ended.status == task_status::completed ? event_kind::task_completed
               : ended.status == task_status::failed  ? event_kind::task_failed
                                                      : event_kind::task_cancelled;
  if (ended.kind == event_kind::task_cancelled)
    ended.message = task.state.cancel_reason;
  return {ended, created};
}

/// One search. The callbacks of its sources keep it alive, and it calls `done_` exactly once.
class trial_event_search : public std::enable_shared_from_this<trial_event_search> {
public:
  trial_event_search(trial_event_sources from, trial_event_query query, trial_event_taker done)
    : from_{std::move(from)}, query_{std::move(query)}, done_{std::move(done)} {}

  /// Without a position, the reply only names the partitions.
  void read_history(const std::optional<event_position>& after) {
    from_.read_history({after, history_page_events, {}, query_.kinds, query_.task},
                       [self = shared_from_this(), is_first = !after](const caf::expected<event_batch>& page) {
                         if (!page)
                           self->done_(page.error());
                         else if (is_first)
                           self->rewind(page->next);
                         else
                           self->take(*page);
                       });
  }

private:
  bool triggers_rule(const event& x) const {
    return std::ranges::contains(query_.kinds, x.kind) &&
           (!x.spec || x.spec->origin.kind != origin_kind::rule || x.spec->origin.id != query_.rule);
  }

  void rewind(event_position position) {
    for (auto& cursor : position.cursors) {
      partitions_.push_back(cursor.partition);
      cursor = {cursor.partition, 0, 0};
    }
    read_history(position);
  }

  void take(const event_batch& page) {
    for (const auto& x : page.events)
      if (triggers_rule(x))
        newest_ = x;
    if (page.events.size() == history_page_events)
      read_history(page.next);
    else if (newest_ || !query_.task)
      done_(std::move(newest_));
    else
      read_task(0);
  }

  // An id that a client has chosen does not tell its partition.
  void read_task(size_t position) {
    if (position == partitions_.size()) {
      done_(make_error(ec::not_found, "there is no task " + to_string(*query_.task)));
      return;
    }
    from_.read_task(partitions_[position], *query_.task,
                    [self = shared_from_this(), position](const caf::expected<task_record>& task) {
                      if (task)
                        self->take(events_in_record(*task, self->partitions_[position]));
                      else if (describe(task.error()).code == ec::not_found)
                        self->read_task(position + 1);
                      else
                        self->done_(task.error());
                    });
  }

  void take(const std::vector<event>& newest_first) {
    const auto found = std::ranges::find_if(newest_first, [this](const event& x) { return triggers_rule(x); });
    done_(found == newest_first.end() ? std::nullopt : std::optional{*found});
  }

  trial_event_sources from_;
  trial_event_query query_;
  trial_event_taker done_;
  std::vector<partition_id> partitions_;
  std::optional<event> newest_;
};

} // namespace

void find_trial_event(trial_event_sources from, trial_event_query query, trial_event_taker done) {
  std::make_shared<trial_event_search>(std::move(from), std::move(query), std::move(done))->read_history(std::nullopt);
}

std::string describe_trial_event(const trial_event_query& query, const std::optional<event>& found) {
  if (found)
    return "tested with the event " + std::string{name_of(found->kind)} +
           (found->spec ? " of task " + to_string(found->spec->id) + " (" + found->spec->name + ")"
                        : (found->message.empty() ? "" : " (" + found->message + ")"));
  const auto kinds = strings::join(query.kinds, " or ", [](event_kind x) { return name_of(x); });
  if (query.task)
    return "task " + to_string(*query.task) + " has no event " + kinds + " to test the rule with";
  return "the node's history has no event " + kinds + " to test the rule with; cause one, or name a task that had one";
}

} // namespace overwatch
