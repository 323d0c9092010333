/* Makes each fsync and fdatasync of a process take at least 5 ms, as on a network disk. Load it with LD_PRELOAD. */
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier) */

#include <errno.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { sync_ns = 5000000, second_ns = 1000000000 };

static int sync_slowly(long call, int file) {
  struct timespec end;
  clock_gettime(CLOCK_MONOTONIC, &end);
  end.tv_sec += (end.tv_nsec + sync_ns) / second_ns;
  end.tv_nsec = (end.tv_nsec + sync_ns) % second_ns;
  const int result = (int)syscall(call, file);
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL) == EINTR) {
  }
  return result;
}

int fsync(int fd) { return sync_slowly(SYS_fsync, fd); }

int fdatasync(int fildes) { return sync_slowly(SYS_fdatasync, fildes); }
