// Every place that lists the fields of a task agrees with `task_fields`, or has a reason here.

#include "tests/cluster/node_fixture.hpp"

#include "messages/task_fields.hpp"
#include "tests/support/file_content.hpp"
#include "tests/support/process/program_run.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <filesystem>
#include <regex>
#include <set>

namespace overwatch {

namespace {

using ::testing::HasSubstr;
using field_texts = std::map<std::string_view, std::string>;

std::string source_text(const std::string& path) { return support::file_content(SOURCE_DIRECTORY "/" + path); }

std::string with_separator(std::string_view name, char separator) {
  std::string text{name};
  std::ranges::replace(text, '_', separator);
  return text;
}

std::string camel_case(std::string_view name) {
  std::string text{name};
  for (auto at = text.find('_'); at != std::string::npos; at = text.find('_'))
    text.replace(at, 2, 1, static_cast<char>(std::toupper(text[at + 1])));
  return text;
}

/// `other`: what `text` has in place of the usual form of a field. Empty: nothing, for the reason that is given there.
template <class Form>
void expect_every_field(const std::string& text, Form usual, const field_texts& other) {
  for (const auto& field : task_fields())
    if (const auto found = other.find(field.name); field.is(taken_by::clients)) {
      const auto wanted = found == other.end() ? usual(field.name) : found->second;
      EXPECT_NE(text.find(wanted), std::string::npos) << field.name << " is missing: expected " << wanted;
    }
}

TEST(TaskFieldsTest, EveryExtensionFieldHasOneRowAndANumberOfItsOwn) {
  std::multiset<uint32_t> in_table;
  for (const auto& field : task_fields())
    if (field.number != 0)
      in_table.insert(field.number);
  std::multiset<uint32_t> declared;
  const std::regex declaration{R"(constexpr further_field<.*> \w+\{(\d+)\})"};
  for (const auto* folder : {"/messages", "/actors"})
    for (const auto& file : std::filesystem::recursive_directory_iterator{std::string{SOURCE_DIRECTORY} + folder})
      if (const auto text = file.is_regular_file() ? support::file_content(file.path()) : "";
          text.contains("constexpr further_field<"))
        for (std::sregex_iterator i{text.begin(), text.end(), declaration}; i != std::sregex_iterator{}; ++i)
          declared.insert(static_cast<uint32_t>(std::stoul(i->str(1))));
  EXPECT_EQ(in_table, declared);
  EXPECT_EQ(std::ranges::adjacent_find(declared), declared.end()) << "a number is used twice";
}

using TaskFieldsOnANodeTest = node_fixture;

TEST_F(TaskFieldsOnANodeTest, OpenApiHasTheSameFields) {
  start();
  const auto schemas = client_->object("/openapi.json").at("components").at("schemas");
  std::set<std::string> described;
  for (const auto& member : schemas.at("NewTask").at("properties").as_object())
    described.insert(std::string{member.key()});
  std::set<std::string> expected{"metadata", "cpu_requirement", "memory_requirement", "io_requirement"}; // aliases
  for (const auto& field : task_fields())
    if (const std::string name{field.name}; field.is(taken_by::clients)) {
      expected.insert(name);
      EXPECT_TRUE(name == "payload" || name == "signal" ||
                  schemas.at("Task").at("properties").as_object().contains(name))
        << name;
    }
  EXPECT_EQ(described, expected);
}

TEST(TaskFieldsTest, TheLibrariesAndTheCommandLineTakeEveryField) {
  // A library and `create-task` set the origin themselves, inside a handler.
  expect_every_field(source_text("http/clients/python/overwatch/_spec.py"),
                     [](std::string_view name) { return ' ' + std::string{name} + ": "; },
                     {{"origin", ""}, {"signal", "def with_signal("}, {"share_keys", " prefix_keys: "}});
  expect_every_field(
    source_text("http/clients/typescript/src/types.ts"),
    [](std::string_view name) { return ' ' + camel_case(name) + "?: "; },
    {{"origin", ""}, {"task_type", " taskType: "}, {"signal", " withSignal?: "}, {"share_keys", " prefixKeys?: "}});
  expect_every_field(support::run_program({support::built_node_binary(), "create-task", "--help"}).output,
                     [](std::string_view name) { return "--" + with_separator(name, '-'); },
                     {{"origin", ""},
                      {"id", ""}, // --unique-key makes a submit idempotent
                      {"task_type", "--type"},
                      {"tags", "--tag"},
                      {"scheduled_at", "--at"},
                      {"retry", "--max-attempts"},
                      {"required_gates", "--gate"},
                      {"resources", "--cpu"},
                      {"placement", "--node"},
                      {"snapshot", "--snapshot-key"}});
}

TEST_F(TaskFieldsOnANodeTest, ShowMcpAndTheFiltersHaveEveryField) {
  start();
  const auto parent = client_->submit(typed_task("noop"));
  auto task = boost::json::parse(R"({"name": "n", "description": "d", "task_type": "noop", "payload": {"a": 1},
    "priority": "low", "subsystem": "s", "tags": ["t"], "assigned_to": "ann", "context": {"a": "b"}, "scheduled_at": "+1h",
    "deadline": "+2h", "timeout": 5, "retry": {"max_attempts": 2}, "on_exhausted": "hold", "required_gates": ["g"],
    "on_closed_gate": "wait", "cancel_on_gate_close": true, "on_dependency_failure": "run", "unique_key": "u",
    "unique_for": 5, "on_conflict": "replace", "max_delay": 9000, "resources": {"cpu": 0.1}, "concurrency": {"key": "c"},
    "rate": {"key": "r"}, "fairness_key": "f", "cache": {"key": "c", "ttl": 5}, "placement": {"labels": {"a": "b"}},
    "snapshot": {"keys": ["k"]}, "keep_snapshot": 5, "keep_locks": true, "keep_order": true,
    "share_keys": true})")
                .as_object();
  task["depends_on"] = boost::json::array{parent};
  task["origin"] = boost::json::object{{"kind", "task"}, {"id", parent}};
  const auto url = "http://127.0.0.1:" + std::to_string(node_->http_port());
  support::run_program({options_.binary, "--url", url, "gates", "set", "g", "--kind", "manual"});
  expect_every_field('\n' + support::run_program({options_.binary, "--url", url, "show", client_->submit(task)}).output,
                     [](std::string_view name) { return '\n' + with_separator(name, ' '); },
                     {{"task_type", "\ntype"},
                      {"signal", ""}, // it is stored as a step
                      {"scheduled_at", "\nscheduled"},
                      {"required_gates", "\ngates"},
                      {"resources", "\nrequested"}});

  const auto tools =
    support::http_client{node_->http_port()}.post("/mcp", R"({"jsonrpc": "2.0", "id": 1, "method": "tools/list"})");
  const auto schema = boost::json::parse(tools.body).at("result").at("tools").at(0).at("inputSchema").at("properties");
  expect_every_field(boost::json::serialize(schema),
                     [](std::string_view name) { return '"' + std::string{name} + "\":{"; }, {});

  for (const auto& field : task_fields()) {
    const auto refusal = client_->get("/tasks?" + std::string{field.name} + "=1").body;
    EXPECT_EQ(!refusal.contains("extra_forbidden"), field.is(taken_by::filters)) << field.name;
  }
}

TEST_F(TaskFieldsOnANodeTest, RestEnforcesTheRangesOfTheTable) {
  start();
  for (const auto& field : task_fields()) {
    if (field.type != field_type::string && field.type != field_type::duration)
      continue;
    const std::string name{field.name};
    auto submit = [&](int64_t size) {
      auto task = typed_task("noop");
      task["unique_key"] = name;
      task["on_conflict"] = "replace";
      task[name] =
        field.type == field_type::string ? std::string(static_cast<size_t>(size), 'x') : std::to_string(size) + "ms";
      return client_->post("/tasks", boost::json::serialize(task));
    };
    EXPECT_THAT(submit(field.max + 1).body, HasSubstr("\"/" + name + '"'));
    EXPECT_EQ(submit(field.max).status, name == "task_type" ? 422 : 200) << name; // that type is unknown
    if (field.min > 0) {
      EXPECT_THAT(submit(field.min - 1).body, HasSubstr("\"/" + name + '"'));
    }
  }
}

} // namespace

} // namespace overwatch
