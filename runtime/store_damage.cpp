#include "runtime/store_damage.hpp"

#include "config/log/log.hpp"

namespace overwatch {

namespace {

const std::string remedy_for_damage =
  "Check its disk, stop it and move its data directory aside. In a cluster, start it empty while the other nodes are "
  "up. Restore a single node from a verified backup with `overwatch restore`";

} // namespace

std::unique_ptr<store_scrubber> start_scrubber(rocks_store& db) {
  store_scrubber_options options;
  options.on_damage = [](const std::string& file, const std::string& reason) {
    log_line(severity::error, "store", "this node has a damaged store. " + remedy_for_damage,
             {{"file", file}, {"reason", reason}});
  };
  return std::make_unique<store_scrubber>(db, std::move(options));
}

std::string describe_damage(const store_scrubber& scrubber) {
  const auto file = scrubber.damaged_file();
  return file.empty() ? file
                      : "has a damaged store: the file " + file + " is corrupt or unreadable. " + remedy_for_damage;
}

} // namespace overwatch
