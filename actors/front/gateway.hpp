#pragma once

#include "actors/front/access_answers.hpp"
#include "actors/front/cluster_answers.hpp"
#include "actors/front/drive_answers.hpp"
#include "actors/front/edge_answers.hpp"
#include "actors/front/edge_runs.hpp"
#include "actors/front/key_answers.hpp"
#include "actors/front/node_answers.hpp"
#include "actors/front/partition_answers.hpp"
#include "actors/front/retry_answers.hpp"
#include "actors/front/setting_answers.hpp"
#include "actors/front/step_answers.hpp"
#include "actors/front/task_import.hpp"
#include "actors/front/task_intake.hpp"
#include "actors/front/tenant_answers.hpp"
#include "actors/front/version_answers.hpp"
#include "actors/front/workflow_answers.hpp"

namespace overwatch {

/// Answers for one partition that this node leads; that of the control partition also for the node and the cluster.
/// Knows nothing of other nodes: what it does not lead it refuses with `not_leader`, and the router in front of it
/// looks further. Each of its parts answers for one thing, and they share a `gateway_context`; what singletons and
/// workers are asked is passed on to them.
class gateway_state {
public:
  static inline const char* name = "gateway";
  using interface = gateway_interface;
  using pointer = interface::stateful_pointer<gateway_state>;

  void connect(gateway_links links);
  answer<submit_reply> generate(generate_request x);
  answer<store_series_reply> store_series(store_series_request x);
  answer<limit_page> change_limit(change_limit_request x);
  answer<rollout_record> create_rollout(create_rollout_request x);

  gateway_context context;
  gate_checks gates{context};
  task_intake intake{context};
  task_import imports{context, intake};
  drive_answers driving{context};
  step_answers steps{context, intake};
  partition_answers partition{context};
  workflow_answers workflows{context, intake};
  retry_answers retries{context};
  key_answers keys{context, intake};
  access_answers access{context};
  edge_answers edges{context};
  edge_runs runs{context, intake};
  tenant_answers tenants{context};
  version_answers versions{context};
  node_answers node{context};
  cluster_answers cluster{context};
  setting_answers settings{context};
};

gateway_state::interface::behavior_type gateway(gateway_state::pointer self, gateway_options options);

} // namespace overwatch
