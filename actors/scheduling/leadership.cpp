#include "actors/scheduling/leadership.hpp"

#include "actors/scheduling/scheduler.hpp"

namespace overwatch {

leadership::leadership(uint64_t its_number, const role_report& role, replica_actor of, const scheduler_options& x,
                       fleet& nodes, links to)
  : number{its_number}, partitions{role.partitions}, replica{std::move(of)}, entries{x.entries, std::move(to.wake)},
    waiting{x.waiting, x.partition}, talk{{x.partition, x.node, x.lease}, role.epoch, nodes, std::move(to.to_pools)},
    running{{x.adopt_timeout, x.max_lost}, nodes, talk, role.closed_gates}, driven{x.clock}, blockers{nodes, running,
                                                                                                      x.adopt_timeout},
    starts{x.reserve_after, waiting.ready(), nodes, running}, files{{x.partition, role.partitions, x.restore_limit,
                                                                     x.clock, to.undos.steady_clock},
                                                                    times.clock(),
                                                                    std::move(to.files)},
    undone{entries, files, x.restore_limit, std::move(to.undos)}, parents{x.parents}, stalls{nodes, x.partition,
                                                                                             role.settings} {
  waiting.expect(role);
  parents.expect();
}

} // namespace overwatch
