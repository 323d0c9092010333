#pragma once

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <string>

namespace overwatch::test {

/// From here on only this process, and what it starts, sees what it mounts. False where that is not allowed.
inline bool keep_mounts_private() {
  return ::unshare(CLONE_NEWNS) == 0 && ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0;
}

/// A file system whose server never answers: whoever asks it hangs, until this object ends. Needs
/// `keep_mounts_private`.
class hung_mount {
public:
  explicit hung_mount(std::string point) : point_{std::move(point)}, server_{::open("/dev/fuse", O_RDWR | O_CLOEXEC)} {
    auto options = "fd=" + std::to_string(server_) + ",rootmode=40000,user_id=0,group_id=0,allow_other";
    works_ =
      server_ >= 0 && ::mount("lost:/export", point_.c_str(), "fuse.lost", MS_NOSUID | MS_NODEV, options.c_str()) == 0;
  }

  ~hung_mount() {
    answer_with_an_error();
    if (works_)
      ::umount2(point_.c_str(), MNT_DETACH);
  }

  hung_mount(const hung_mount&) = delete;
  hung_mount& operator=(const hung_mount&) = delete;

  /// False where the test may not mount, or has no FUSE.
  bool works() const { return works_; }

  /// The server is gone for good: all calls end.
  void answer_with_an_error() {
    if (server_ >= 0)
      ::close(server_);
    server_ = -1;
  }

private:
  std::string point_;
  int server_;
  bool works_ = false;
};

} // namespace overwatch::test
