// A program that writes a history, says after each value how many there are (a line with a number), and waits to be
// killed:
//
//     dying_sampler DIRECTORY FIRST

#include "runtime/monitoring/series/open_series.hpp"
#include "runtime/storage/rocks_store.hpp"
#include "tests/monitoring/series/values.hpp"

#include <cstdlib>
#include <string>
#include <unistd.h>

using namespace overwatch;
using namespace overwatch::test;

int main(int argc, char** argv) {
  if (argc != 3)
    return 1;
  auto db = open_rocks_store(argv[1], {});
  if (!db)
    return 3;
  auto store = open_series(**db);
  for (int i = std::atoi(argv[2]);; ++i) {
    auto time = start + seconds{i};
    if (store->add({sample_of(time, i % 100), sample_of(time, i % 7, "memory_percent")}))
      return 2;
    if (i % 10 == 0)
      store->maintain(time + minutes{5}, series_role::offline);
    auto line = std::to_string(i) + "\n";
    if (::write(STDOUT_FILENO, line.data(), line.size()) < 0)
      return 4;
  }
}
