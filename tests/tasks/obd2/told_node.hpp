#pragma once

#include "actors/seams/handler.hpp"
#include "messages/vehicle.hpp"

#include <map>
#include <string>

namespace overwatch::obd2 {

/// A node with keys, and with one task that somebody may have approved.
class told_node : public node_services {
public:
  std::map<std::string, key_record> keys;
  bool is_approved = false;

  caf::expected<submit_receipt> submit(const attempt_context&, task_spec, std::string) override {
    return make_error(ec::invalid, "no");
  }
  caf::expected<key_record> get_key(const std::string& key) override {
    auto found = keys.find(key);
    return found == keys.end() ? caf::expected<key_record>{make_error(ec::not_found, "no such key")} : found->second;
  }
  caf::expected<key_record> put_key(const std::string& key, std::string value,
                                    std::optional<uint64_t> expected) override {
    auto version = keys.count(key) > 0 ? keys.at(key).version : 0;
    if (expected && *expected != version)
      return make_error(ec::conflict, "another version is there");
    return keys[key] = key_record{key, std::move(value), version + 1, now()};
  }
  caf::expected<key_record> remove_key(const std::string&, std::optional<uint64_t>) override {
    return make_error(ec::invalid, "no");
  }
  caf::expected<task_record> get_task(const task_id& id) override {
    task_record result;
    result.spec.id = id;
    if (is_approved)
      result.state.approvals.push_back({std::string{clear_codes_gate}, "ann", "seen", now()});
    return result;
  }
  caf::expected<std::vector<uint64_t>> acknowledged() override { return make_error(ec::invalid, "no"); }
};

} // namespace overwatch::obd2
