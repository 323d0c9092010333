#include "config/fs/directory_walker.hpp"
#include "config/fs/durable_files.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <gmock/gmock.h>

#include <fcntl.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <functional>

namespace overwatch {

namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;

class recording_walker : public directory_walker {
public:
  using directory_walker::directory_walker;
  using directory_walker::walk;

  std::vector<std::string> events;
  std::function<void(const std::string&)> after_visit = [](const std::string&) {};

private:
  bool skip(node& /*x*/) override { return false; }
  bool visit(node& x) override {
    events.push_back(x.path);
    after_visit(x.path);
    return true;
  }
  void finished(node& x) override { events.push_back("end " + x.path); }
  void failed(node& x, step at, int error) override {
    events.push_back((at == step::depth ? "too deep " : error == ELOOP ? "link " : "failed ") + x.path);
  }
};

class FileSystemTest : public testing::Test {
protected:
  FileSystemTest() {
    fs::create_directories(at("tree/a/deep"));
    fs::create_directories(at("outside/secret"));
    fs::create_directory_symlink(at("outside"), at("tree/link"));
    std::ofstream{at("tree/file")} << "old";
    top_ = open_directory(at("tree"), O_RDONLY);
  }

  std::string at(const std::string& name) const { return fs::canonical(scratch_.path()) / name; }

  support::scratch_directory scratch_;
  owned_fd top_;
};

int error_of(const owned_fd& result) { return result ? 0 : errno; }

} // namespace

TEST_F(FileSystemTest, OpeningIsConfinedWithAndWithoutOpenat2) {
  const std::vector<std::pair<std::string, int>> cases{
    {"a/deep", 0}, {".", 0}, {"link", ELOOP}, {"link/secret", ELOOP}, {"missing/x", ENOENT}, {"file", ENOTDIR}};
  for (auto* open : {&open_below, &open_below_stepwise}) {
    for (const auto& [path, error] : cases) {
      EXPECT_EQ(error_of(open(top_.get(), path, O_RDONLY, mount_points::refuse)), error) << path;
      EXPECT_EQ(error_of(open(AT_FDCWD, at("tree/" + path), O_PATH, mount_points::cross)), error) << path;
    }
    EXPECT_EQ(error_of(open(top_.get(), "../outside", O_PATH, mount_points::cross)), EXDEV);
    EXPECT_EQ(error_of(open(top_.get(), at("outside"), O_PATH, mount_points::cross)), EXDEV);
    auto slash = open(AT_FDCWD, "/", O_PATH, mount_points::cross);
    EXPECT_EQ(error_of(open(slash.get(), "proc", O_RDONLY, mount_points::cross)), 0);
    EXPECT_EQ(error_of(open(slash.get(), "proc", O_RDONLY, mount_points::refuse)), EXDEV);
  }
}

TEST_F(FileSystemTest, SortedWalkStopsAtLinksAndAtTheDepthLimit) {
  recording_walker walker{{2, true}};
  walker.walk(top_.get(), ".", "/");
  EXPECT_THAT(walker.events,
              ElementsAre("/", "/a", "/a/deep", "too deep /a/deep", "end /a", "/file", "/link", "end /"));
}

TEST_F(FileSystemTest, DirectoryReplacedByALinkDuringTheWalkIsNotEntered) {
  recording_walker walker{{8, false}};
  walker.after_visit = [&](const std::string& path) {
    if (path != "a/deep")
      return;
    fs::remove(at("tree/a/deep"));
    fs::create_directory_symlink(at("outside"), at("tree/a/deep"));
  };
  walker.walk(top_.get(), "a", "a");
  EXPECT_THAT(walker.events, ElementsAre("a", "a/deep", "link a/deep", "end a"));
}

TEST_F(FileSystemTest, AtomicWriteReplacesTheFileOrLeavesNothing) {
  ASSERT_TRUE(write_atomically(at("tree/file"), "longer", S_IRUSR));
  EXPECT_EQ(fs::file_size(at("tree/file")), 6U);
  EXPECT_EQ(fs::status(at("tree/file")).permissions(), fs::perms::owner_read);
  EXPECT_EQ(write_atomically(top_.get(), "a", "bytes", top_.get()) ? 0 : errno, EISDIR);
  EXPECT_FALSE(fs::exists(at("tree/a.new")));
}

TEST_F(FileSystemTest, AtomicWriteDoesNotReuseALeftoverFile) {
  fs::create_hard_link(at("tree/file"), at("tree/key.new"));
  ASSERT_TRUE(write_atomically(at("tree/key"), "secret"));
  EXPECT_EQ(fs::status(at("tree/key")).permissions(), fs::perms::owner_read | fs::perms::owner_write);
  EXPECT_EQ(fs::file_size(at("tree/file")), 3U);
}

TEST_F(FileSystemTest, ListingIsSortedAndReportsErrors) {
  EXPECT_THAT(list_directory(at("tree")).paths, ElementsAre(at("tree/a"), at("tree/file"), at("tree/link")));
  EXPECT_FALSE(list_directory(at("tree")).error);
  EXPECT_EQ(list_directory(at("missing")).error, std::errc::no_such_file_or_directory);
}

TEST_F(FileSystemTest, ReadsStopAtTheEndOrAtTheLimit) {
  const owned_fd file{::open(at("tree/file").c_str(), O_RDWR)};
  const std::string added(40'000, 'x');
  ASSERT_TRUE(write_all(file.get(), added, 3));
  std::string last(4, '-');
  EXPECT_EQ(read_all(file.get(), last.data(), last.size(), 40'001), 2U);
  EXPECT_EQ(last, "xx--");
  EXPECT_EQ(read_rest(file.get(), 3), "old");
  EXPECT_EQ(read_rest(file.get()), added);
  EXPECT_EQ(read_rest(top_.get()) ? 0 : errno, EISDIR);
}

} // namespace overwatch
