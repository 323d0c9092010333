// Which files keep their inode in a restore, as a bind mount of one file needs.

#include "tests/snapshots/undo_fixture.hpp"

#include <fcntl.h>
#include <sys/stat.h>

namespace overwatch::test {

namespace {

class InPlaceTest : public UndoPathsTest {
protected:
  ino_t inode() const {
    struct stat st {};
    EXPECT_EQ(::stat(path.c_str(), &st), 0);
    return st.st_ino;
  }

  // A deploy edits the file in place and fails.
  bool keeps_inode(
    const std::string& good, const std::function<void()>& meanwhile = [] {}) {
    write_file(path, good);
    capture("edit", {tree()});
    const auto before = inode();
    write_file(path, "broken");
    meanwhile();
    EXPECT_FALSE(restore("edit").error);
    EXPECT_EQ(file_content(path), good);
    EXPECT_EQ(file_content(kept("/conf", "edit")), "broken");
    return inode() == before;
  }

  const std::string path = tree("/conf");
};

} // namespace

TEST_F(InPlaceTest, AnUnusedFileThatWasEditedInPlace) { EXPECT_TRUE(keeps_inode("good")); }

TEST_F(InPlaceTest, NotALargeFile) { EXPECT_FALSE(keeps_inode(std::string((1 << 20) + 1, 'g'))); }

TEST_F(InPlaceTest, NotADatabase) {
  EXPECT_FALSE(keeps_inode(std::string{"SQLite format 3"} + std::string(497, '\0')));
}

TEST_F(InPlaceTest, NotAFileThatIsOpen) {
  owned_fd reader;
  EXPECT_FALSE(keeps_inode("good", [&] { reader = owned_fd{::open(path.c_str(), O_RDONLY | O_CLOEXEC)}; }));
}

TEST_F(InPlaceTest, NotAFileWithAnotherLink) {
  EXPECT_FALSE(keeps_inode("good", [&] { std::filesystem::create_hard_link(path, at.path() + "/link"); }));
  EXPECT_EQ(file_content(at.path() + "/link"), "broken");
}

} // namespace overwatch::test
