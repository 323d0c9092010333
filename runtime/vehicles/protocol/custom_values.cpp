#include "runtime/vehicles/protocol/custom_values.hpp"

#include "runtime/vehicles/protocol/memory.hpp"
#include "runtime/vehicles/protocol/message.hpp"
#include "runtime/vehicles/protocol/readings.hpp"

#include <map>
#include <tuple>
#include <utility>

namespace overwatch::vehicles {

namespace {

/// One reading of a vehicle: it caches responses and values.
class custom_value_reader {
public:
  explicit custom_value_reader(conversation& with) : with_{with} {}

  const custom_value& value(size_t index) {
    if (const auto known = values_.find(index); known != values_.end())
      return known->second;
    auto result = compute(with_.pids().pids[index]);
    return values_.emplace(index, std::move(result)).first->second;
  }

private:
  struct response {
    bytes data; // from byte A on
    std::string problem;
  };

  custom_value compute(const custom_pid& pid) {
    std::vector<double> inputs;
    for (const auto& input : pid.inputs) {
      const auto other = input.standard ? standard_value(*input.standard) : value(input.index);
      if (!other.number)
        return {&pid, std::nullopt, other.problem};
      inputs.push_back(*other.number);
    }
    const auto [data, problem] = pid.request.empty() ? response{} : response_to(pid);
    if (!problem.empty())
      return {&pid, std::nullopt, problem};
    if (data.size() < pid.formula.needed_bytes())
      return {&pid, std::nullopt, "the response to " + request_text(pid) + " is too short for the equation"};
    auto& history = with_.memory().averages[pid.name];
    history.begin_reading(pid.formula.text(), std::chrono::steady_clock::now());
    const auto number = pid.formula.evaluate(data, inputs, &history);
    return {&pid, number, number ? "" : "the equation is undefined for this data, as in a division by zero"};
  }

  custom_value standard_value(uint8_t id) {
    auto [entry, is_new] = standard_.try_emplace(id);
    if (is_new)
      for (const auto& x : with_.read_parameters({id}))
        if (const auto all = readings_of(x.message); !entry->second && !all.empty() && all.front().value.is_double())
          entry->second = all.front().value.get_double();
    return {nullptr, entry->second, "no ECU reports a number for " + hex_text({values_now, id})};
  }

  static std::string request_text(const custom_pid& pid) {
    return hex_text(pid.request) + (pid.header ? " at " + unit_text(pid.header.request) : "");
  }

  const response& response_to(const custom_pid& pid) {
    auto [entry, is_new] = responses_.try_emplace({pid.header.request, pid.header.response, pid.request});
    auto& result = entry->second;
    if (!is_new)
      return result;
    result.problem = "no response to " + request_text(pid);
    for (const auto& x : with_.ask_custom(pid)) {
      if (is_answer(x, pid.request.front()))
        return result = {data_of_answer(pid.request, x.message), {}};
      if (const auto why = refusal_of(x.message); !why.empty())
        result.problem = request_text(pid) + " was rejected: " + why;
    }
    return result;
  }

  conversation& with_;
  std::map<size_t, custom_value> values_;
  std::map<uint8_t, std::optional<double>> standard_;
  std::map<std::tuple<uint32_t, uint32_t, bytes>, response> responses_;
};

} // namespace

std::vector<custom_value> read_custom_values(conversation& with, const std::vector<size_t>& wanted) {
  if (auto& averages = with.memory().averages; averages.size() > pid_set::max_rows)
    averages.clear(); // rows were renamed
  custom_value_reader reader{with};
  std::vector<custom_value> result;
  for (const auto index : wanted)
    result.push_back(reader.value(index));
  return result;
}

} // namespace overwatch::vehicles
