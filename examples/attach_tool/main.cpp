// A tool that attaches to a cluster and uses gates, schedules, metrics, alerts and a vehicle, all with typed requests.
//
//   attach_tool HOST:PORT VEHICLE

#include <messages/client/client.hpp>
#include <messages/vehicle_tasks.hpp>

#include <future>
#include <iostream>
#include <utility>

namespace {

constexpr std::chrono::minutes patience{2};

void declare_gate(overwatch::client& cluster) {
  overwatch::set_gate_request gate;
  gate.name = "workshop-open";
  gate.open = true;
  gate.by = "attach_tool";
  std::cout << "gate " << cluster.request(gate).name << " is open\n";
}

void declare_schedule(overwatch::client& cluster, const std::string& vehicle) {
  overwatch::put_schedule_request schedule;
  schedule.name = "morning-check";
  schedule.definition.cron = "0 6 * * mon-fri";
  auto& task = schedule.definition.task = overwatch::vehicle_diagnosis(vehicle);
  auto spec = std::make_shared<overwatch::task_spec>(*task.spec);
  spec->required_gates = {"workshop-open"};
  task.spec = spec;
  std::cout << "schedule " << cluster.request(schedule).name << " is stored\n";
}

// Subscribes before it pushes the value, so that it cannot miss the alert.
bool raise_alert(overwatch::client& cluster) {
  const std::string resource = "compressor";
  std::promise<std::string> raised;
  auto message = raised.get_future();
  overwatch::event_request filter;
  filter.kinds = {overwatch::event_kind::alert_raised};
  auto watching = cluster.watch(filter, [&, is_first = true](const overwatch::event& x) mutable {
    if (x.message.find(resource) != std::string::npos && std::exchange(is_first, false))
      raised.set_value(x.message);
  });

  overwatch::pushed_metric pressure;
  pressure.resource_id = resource;
  pressure.metric = "pressure";
  pressure.unit = "bar";
  pressure.value = 12.5;
  pressure.limits.emplace().critical = 10;
  cluster.request(overwatch::push_metrics_request{{pressure}});
  if (message.wait_for(patience) != std::future_status::ready) {
    std::cerr << "attach_tool: no alert was raised; it may be open already\n";
    return false;
  }
  std::cout << "alert " << message.get() << '\n';
  return true;
}

// The task runs on the node that has the adapter. That node's OBD2 bus actor serializes access to it.
bool read_vehicle(overwatch::client& cluster, const std::string& vehicle) {
  const auto diagnosis = overwatch::vehicle_diagnosis(vehicle);
  const auto task = cluster.wait(cluster.submit(*diagnosis.spec, *diagnosis.payload).id, patience);
  std::cout << "vehicle " << name_of(task.state.status) << ' ' << task.result << task.state.error.message << '\n';
  return task.state.status == overwatch::task_status::completed;
}

} // namespace

int main(int argc, char** argv) {
  if (argc != 3) {
    std::cerr << "usage: attach_tool HOST:PORT VEHICLE\n";
    return 2;
  }
  try {
    overwatch::client_options options;
    options.addresses = {argv[1]};
    options.name = "attach_tool";
    overwatch::client cluster{options};
    declare_gate(cluster);
    declare_schedule(cluster, argv[2]);
    return raise_alert(cluster) && read_vehicle(cluster, argv[2]) ? 0 : 1;
  } catch (const std::exception& error) {
    std::cerr << "attach_tool: " << error.what() << '\n';
    return 1;
  }
}
