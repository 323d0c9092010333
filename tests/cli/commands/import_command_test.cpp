#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"
#include "tests/support/temporary_directory.hpp"

#include <boost/json.hpp>
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

namespace overwatch::cli {

namespace {

using testing::HasSubstr;
namespace json = boost::json;

constexpr const char* looked_at = "POST /import?dry_run=true";
constexpr const char* import_route = "POST /import?dry_run=false";

const std::string answer = R"({"accepted":1,"existing":0,"refused":0,"tasks":[
  {"id":"i","from":"executor","status":"completed","existing":false}]})";

const std::string first_id = "6f1c2f0e-8a39-4c52-9f53-0a4d0e6f7b11";
const std::string second_id = "7a1c2f0e-8a39-4c52-9f53-0a4d0e6f7b12";
const std::string columns = "id,problem_id,status,parameters,worker_id,result,error_details,created_at,updated_at,"
                            "started_at,completed_at\n";

std::string row_of(const std::string& id, const std::string& parameters = R"("{""max_steps"": 10}")") {
  return id + ",pod-1,completed," + parameters +
         ",worker-001-kind,,,2025-09-20 10:12:13.5+00,2025-09-20 12:12:14+02,,\n";
}

class ImportCommandTest : public testing::Test {
protected:
  std::string file(const std::string& name, const std::string& content) {
    std::ofstream{folder_ / name, std::ios::binary} << content;
    return folder_ / name;
  }

  /// What the node says to the first look at the tasks, and to those that follow.
  void answer_with(std::vector<stub_node::answer> answers) {
    for (auto& x : answers)
      node_.on(looked_at, std::move(x));
    node_.on(import_route, {200, answer});
    has_answers_ = true;
  }

  command_run run(std::vector<std::string> arguments, const std::string& input = {}) {
    if (!has_answers_)
      answer_with({{200, answer}});
    arguments.insert(arguments.begin(), {"--url", node_.url(), "import"});
    run_options options;
    options.input = input;
    return run_command(arguments, options);
  }

  /// What the node is shown of the files.
  json::array shown(std::vector<std::string> files) {
    const auto before = node_.requests().size();
    files.emplace_back("--dry-run");
    const auto done = run(files);
    EXPECT_EQ(done.code, 0) << done.err;
    const auto requests = node_.requests();
    json::array result;
    for (auto i = before; i < requests.size(); ++i) {
      const auto tasks = json::parse(requests[i].body);
      for (const auto& task : tasks.as_array())
        result.push_back(task);
    }
    return result;
  }

  std::string shown_text(const std::string& content) { return json::serialize(shown({file("x", content)})); }

  test::temporary_directory temporary_;
  std::filesystem::path folder_ = temporary_.path();
  stub_node node_;
  bool has_answers_ = false;
};

const std::string one_row = R"([{"id":")" + first_id +
                            R"(","problem_id":"pod-1","status":"completed","parameters":{"max_steps":10},)"
                            R"("worker_id":"worker-001-kind","created_at":"2025-09-20T10:12:13.500000Z",)"
                            R"("updated_at":"2025-09-20T10:12:14.000000Z"}])";

} // namespace

TEST_F(ImportCommandTest, SaysFirstWhatItWillDo) {
  const auto done = run({file("tasks.csv", columns + row_of(first_id))});
  EXPECT_EQ(done.code, 0) << done.err;
  EXPECT_THAT(done.out, HasSubstr("FROM      TASKS  HERE ALREADY  COMPLETED"));
  EXPECT_THAT(done.out, HasSubstr("executor      1             0          1"));
  EXPECT_THAT(done.out, HasSubstr("1 task was imported\n"));
  ASSERT_EQ(node_.requests().size(), 2U);
  EXPECT_EQ(node_.requests()[0].target, "/import?dry_run=true");
  EXPECT_EQ(node_.requests()[1].target, "/import?dry_run=false");
  EXPECT_EQ(node_.requests()[0].body, node_.requests()[1].body);
}

TEST_F(ImportCommandTest, DryRunStoresNothing) {
  node_.on("POST /import?dry_run=true&from=executor", {200, answer});
  const auto done = run({"--dry-run", "--from", "executor", file("tasks.csv", columns + row_of(first_id))});
  EXPECT_EQ(done.code, 0) << done.err;
  EXPECT_THAT(done.out, HasSubstr("nothing was imported"));
  EXPECT_EQ(node_.requests().size(), 1U);
}

TEST_F(ImportCommandTest, RefusalsAreNamedWithTheirPlace) {
  answer_with({{200, R"({"tasks":[{"error":{"message":"/status: \u001b"}}]})"}});
  const auto done = run({"--dry-run", file("tasks.csv", columns + row_of(first_id))});
  EXPECT_EQ(done.code, 1);
  EXPECT_THAT(done.out, HasSubstr("tasks.csv, line 2, task " + first_id + ": /status: \\x1b\n"));
}

TEST_F(ImportCommandTest, TasksThatComeBeforeTheirParentsAreSentAgain) {
  const std::string orphan = R"({"tasks":[{"error":{"message":"no parent","errors":[{"field":"/depends_on/0"}]}},)"
                             R"({"id":"i","from":"executor","status":"completed","existing":false}]})";
  node_.on(import_route, {200, orphan});
  const auto done = run({file("tasks.csv", columns + row_of(first_id) + row_of(second_id))});
  EXPECT_EQ(done.code, 0) << done.err;
  EXPECT_THAT(done.out, HasSubstr("2 tasks were imported\n"));
  const auto requests = node_.requests();
  ASSERT_EQ(requests.size(), 3U);
  EXPECT_THAT(requests[2].body, HasSubstr(first_id));
  EXPECT_THAT(requests[2].body, Not(HasSubstr(second_id)));
}

TEST_F(ImportCommandTest, TasksWhoseParentsDoNotComeAreNamed) {
  node_.on(import_route,
           {200, R"({"tasks":[{"error":{"message":"no parent","errors":[{"field":"/depends_on/0"}]}}]})"});
  node_.on(looked_at, {200, answer});
  has_answers_ = true;
  const auto done = run({file("tasks.csv", columns + row_of(first_id))});
  EXPECT_EQ(done.code, 1);
  EXPECT_THAT(done.out, HasSubstr("tasks.csv, line 2, task " + first_id + ": no parent\n0 tasks were imported\n"));
}

TEST_F(ImportCommandTest, ScriptsGetNumbers) {
  const auto done = run({"--json", file("tasks.csv", columns + row_of(first_id))});
  const auto report = json::parse(done.out);
  EXPECT_FALSE(report.at("dry_run").as_bool());
  EXPECT_EQ(report.at("accepted").as_int64(), 1);
  EXPECT_EQ(report.at("from").at("executor").at("completed").as_int64(), 1);
}

TEST_F(ImportCommandTest, TablesAreReadHoweverTheyWereSaved) {
  const auto plain = columns + row_of(first_id);
  EXPECT_EQ(shown_text(plain), one_row);
  const auto replaced = [](std::string text, const std::string& from, const std::string& to) {
    for (size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size())
      text.replace(at, from.size(), to);
    return text;
  };
  const std::vector<std::string> variants{
    row_of(first_id),                        // without names
    "\xEF\xBB\xBF" + plain,                  //
    replaced(plain, "\n", "\r\n"),           //
    replaced(plain, ",", ";"),               //
    "sep=;\r\n" + replaced(plain, ",", ";"), //
    replaced(plain, ",", "\t"),              //
    "Tasks of the old system,,,\n,,,\n" + plain + ",,,,,,,,,,\n\n",
    replaced(plain, "problem_id", "Problem ID"),
    replaced(plain, ",,\n", ",\"\",\" \"\n"), // all cells in quotes
    replaced(plain, "2025-09-20 10:12:13.5+00", "20.09.2025 10:12:13.5"),
    plain + columns // pages that were put together
  };
  for (const auto& text : variants)
    EXPECT_EQ(shown_text(text), one_row) << text;
}

TEST_F(ImportCommandTest, DumpsOfTheDatabaseAreReadAsTheyAre) {
  const auto dump =
    "--\n-- PostgreSQL database dump\n--\n\nSET client_encoding = 'UTF8';\n\n"
    "COPY public.workers (id, status) FROM stdin;\nworker-001\tidle\n\\.\n\n"
    "COPY public.task_logs (id, task_id, \"timestamp\", level, message, context) FROM stdin;\n"
    "l1\t" +
    first_id +
    "\t2025-09-20 10:12:14+00\tinfo\ttwo\\tcells\\nC:\\\\x \"q\"\t{\"a\": \"b\\\\nc\"}\n\\.\n\n"
    "COPY public.tasks (id, problem_id, status, parameters, worker_id, result, error_details, created_at, "
    "updated_at, started_at, completed_at) FROM stdin;\n" +
    first_id +
    "\tpod-1\tcompleted\t{\"max_steps\": 10}\tworker-001-kind\t\\N\t\\N\t2025-09-20 10:12:13.5+00\t"
    "2025-09-20 12:12:14+02\t\\N\t\\N\n\\.\n\nALTER TABLE ONLY public.tasks\n";
  auto tasks = shown({file("dump.sql", dump)});
  ASSERT_EQ(tasks.size(), 1U);
  const auto line = tasks[0].at("logs").at(0);
  EXPECT_EQ(line.at("message").as_string(), "two\tcells\nC:\\x \"q\"");
  EXPECT_EQ(line.at("context").at("a").as_string(), "b\nc");
  tasks[0].as_object().erase("logs");
  EXPECT_EQ(json::parse(json::serialize(tasks)), json::parse(one_row));
}

TEST_F(ImportCommandTest, AllOfAFileMustBeUtf8BeforeAnythingIsSent) {
  std::string value;
  for (int i = 0; i < 40'000; ++i) // characters that cross the ends of buffers
    value += i % 7 == 0 ? "x" : "\U0001F600";
  const auto text = columns + row_of(first_id, "\"{\"\"a\"\": \"\"" + value + "\"\"}\"");
  for (const auto& end : {std::string{"hunter\xE4"}, std::string{"hunter\0", 7}, std::string{"hunter\xF0\x9F"}}) {
    const auto done = run({file("late.csv", text + end)});
    EXPECT_EQ(done.code, 2);
    EXPECT_THAT(done.err, HasSubstr("late.csv is not UTF-8 text at line 3: save it as UTF-8"));
    EXPECT_THAT(done.err, testing::Not(HasSubstr("hunter")));
  }
  EXPECT_THAT(run({"-"}, {"\xFF\xFE[\0]\0", 6}).err, HasSubstr("standard input is not UTF-8 text at line 1"));
  EXPECT_TRUE(node_.requests().empty());
  EXPECT_EQ(std::string{shown({file("a", text)}).at(0).at("parameters").at("a").as_string()}, value);
}

TEST_F(ImportCommandTest, MessagesKeepTheirSpacesAndStrayQuotes) {
  const auto lines =
    "task_id,message\n" + first_id + ",  at 5\" disk \r\n" + first_id + ",\"a\"b\"c\n" + first_id + ",d\n";
  const auto tasks = shown({file("logs.csv", lines), file("tasks.csv", columns + row_of(first_id))});
  std::vector<std::string> messages;
  for (const auto& line : tasks.at(0).at("logs").as_array())
    messages.emplace_back(line.at("message").as_string());
  EXPECT_THAT(messages, testing::UnorderedElementsAre("  at 5\" disk ", "ab\"c", "d"));
}

TEST_F(ImportCommandTest, LogsComeWithTheirTasks) {
  const std::string lines = "id,task_id,timestamp,level,message,context\n"
                            "l2," +
                            first_id +
                            ",2025-09-20 10:12:15+00,info,\"two, \"\"2\"\"\nlines\",{}\n"
                            "l1," +
                            first_id +
                            ",2025-09-20 10:12:14+00,error,one,\"{\"\"a\"\": 1}\"\n"
                            "l3," +
                            second_id + ",2025-09-20 10:12:14+00,info,else,{}\n";
  const auto tasks = shown({file("task_logs.csv", lines), file("tasks.csv", columns + row_of(first_id))});
  ASSERT_EQ(tasks.size(), 1U);
  const auto& log = tasks[0].at("logs").as_array();
  ASSERT_EQ(log.size(), 2U);
  EXPECT_EQ(log[0].at("message").as_string(), "one");
  EXPECT_EQ(log[0].at("context").at("a").as_int64(), 1);
  EXPECT_EQ(log[1].at("message").as_string(), "two, \"2\"\nlines");
}

TEST_F(ImportCommandTest, OnlyTheNewestLinesAreSent) {
  std::string lines = R"({"logs":[)";
  for (int i = 0; i < 150; ++i) // in no order
    lines += (i == 0 ? "" : ",") + (R"({"task_id":")" + first_id) + R"(","timestamp":"2025-09-20T10:00:00.)" +
             std::to_string(100 + i * 7 % 150) + R"(Z","message":"m"})";
  const auto tasks = shown({file("logs.json", lines + "]}"), file("tasks.csv", columns + row_of(first_id))});
  const auto& log = tasks.at(0).at("logs").as_array();
  ASSERT_EQ(log.size(), 100U);
  EXPECT_EQ(log.front().at("timestamp").as_string(), "2025-09-20T10:00:00.150Z");
  EXPECT_EQ(log.back().at("timestamp").as_string(), "2025-09-20T10:00:00.249Z");
}

TEST_F(ImportCommandTest, SavedAnswersAreReadHoweverTheyStand) {
  const std::string task =
    R"({"id":"task_1_1760000000000","task":{"type":"t"},"status":"failed","logs":[{"message":"m"}]})";
  const std::vector<std::string> variants{
    task,
    "[" + task + "]",
    R"({"tasks":[)" + task + R"(],"count":1})",
    R"({"count": 1, "tasks": [ )" + task + " ]}\n",
    "[" + (R"({"tasks":[)" + task) + "]}]", // jq -s
    "\xEF\xBB\xBF{\"tasks\":[]}\n" + task,
    "--_curl_--http://old/api/tasks/1\n" + task + "--_curl_--http://old/api/tasks/2\n{\"tasks\":[]}",
    "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n\r\n" + task,
  };
  for (const auto& text : variants)
    EXPECT_EQ(shown_text(text), "[" + task + "]") << text;
}

TEST_F(ImportCommandTest, ExportsHaveTasksBesideTheirLogs) {
  const auto task = one_row.substr(1, one_row.size() - 2);
  const std::string log = R"([{"id":"l","task_id":")" + first_id + R"(","message":"m"}])";
  for (const auto& pair : {R"("task":)" + task + R"(,"logs":)" + log, R"("logs":)" + log + R"(,"task":)" + task}) {
    const auto tasks = shown({file("x", R"({"task_count":1,"tasks":[{)" + pair + R"(,"conversations":[]}]})")});
    ASSERT_EQ(tasks.size(), 1U) << pair;
    EXPECT_EQ(tasks[0].at("problem_id").as_string(), "pod-1");
    EXPECT_EQ(tasks[0].at("logs").at(0).at("message").as_string(), "m");
  }
}

TEST_F(ImportCommandTest, LogOfOneTaskNamesIt) {
  const std::string task =
    R"({"id":"a","name":"n","task_type":"t","status":"completed","created_at":"2025-09-20T10:00:00"})";
  const std::string log =
    R"({"id":"a","entries":[{"sequence":1,"time":"2025-09-20T10:00:00Z","message":"m"}],"next":1})";
  const auto tasks = shown({file("x", "[" + task + "]" + log)});
  ASSERT_EQ(tasks.size(), 1U);
  EXPECT_EQ(tasks[0].at("logs").at(0).at("message").as_string(), "m");
  EXPECT_EQ(tasks[0].at("created_at").as_string(), "2025-09-20T10:00:00.000000Z") << "in the zone of this machine";
}

TEST_F(ImportCommandTest, StandardInputIsReadAsOftenAsNeeded) {
  const auto done = run({"-"}, columns + row_of(first_id));
  EXPECT_EQ(done.code, 0) << done.err;
  EXPECT_EQ(node_.requests().size(), 2U);
}

TEST_F(ImportCommandTest, WhatIsNoTableOfTasksIsNamed) {
  const auto error_of = [&](const std::string& content) {
    const auto done = run({file("x", content)});
    EXPECT_EQ(done.code, 2) << content;
    return done.err;
  };
  EXPECT_THAT(error_of("a,b\n1,2\n"), HasSubstr("with the columns id and problem_id"));
  EXPECT_THAT(error_of("\x1F\x8B\x08"), HasSubstr("gunzip"));
  EXPECT_THAT(error_of("PK\x03\x04"), HasSubstr("save its sheets as CSV"));
  EXPECT_THAT(error_of("PGDMP"), HasSubstr("pg_restore -f"));
  const std::string dump = "--\n-- PostgreSQL database dump\n--\n";
  EXPECT_THAT(error_of(dump), HasSubstr("no rows for the tables tasks"));
  EXPECT_THAT(error_of(dump + "INSERT INTO public.tasks VALUES ('a');\n"), HasSubstr("line 4: the dump uses INSERT"));
  EXPECT_THAT(error_of(dump + "COPY public.tasks (id, problem_id) FROM stdin;\n" + first_id + "\tp\n"),
              HasSubstr("line 6: the file is truncated in the middle of a table"));
  EXPECT_THAT(error_of(""), HasSubstr("the files contain no tasks"));
  EXPECT_THAT(error_of(columns + row_of(first_id, "\"{\"\"a")), HasSubstr("line 2: a quote opened here"));
  EXPECT_THAT(error_of(columns + row_of(first_id, "{a}")), HasSubstr("line 2: the column parameters is not JSON"));
  EXPECT_THAT(error_of(columns + first_id + ",p,failed,{},,,,01/02/2025 10:00,,,\n"),
              HasSubstr("the column created_at has '01/02/2025 10:00'"));
  EXPECT_THAT(error_of(columns + first_id + ",p\xE4,failed,{},,,,,,,\n"), HasSubstr("is not UTF-8 text at line 2"));
  EXPECT_THAT(error_of(R"({"tasks":[{"id":"a")"), HasSubstr("is truncated"));
  EXPECT_EQ(run({(folder_ / "missing").string()}).code, 2);
  EXPECT_EQ(run({folder_.string()}).code, 2);
}

TEST_F(ImportCommandTest, ATableThatEndsAnywhereInARowIsRefused) {
  const std::string time = "2025-09-20 10:12:13.25+00";
  const auto row = second_id + R"(,pod-1,completed,{},w,"{""a"": 1}",,)" + time + ',' + time + ',' + time + ',' + time;
  const auto front = columns + row_of(first_id);
  for (size_t size = 1; size < row.size(); ++size)
    EXPECT_EQ(run({file("x", front + row.substr(0, size))}).code, 2) << row.substr(0, size);
  EXPECT_THAT(run({file("x", front + second_id + ",pod-1\n")}).err,
              HasSubstr("line 3: the file is truncated in the middle"));
  EXPECT_THAT(run({file("x", "--\nCOPY tasks (id, problem_id, status) FROM stdin;\na\tb\n\\.\n")}).err,
              HasSubstr("line 3: this row has fewer values"));
  EXPECT_TRUE(node_.requests().empty());
  EXPECT_EQ(shown({file("x", front + row)}).size(), 2U) << "only the line ending is missing";
  EXPECT_EQ(shown({file("x", columns + first_id + ",p,failed\n" + second_id + ",p,failed\n")}).size(), 2U)
    << "empty cells are omitted throughout";
}

TEST_F(ImportCommandTest, ConcatenatedTablesKeepTheirOwnColumns) {
  const auto tasks = shown({file("x", "id,problem_id\n" + first_id + ",one\n\xEF\xBB\xBFproblem_id,id\n \"two\" ," +
                                        second_id + "\ntask_id,message\n" + second_id + ",hello\n")});
  ASSERT_EQ(tasks.size(), 2U);
  EXPECT_EQ(tasks[1].at("problem_id").as_string(), "two");
  EXPECT_EQ(tasks[1].at("logs").at(0).at("message").as_string(), "hello");
}

TEST_F(ImportCommandTest, ADumpMayHaveAnyLineEnding) {
  for (const std::string end : {"\n", "\r\n", "\r", " \n"}) {
    std::string dump;
    for (const auto* line : {"--", "COPY tasks (id, problem_id) FROM stdin;", "a\tp", "\\."})
      dump += line + end;
    EXPECT_EQ(shown_text(dump), R"([{"id":"a","problem_id":"p"}])");
  }
}

TEST_F(ImportCommandTest, TheOrderOfJsonMembersDoesNotMatter) {
  const std::string message(100'000, 'm'); // the id is beyond the read buffer
  const auto heady = R"({"logs":[{"id":"l","message":")" + message + R"("}],"status":"id","task":{},"id":"a"})";
  EXPECT_EQ(shown_text(R"({"tasks":[)" + heady + "]}"), '[' + heady + ']');
  const auto tasks = shown({file("x", R"({"entries":[{"message":"m"}],"id":"a"} {"name":"n","id":"a"})")});
  ASSERT_EQ(tasks.size(), 1U);
  EXPECT_EQ(tasks[0].at("logs").at(0).at("message").as_string(), "m");
}

TEST_F(ImportCommandTest, LogLinesThatAreNotImportedAreReported) {
  answer_with({{200, R"({"tasks":[{"id":"i","from":"executor","status":"failed","existing":true}]})"}});
  const auto tasks = file("tasks.csv", columns + row_of(first_id));
  const auto logs = file("logs.csv", "task_id,message\n" + first_id + ",a\n" + first_id + ",b\n" + second_id + ",c\n");
  const auto done = run({tasks, logs});
  EXPECT_THAT(done.out, HasSubstr("skipped  2 log lines: an import does not change an existing task"));
  EXPECT_THAT(done.out, HasSubstr("skipped  1 log line: the task is in none of the files"));
  EXPECT_EQ(json::parse(run({"--json", "--dry-run", tasks, logs}).out).at("skipped_log_lines"),
            json::parse(R"({"task_exists":2,"task_missing":1,"over_limit":0})"));
}

TEST_F(ImportCommandTest, NodeWithoutRoomIsAskedAgain) {
  answer_with({{429, R"({"error":{"message":"busy"}})", "Retry-After: 0\r\n"}, {200, answer}});
  const auto done = run({"--dry-run", file("tasks.csv", columns + row_of(first_id))});
  EXPECT_EQ(done.code, 0) << done.err;
}

} // namespace overwatch::cli
