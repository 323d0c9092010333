#include "runtime/machine_sampler.hpp"

#include "actors/events/metrics.hpp"
#include "runtime/platform/system/host_sampler.hpp"
#include "runtime/platform/system/procfs.hpp"

#include <malloc.h>

#include <chrono>
#include <thread>

// Of the allocator that releases are linked with, when it is there.
extern "C" [[gnu::weak]] int MallocExtension_GetNumericProperty(const char* property, size_t* value);

namespace overwatch {

namespace {

void add_heap(machine_sample& x) {
  if (MallocExtension_GetNumericProperty != nullptr) {
    size_t bytes = 0;
    if (MallocExtension_GetNumericProperty("generic.heap_size", &bytes) != 0)
      x.heap_total = bytes;
    if (MallocExtension_GetNumericProperty("generic.current_allocated_bytes", &bytes) != 0)
      x.heap_used = bytes;
    return;
  }
  auto heap = ::mallinfo2();
  x.heap_total = heap.arena + heap.hblkhd;
  x.heap_used = heap.uordblks + heap.hblkhd;
}

} // namespace

std::function<machine_sample()> make_machine_sampler(const std::string& data_dir) {
  return [host = make_host_sampler(data_dir), started = std::chrono::steady_clock::now()] {
    machine_sample x;
    x.time = now();
    auto shares = host();
    x.cpu_percent = shares["cpu_percent"];
    x.cores = std::thread::hardware_concurrency();
    if (auto load = procfs::read("/proc/loadavg", procfs::parse_loadavg))
      x.load = {load->one, load->five, load->fifteen};
    if (auto memory = procfs::read("/proc/meminfo", procfs::parse_meminfo)) {
      x.memory_total = memory->total;
      x.memory_free = memory->available;
    }
    x.uptime_seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - started).count();
    const auto used = read_process_totals();
    x.cpu_seconds = used.cpu_seconds;
    x.resident = used.resident_bytes;
    add_heap(x);
    return x;
  };
}

} // namespace overwatch
