#pragma once

#include "actors/seams/replicated_log.hpp"
#include "runtime/replication/configuration_history.hpp"
#include "runtime/replication/entry_terms.hpp"
#include "runtime/replication/raft_message.hpp"
#include "runtime/replication/recent_entries.hpp"

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

namespace overwatch {

struct raft_log_options {
  member_id id = 1; ///< this node
  /// Of a log that begins on empty nodes: the same on all of them, voters only. Empty: this node waits to be added.
  /// Without meaning where something is stored.
  std::vector<log_member> initial_members;
  log_time election_timeout{1000}; ///< a follower that hears nothing waits this long, up to twice as long
  log_time heartbeat{100};
  log_time quiet_after{2000};                  ///< a group in which nothing happens falls asleep
  unsigned seed = 1;                           ///< of the election timeouts; different on every node
  unsigned max_inflight = 256;                 ///< entries on their way to one member
  size_t max_uncommitted = 65'536;             ///< own entries; then proposals are refused
  size_t max_uncommitted_bytes = 256ULL << 20; ///< likewise
  size_t recent_bytes = 8ULL << 20;            ///< of entries kept in memory for members
  size_t max_append_bytes = 1ULL << 20;        ///< of entries in one message; one entry is sent however large
  size_t max_inflight_bytes = 6ULL << 20; ///< on their way to one member; below the link's window, which drops the rest
  size_t max_unacknowledged_bytes = 24ULL << 20; ///< sent to one member, whose memory holds them until they are durable
  /// Entries from the store: `first` to `last` or the beginning of that, as many as fit `max_bytes`, but one at least.
  /// Asked only for entries that are durable here. What it does not find is sent later.
  std::function<std::vector<log_append>(uint64_t first, uint64_t last, size_t max_bytes)> read_entries;
  std::function<bool()> avoids_leadership; ///< see `log_setup`; may be empty
};

/// The log of a partition whose replicas agree by Raft. The algorithm is C-Raft's, stepped through `raft_core.h`; what
/// is around it is ours: entries, messages, snapshots' positions, the lease, and what that library gets wrong
/// (README.md of this folder).
class raft_log : public replicated_log {
public:
  explicit raft_log(raft_log_options options);
  ~raft_log() override;

  log_update start(log_time now, const log_start& stored) override;
  log_update tick(log_time now) override;
  log_update receive(log_time now, std::string_view message) override;
  std::optional<uint64_t> propose(std::string bytes, log_update& out) override;
  log_update persisted(uint64_t index) override;

  log_update snapshot_taken(uint64_t index, uint64_t first_kept) override;
  std::optional<std::string> snapshot_offer(member_id to, uint64_t index) const override;
  log_update receive_snapshot(log_time now, std::string_view offer) override;
  log_update snapshot_installed() override;

  log_update reach(log_time now, member_id id, bool in_reach) override;
  log_update wake(log_time now) override;
  bool sleeps() const override { return asleep_since_.has_value(); }

  log_answer add_member(const log_member& x, log_update& out) override;
  log_answer promote_member(member_id id, log_update& out) override;
  log_answer remove_member(member_id id, log_update& out) override;
  log_answer transfer(member_id to, log_update& out) override;

  log_time next_timeout() const override;
  uint64_t term() const override;
  bool leads() const override;
  member_id leader() const override;
  uint64_t commit_index() const override { return reported_; }
  uint64_t last_index() const override { return terms_.last(); }
  const log_configuration& configuration() const override { return history_.newest(); }
  std::vector<log_member_status> members() const override;
  bool has_lease(log_time now) const override;

private:
  struct role {
    bool leads = false;
    uint64_t term = 0;
    member_id leader = 0;
  };
  struct unreported { // an append that the driver makes durable
    uint64_t last = 0;
    uint64_t term = 0;
  };
  struct uncommitted { // a proposal of this leadership
    uint64_t index = 0;
    size_t bytes = 0;
  };
  struct contact { // what a leader knows of a member
    log_time heard{0};
    log_time promised{0}; ///< when it got an append, by our clock: until an election timeout later it elects nobody
    log_time matched{0};  ///< when its match index last rose
  };

  struct shipment { // entries in one message that a member has not acknowledged
    uint64_t first = 0;
    uint64_t last = 0;
    log_time at{0};
    size_t bytes = 0;
    bool is_under_way = true; // until the member answers a later message
  };

  struct deferral { // entries that the library takes for sent, and that wait until fewer bytes are on their way
    uint64_t after = 0;
    uint64_t last = 0;
  };

  struct loss {         // of a follower whose connection with its leader failed
    uint64_t term = 0;  ///< of that leader
    uint64_t index = 0; ///< of the last entry that it has
    uint64_t index_term = 0;
    log_time at{0};
  };

  struct pre_vote_round {
    uint64_t term = 0;
    log_time at{0};
    std::set<member_id> granted;
  };

  struct question { // to a member: may all sleep?
    log_time at{0};
    bool agreed = false;
  };

  // start
  log_start complete(const log_start& stored, log_update& out) const;
  void restore(const log_start& x);

  // every event
  role current_role() const;
  void advance(log_time now);
  uint64_t time() const { return static_cast<uint64_t>((now_ - slept_).count()); }
  void require(core_result result) const;
  void collect(const core_update& update, std::vector<log_append>* source, log_update& out);
  void take_entries(const core_update& update, std::vector<log_append>* source, log_update& out);
  void commit_configuration(uint64_t index, log_update& out);
  void settle(const role& before, size_t appended_before, log_update& out);
  void note_role(const role& before, log_update& out);

  // messages
  void receive_append(raft_envelope& x, log_update& out);
  void skip_committed(raft_envelope& x) const;
  bool receive_part(const raft_envelope& x, size_t first, size_t last, log_update& out);
  void send(const core_message& x, log_update& out);
  void send_append(const core_message& x, log_update& out);
  bool send_entries(member_id to, uint64_t after, uint64_t last, log_update& out);
  void send_deferred(member_id to, log_update& out);
  raft_envelope append_to(member_id to, uint64_t after) const;
  void forget_sent(member_id id);
  uint64_t on_its_way_from(const core_message& x) const;
  std::vector<log_append> entries_to_send(uint64_t first, uint64_t last) const;

  // lost writes
  bool contradicts_match(const raft_envelope& x) const;
  void refill(member_id id, log_update& out);
  void receive_acknowledged(const raft_envelope& x, log_update& out);
  bool lacks_acknowledged(uint64_t last_term, uint64_t last_index) const;
  bool has_lost_writes() const { return lacks_acknowledged(terms_.at(terms_.last()), terms_.last()); }

  // loss of the leader
  log_time promise() const;
  log_time short_promise() const { return options_.election_timeout * 2 / 3; }
  bool is_follower() const;
  void lose_leader(log_update& out);
  void receive_loss(const raft_envelope& x);
  void find_leader();
  void plan_election();
  std::array<uint64_t, 3> claim_of(member_id id, const loss& x) const;
  void elect(log_update& out);
  void campaign(log_update& out);
  bool is_late();

  // pre-vote
  bool avoids_leadership() const { return options_.avoids_leadership && options_.avoids_leadership(); }
  bool would_campaign() const;
  void begin_pre_vote(log_update& out);
  void receive_pre_vote(const raft_envelope& x, std::string_view message, log_update& out);
  void receive_grant(const raft_envelope& x, log_update& out);
  void count_pre_votes(log_update& out);

  // sleep
  bool is_quiet() const;
  bool may_sleep() const;
  void ask_for_quiet(log_update& out);
  void ask_for_quiet(member_id id, log_update& out);
  void receive_quiet(const raft_envelope& x, log_update& out);
  void receive_agreement(const raft_envelope& x);
  bool disturbs(const raft_envelope& x) const;
  void fall_asleep();
  void wake_up(log_time passed, log_update& out);

  // members
  const log_member* find_member(member_id id) const;
  bool is_lone_voter() const;
  bool has_others() const;
  log_answer change_members(std::vector<log_member> members, log_update& out);
  std::optional<uint64_t> submit(log_append entry, log_update& out);

  raft_log_options options_;
  std::unique_ptr<raft_core, void (*)(raft_core*)> core_;
  log_time now_{0}; ///< never stands still: leases and promises count in it
  entry_terms terms_;
  recent_entries recent_;
  configuration_history history_;
  uint64_t snapshot_index_ = 0;
  uint64_t reported_ = 0; ///< the commit index that the driver knows
  std::optional<log_snapshot> installing_;
  std::deque<unreported> unreported_;
  std::deque<uncommitted> uncommitted_;
  size_t uncommitted_bytes_ = 0;

  log_time votes_from_{0}; ///< before it no vote is given: this node may have promised so before it restarted
  std::map<member_id, log_time> offered_; ///< since when it may take the current leadership, unless it answered later
  uint64_t disrupting_in_ = 0;            ///< the term for which a leader asked this node to take over
  std::map<member_id, contact> contacts_; ///< of the current leadership
  std::map<member_id, std::deque<shipment>> on_their_way_; ///< likewise; they follow each other without a gap
  std::map<member_id, deferral> deferred_;                 ///< likewise
  struct {
    member_id leader = 0;
    uint64_t term = 0;
    log_time sent_at{0};
  } heard_; ///< the newest append of a leader
  log_time heard_at_{0};

  bool leader_lost_ = false;         ///< the connection with `heard_.leader` failed, and nothing was heard of it since
  std::map<member_id, loss> losses_; ///< of others
  std::optional<log_time> elect_at_; ///< before the library would
  std::optional<std::string> vote_to_come_; ///< a candidate's message, until the promise to the leader is kept
  struct {
    log_time timeout{-1}; ///< that was noticed too late
    log_time until{0};    ///< a leader has to be heard, else it counts
  } late_;

  std::pair<uint64_t, uint64_t> lost_; ///< term and index of a committed entry that the store has lost

  std::optional<pre_vote_round> pre_vote_;
  unsigned timeouts_ = 0; ///< election timeouts since a leader was last heard

  std::set<member_id> in_reach_;
  log_time slept_{0}; ///< the library's clock is behind by it
  std::optional<log_time> asleep_since_;
  log_time busy_at_{0};                       ///< something happened
  std::map<member_id, question> quiet_asked_; ///< of a leader that has sent nothing since
  log_time quiet_since_{0}; ///< of a follower that sleeps: when its leader asked, by the leader's clock
};

} // namespace overwatch
