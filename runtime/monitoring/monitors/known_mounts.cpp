#include "runtime/monitoring/monitors/known_mounts.hpp"

#include "config/fs/durable_files.hpp"
#include "config/log/log.hpp"
#include "messages/codec.hpp"
#include "runtime/monitoring/monitors/host_mounts.hpp"

#include <mntent.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iterator>
#include <memory>

namespace overwatch::monitors {

namespace {

struct saved_mounts {
  std::map<std::string, std::vector<std::string>> points; // by owner
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, saved_mounts& x) {
  return f(x.points);
}

} // namespace

known_mounts::known_mounts(std::string file) : file_{std::move(file)} {
  std::ifstream in{file_, std::ios::binary};
  saved_mounts saved;
  if (!decode(std::string{std::istreambuf_iterator<char>{in}, {}}, saved)) {
    log_line(severity::warning, "monitor", "ignored a damaged list of known mounts", {{"file", file_}});
    return;
  }
  for (const auto& [owner, points] : saved.points)
    owners_[owner].points = {points.begin(), points.end()};
}

void known_mounts::add(const std::string& owner, const std::string& point) {
  const std::lock_guard lock{mutex_};
  if (point == "/" || (owners_.size() >= max_owners && !owners_.contains(owner)))
    return;
  if (auto& points = owners_[owner].points; points.size() < max_points && points.insert(point).second)
    save();
}

void known_mounts::remove(const std::string& owner, const std::string& point) {
  const std::lock_guard lock{mutex_};
  if (const auto found = owners_.find(owner); found != owners_.end() && found->second.points.erase(point) > 0)
    save();
}

std::vector<std::string> known_mounts::missing(const std::string& owner, const std::vector<procfs::mount>& mounts) {
  const std::lock_guard lock{mutex_};
  const auto now = std::chrono::steady_clock::now();
  std::vector<std::string> result;
  if (const auto found = owners_.find(owner); found != owners_.end()) {
    found->second.used_at = now;
    for (const auto& point : found->second.points)
      if (const auto* mount = mount_containing(mounts, point);
          mount != nullptr && mount->point != point && mount->type != "autofs")
        result.push_back(point);
  }
  if (now - pruned_at_ > std::chrono::hours{1}) {
    pruned_at_ = now;
    const auto before = owners_.size();
    for (auto i = owners_.begin(); i != owners_.end();)
      i = now - i->second.used_at > forget_after ? owners_.erase(i) : std::next(i);
    if (owners_.size() < before || !is_saved_)
      save();
  }
  return result;
}

void known_mounts::save() {
  saved_mounts saved;
  for (const auto& [owner, x] : owners_)
    saved.points[owner] = {x.points.begin(), x.points.end()};
  is_saved_ = file_.empty() || write_atomically(file_, encode(saved));
  if (!is_saved_)
    log_line(severity::warning, "monitor", "cannot save the list of known mounts",
             {{"file", file_}, {"reason", std::strerror(errno)}});
}

bool is_mounted_at_boot(const std::string& point, const std::string& fstab) {
  const std::unique_ptr<FILE, int (*)(FILE*)> file{::setmntent(fstab.c_str(), "re"), ::endmntent};
  mntent entry{};
  std::array<char, 8'192> text{};
  while (file && ::getmntent_r(file.get(), &entry, text.data(), int{text.size()}) != nullptr)
    if ((entry.mnt_dir == point || entry.mnt_dir == point + '/') && ::hasmntopt(&entry, "noauto") == nullptr)
      return true;
  return false;
}

} // namespace overwatch::monitors
