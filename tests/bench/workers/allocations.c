/* Counts a process's calls of `operator new`. Load it with LD_PRELOAD. BENCH_ALLOCATIONS names a file of zeros, which
 * it fills with 64-bit counters; the count is their sum. Each thread has a cache line, so counting costs little. */
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier) */

#include <dlfcn.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

enum { counters_per_line = 8, line_bytes = counters_per_line * sizeof(uint64_t) };

typedef void* allocator(size_t);

static uint64_t* counters;
static size_t lines;

__attribute__((constructor)) static void map_counters(void) {
  const char* path = getenv("BENCH_ALLOCATIONS");
  const int file = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);
  if (file < 0)
    return;
  lines = (size_t)lseek(file, 0, SEEK_END) / line_bytes;
  void* memory = mmap(NULL, lines * line_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  counters = memory == MAP_FAILED ? NULL : memory;
  close(file);
}

static void* count_and_allocate(allocator** next, const char* symbol, size_t bytes) {
  static atomic_size_t threads;
  static _Thread_local uint64_t* own;
  if (own == NULL && counters != NULL)
    own = counters + (threads++ % lines * counters_per_line);
  if (own != NULL)
    ++*own;
  if (*next == NULL)
    *(void**)next = dlsym(RTLD_NEXT, symbol);
  return (*next)(bytes);
}

allocator new_object __asm__("_Znwm");
allocator new_array __asm__("_Znam");

void* new_object(size_t bytes) {
  static allocator* next;
  return count_and_allocate(&next, "_Znwm", bytes);
}

void* new_array(size_t bytes) {
  static allocator* next;
  return count_and_allocate(&next, "_Znam", bytes);
}
