#include "config/text/bounded_json.hpp"
#include "config/text/json_scan.hpp"

#include <boost/json.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

using namespace overwatch;

namespace {

constexpr size_t test_mebibyte = 1024 * 1024;

class counting_memory : public boost::json::memory_resource {
public:
  size_t allocated = 0;

private:
  void* do_allocate(size_t bytes, size_t) override {
    allocated += bytes;
    return ::operator new(bytes);
  }
  void do_deallocate(void* p, size_t, size_t) override { ::operator delete(p); }
  bool do_is_equal(const memory_resource& other) const noexcept override { return this == &other; }
};

// Copies of `entry`, with a counter in place of a `#`, separated by commas.
std::string entries_like(const std::string& entry, size_t bytes) {
  std::string out;
  auto counter = entry.find('#');
  for (size_t i = 0; out.size() < bytes; ++i)
    out += (counter == std::string::npos ? entry : std::string{entry}.replace(counter, 1, std::to_string(i))) + ',';
  out.pop_back();
  return out;
}

std::vector<std::string> dense_values() {
  auto array = [](const std::string& entry) { return '[' + entries_like(entry, test_mebibyte) + ']'; };
  return {array("0"), array("[[[[]]]]"), array(R"({"a":{"b":[1]}})"),
          array(R"([-0,1.10,18446744073709551615,true,false,null,"[\n\"","",{"\t":{}}])"),
          '{' + entries_like(R"("#":0)", test_mebibyte) + '}'};
}

} // namespace

TEST(BoundedJsonTest, DenseUserDataIsKeptWholeInLittleMemory) {
  for (const auto& data : dense_values()) {
    auto text = R"({"payload":{"samples":)" + data + R"(,"unit":"ms"},"tags":["last"]})";
    counting_memory memory;
    boost::json::value value(&memory);
    ASSERT_FALSE(parse_bounded_json(text, &memory, value)) << data.substr(0, 40);
    EXPECT_LT(memory.allocated, 4 * text.size()) << data.substr(0, 40);
    EXPECT_TRUE(json_of(value) == text) << data.substr(0, 40);
    EXPECT_EQ(if_text(value.at("payload").at("unit")), "ms");
    EXPECT_EQ(if_text(value.at("tags").at(0)), "last");
  }
}

TEST(BoundedJsonTest, AWholeDocumentCanBeUserData) {
  auto text = dense_values().front();
  boost::json::value value;
  ASSERT_FALSE(parse_bounded_json(text, {}, value, user_data::whole));
  EXPECT_TRUE(json_of(value) == text);
}

TEST(BoundedJsonTest, InterpretedMembersOfAWideObjectAreFound) {
  auto text = R"({"parameters":{)" + entries_like(R"("#":0)", test_mebibyte) + R"(,"priority":9,"z":1}})";
  boost::json::value value;
  ASSERT_FALSE(parse_bounded_json(text, {}, value));
  EXPECT_EQ(integer_of(value.at("parameters").at("priority")), 9);
  EXPECT_TRUE(boost::json::parse(json_of(value)) == boost::json::parse(text));
}

TEST(BoundedJsonTest, DenseStructureIsRefusedEarly) {
  for (const auto* entry : {"0", "[[[[]]]]", R"({"":0})", R"("fifteen letters")"}) {
    auto text = R"({"tags":[)" + entries_like(entry, 2 * test_mebibyte) + "]}";
    counting_memory memory;
    boost::json::value value(&memory);
    auto error = parse_bounded_json(text, &memory, value);
    ASSERT_TRUE(error) << entry;
    EXPECT_THAT(error->message, testing::HasSubstr("too many values"));
    EXPECT_LT(memory.allocated, 4 * text.size() + 4 * test_mebibyte) << entry;
  }
}

TEST(BoundedJsonTest, TheLargestWorkflowGraphsAreAccepted) {
  auto task = R"({"name":"t","depends_on":[)" + entries_like(R"("step#")", 4000) + "]}";
  auto text = R"({"tasks":[)" + entries_like(task, 1000 * task.size()) + "]}";
  boost::json::value value;
  ASSERT_FALSE(parse_bounded_json(text, {}, value));
  EXPECT_EQ(value.at("tasks").as_array().size(), 1000u);
}

TEST(BoundedJsonTest, SyntaxAndDepthAreCheckedInsideDenseUserData) {
  auto start = R"({"payload":[)" + entries_like("0", test_mebibyte / 4) + ',';
  boost::json::value value;
  for (const auto& rest : {std::string{"01"}, std::string{"\"\xFF\""}, std::string(40, '[') + std::string(40, ']')})
    EXPECT_TRUE(parse_bounded_json(start + rest + "]}", {}, value)) << rest;
}

TEST(BoundedJsonTest, AMinimalOpaqueValueNeedsNoTree) {
  const auto data = '[' + entries_like(R"({"id":#,"text":"a\n\"\u0001é","n":[-0,1.10,true,null,{},[]]})", 32'000) + ']';
  const auto text = R"({"finish":[{"result":)" + data + R"(,"log":[{"result":[1]}]},{"result":{"a":)" + data + "}}]}";
  counting_memory memory;
  boost::json::value value(&memory);
  ASSERT_FALSE(parse_bounded_json(text, &memory, value, opaque_members{"result", 3}));
  EXPECT_LT(memory.allocated, text.size() + 2000);
  EXPECT_TRUE(json_of(value) == text);
  EXPECT_TRUE(value.at("finish").at(0).at("result").is_array());
  EXPECT_EQ(value.at("finish").at(0).at("log").at(0).at("result").at(0), 1);
}

TEST(BoundedJsonTest, OpaqueValuesChangeNoResultAndNoError) {
  const std::vector<std::string> pieces{" ",
                                        "\n",
                                        "\"",
                                        "\\",
                                        "{",
                                        "}",
                                        "[",
                                        "]",
                                        ",",
                                        ":",
                                        "0",
                                        "-",
                                        "e",
                                        "\\u00e9",
                                        "\\ud800",
                                        "\\/",
                                        "\xFF",
                                        "\xC3",
                                        "\t",
                                        R"("payload":)",
                                        std::string(31, '[')};
  const auto payload = R"({"list":[)" + entries_like(R"(["\\",#.50,"x\ty\"",{"k":false}])", 1200) + "]}";
  std::mt19937 random{1};
  int accepted = 0;
  for (int round = 0; round < 4000; ++round) {
    auto text = R"({"name":"payload","tags":["a"],"payload":)" + payload + R"(,"context":{"payload":{}}})";
    for (auto edits = random() % 3; edits > 0; --edits)
      text.replace(random() % (round % 2 == 0 ? text.size() : 60), random() % 2, pieces[random() % pieces.size()]);
    boost::json::value plain;
    boost::json::value opaque;
    const auto expected = parse_json(text, {}, plain);
    const auto error = parse_bounded_json(text, {}, opaque, opaque_members{"payload", 1});
    ASSERT_EQ(error.value_or(syntax_error{}).message, expected.value_or(syntax_error{}).message) << text;
    ASSERT_EQ(json_of(opaque), json_of(plain)) << text;
    const auto scanned = scan_json(text, usual_json_depth);
    ASSERT_EQ(scanned && scanned->bytes == text.size(), !expected) << text;
    if (!expected) {
      ASSERT_EQ(scanned->is_minimal, json_of(plain) == text) << text;
      ++accepted;
    }
  }
  EXPECT_GT(accepted, 1500);
}
