#include "runtime/monitoring/monitors/process_choice.hpp"
#include "tests/monitoring/monitors/looking.hpp"
#include "tests/monitoring/monitors/unprivileged.hpp"
#include "tests/support/process/background_program.hpp"
#include "tests/support/process/eventually.hpp"
#include "tests/support/process/program_run.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <filesystem>
#include <fstream>
#include <sstream>

#include <poll.h>
#include <unistd.h>

using namespace overwatch;
using namespace overwatch::test;
using testing::HasSubstr;

namespace {

/// Programs with names of their own, so that nobody else runs them.
class ProcessProbeTest : public testing::Test {
protected:
  /// A copy of `sleep`: its name is that of its file.
  std::string program(const std::string& name) {
    auto path = here.path() + "/" + name;
    std::filesystem::copy_file("/bin/sleep", path, std::filesystem::copy_options::skip_existing);
    return path;
  }

  std::unique_ptr<support::background_program> run(std::vector<std::string> argv) {
    return std::make_unique<support::background_program>(std::move(argv), here.path() + "/output");
  }

  /// Looks until it sees so many: a program that was forked has another name until it is loaded.
  probe_finding look_for(probe& x, double running) {
    probe_finding found;
    EXPECT_TRUE(support::eventually([&] {
      found = only(x.look(usual_limit));
      return has(found, "running") && number(found, "running") == running;
    }))
      << found.problem;
    return found;
  }

  support::scratch_directory here;
};

/// Of all processes that another program finds by their name.
double open_files(const std::string& name) {
  std::istringstream ids{support::run_program({"pidof", name}).output};
  double result = 0;
  for (std::string id; ids >> id;)
    for (const auto& entry : std::filesystem::directory_iterator{"/proc/" + id + "/fd"})
      result += entry.path().empty() ? 0 : 1;
  return result;
}

std::string own_name(const std::string& kind) { return "ow" + kind + std::to_string(::getpid()); }

} // namespace

TEST_F(ProcessProbeTest, WhatIsMissingIsUnhealthy) {
  auto found = only(make(definition_of(monitor_kind::process, own_name("no")))->look(usual_limit));
  EXPECT_THAT(found.problem, HasSubstr("no process named"));
  EXPECT_FALSE(found.unreachable);
  EXPECT_EQ(number(found, "running"), 0);
  auto relaxed = definition_of(monitor_kind::process, own_name("no"), {{"least", "0"}});
  EXPECT_EQ(only(make(relaxed)->look(usual_limit)).problem, "");
}

TEST_F(ProcessProbeTest, AllOfANameAreAddedUp) {
  auto name = own_name("a");
  auto one = run({program(name), "1000"});
  auto two = run({program(name), "1000"});
  auto probe = make(definition_of(monitor_kind::process, name, {{"least", "2"}}));
  auto found = look_for(*probe, 2);
  EXPECT_EQ(found.problem, "");
  EXPECT_GT(number(found, "memory_mb"), 0);
  EXPECT_LT(number(found, "memory_mb"), 20);
  EXPECT_EQ(number(found, "open_files"), open_files(name));
  EXPECT_LT(number(found, "age_s"), 60);
  two->kill();
  found = look_for(*probe, 1);
  EXPECT_THAT(found.problem, HasSubstr("expected at least 2"));
}

TEST_F(ProcessProbeTest, NamesLongerThanTheKernelKeeps) {
  auto name = own_name("-a-very-long-name-");
  auto other = run({program(name + "b"), "1000"});
  auto probe = make(definition_of(monitor_kind::process, name));
  EXPECT_EQ(number(only(probe->look(usual_limit)), "running"), 0);
  auto meant = run({program(name), "1000"});
  look_for(*probe, 1);
}

TEST_F(ProcessProbeTest, RestartsAreSeenBetweenTwoLooks) {
  auto name = own_name("r");
  auto probe = make(definition_of(monitor_kind::process, name));
  auto first = run({program(name), "1000"});
  EXPECT_EQ(number(look_for(*probe, 1), "restarts"), 0);
  first->kill();
  auto second = run({program(name), "1000"});
  EXPECT_TRUE(support::eventually([&] { return number(only(probe->look(usual_limit)), "restarts") == 1; }));
  EXPECT_EQ(number(only(probe->look(usual_limit)), "restarts"), 0);
}

TEST_F(ProcessProbeTest, PidFileMeansAProcessAndWhatItStarted) {
  auto file = here.path() + "/pid";
  auto probe = make(definition_of(monitor_kind::process, file, {{"by", "pid-file"}}));
  EXPECT_THAT(only(probe->look(usual_limit)).problem, HasSubstr("is missing or unreadable"));
  std::ofstream{file} << "none\n";
  EXPECT_THAT(only(probe->look(usual_limit)).problem, HasSubstr("contains no process ID"));
  // `cat` ends with the shell, which alone writes to it.
  auto fifo = here.path() + "/fifo";
  auto shell =
    run({"sh", "-c", "mkfifo " + fifo + "; cat " + fifo + " & exec 3> " + fifo + "; echo $$ > " + file + "; wait"});
  EXPECT_EQ(look_for(*probe, 2).problem, "");
  shell->kill();
  EXPECT_TRUE(support::eventually(
    [&] { return only(probe->look(usual_limit)).problem.find("is not running") != std::string::npos; }));
}

TEST_F(ProcessProbeTest, APidFileThatIsOlderThanItsProcessIsStale) {
  auto file = here.path() + "/pid";
  auto other = run({program("other"), "1000"});
  std::ofstream{file} << other->pid();
  auto probe = make(definition_of(monitor_kind::process, file, {{"by", "pid-file"}}));
  EXPECT_EQ(look_for(*probe, 1).problem, "");
  std::filesystem::last_write_time(file, std::filesystem::last_write_time(file) - std::chrono::hours{1});
  auto found = only(probe->look(usual_limit));
  EXPECT_THAT(found.problem, HasSubstr("is stale"));
  EXPECT_FALSE(found.unreachable);
  EXPECT_EQ(number(found, "running"), 0);
}

TEST_F(ProcessProbeTest, SharedMemoryCountsOnce) {
  auto file = here.path() + "/pid";
  auto family =
    run({"python3", "-c",
         "import mmap, os, sys\n"
         "memory = mmap.mmap(-1, 64 << 20, flags=mmap.MAP_SHARED | mmap.MAP_POPULATE)\n"
         "ready, alive = os.pipe(), os.pipe()\n"
         "for _ in range(4):\n"
         "  if os.fork() == 0:\n"
         "    os.close(alive[1]); memory[::4096]; os.write(ready[1], b'x'); os.read(alive[0], 1); os._exit(0)\n"
         "  os.read(ready[0], 1)\n"
         "with open(sys.argv[1], 'w') as file: file.write(str(os.getpid()))\n"
         "os.wait()",
         file});
  auto definition = definition_of(monitor_kind::process, file, {{"by", "pid-file"}});
  look_for(*make(definition), 5);
  definition.limits.emplace_back().metric = "open_files";
  definition.limits.back().limits.warning = 1000;
  auto expect_once = [&] {
    auto found = only(make(definition)->look(std::chrono::minutes{1}));
    EXPECT_THAT(number(found, "memory_mb"), testing::AllOf(testing::Gt(60), testing::Lt(3 * 64)));
    EXPECT_TRUE(has(found, "open_files")) << "it has a threshold, so it has a value or a reason";
    return reading(found, "memory_mb").note;
  };
  EXPECT_EQ(expect_once(), "");
  if (::getuid() == 0) // then the processes have capabilities that the thread lacks, which hides their memory maps
    run_unprivileged([&] { EXPECT_THAT(expect_once(), HasSubstr("estimated")); });
}

TEST_F(ProcessProbeTest, CommandLinesFitPatterns) {
  auto one = run({program("worker"), "1000", "1001"});
  auto two = run({program("worker"), "2000"});
  look_for(*make(definition_of(monitor_kind::process, here.path() + "/worker 1000*", {{"by", "command-line"}})), 1);
  look_for(*make(definition_of(monitor_kind::process, here.path() + "/worker*", {{"by", "command-line"}})), 2);
}

TEST_F(ProcessProbeTest, AClientThatTestsTheMonitorIsNoMatch) {
  const auto name = own_name("daemon");
  const auto pattern = '*' + name + '*';
  const auto wait = "import time; time.sleep(1000) # " + own_name("client");
  auto by_target = run({"python3", "-c", wait, R"({"target": ")" + pattern + "\"}"});
  auto by_name = run({"python3", "-c", wait, "monitors", "test", name});
  EXPECT_TRUE(support::eventually([&] {
    const auto shows = [&name](pid_t pid) {
      return procfs::read_file("/proc/" + std::to_string(pid) + "/cmdline").value_or("").find(name) !=
             std::string::npos;
    };
    return shows(by_target->pid()) && shows(by_name->pid());
  }));
  auto probe = make(definition_of(monitor_kind::process, pattern, {{"by", "command-line"}}));
  EXPECT_EQ(number(only(probe->look(usual_limit)), "running"), 0);
  auto daemon = run({program(name), "1000"});
  look_for(*probe, 1);
}

TEST_F(ProcessProbeTest, CpuIsThatOfOneCore) {
  auto busy = run({"sh", "-c", "while :; do :; done # " + own_name("busy")});
  auto definition = definition_of(monitor_kind::process, "*" + own_name("busy"), {{"by", "command-line"}});
  auto probe = make(definition);
  double cpu = 0;
  EXPECT_TRUE(support::eventually([&] {
    cpu = number(only(probe->look(usual_limit)), "cpu_percent");
    return cpu > 0;
  }));
  EXPECT_LE(cpu, 200) << "one core, and the grain of the clock";
}

TEST_F(ProcessProbeTest, ShortIntervalsHaveTheirCpu) {
  auto busy = run({"sh", "-c", "while :; do :; done # " + own_name("busy")});
  auto definition = definition_of(monitor_kind::process, "*" + own_name("busy"), {{"by", "command-line"}});
  EXPECT_TRUE(support::eventually([&] {
    auto probe = make(definition);
    probe->look(usual_limit);
    ::poll(nullptr, 0, 300); // the processes of the look before are still known
    return number(only(probe->look(usual_limit)), "cpu_percent") > 0;
  }));
}

TEST(ProcessChoiceTest, ChildrenAreNotCountedAsFirst) {
  monitors::process_list list;
  for (auto [pid, parent] : {std::pair{10, 1}, std::pair{11, 10}, std::pair{12, 1}}) {
    list.processes[pid].pid = pid;
    list.processes[pid].parent = parent;
  }
  EXPECT_EQ(monitors::without_children({10, 11, 12}, list), (std::set<pid_t>{10, 12}));
}
