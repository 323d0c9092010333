#include "runtime/storage/backup_directory.hpp"
#include "runtime/storage/store_backup.hpp"
#include "runtime/storage/store_scrubber.hpp"
#include "tests/storage/temporary_directory.hpp"
#include "tests/storage/written_entries.hpp"
#include "tests/support/process/eventually.hpp"

#include <gmock/gmock.h>

#include <boost/crc.hpp>

#include <atomic>
#include <filesystem>
#include <fstream>

/// Damage in files that nobody reads.
namespace overwatch::test {

class ScrubTest : public testing::Test {
protected:
  ScrubTest() {
    for (int i = 0; i < few_entries; ++i)
      store_->write(short_entry(i), true);
    store_->checkpoint();
  }

  /// Flips a bit in the largest file with this extension. A second call repairs it.
  static std::filesystem::path flip_a_bit(const std::string& directory, const std::string& extension) {
    std::filesystem::path largest;
    for (const auto& x : std::filesystem::recursive_directory_iterator{directory})
      if (x.path().extension() == extension && (largest.empty() || x.file_size() > file_size(largest)))
        largest = x.path();
    std::fstream file{largest, std::ios::in | std::ios::out | std::ios::binary};
    constexpr std::streamoff offset = 10'000;
    const auto byte = static_cast<char>(file.seekg(offset).get() ^ 4);
    file.seekp(offset).put(byte);
    return largest;
  }

  static bool reports(const store_scrubber& scrubber, const std::string& file) {
    return support::eventually([&] { return scrubber.damaged_file() == file; });
  }

  temporary_directory directory_;
  std::string data_ = directory_.inside("data");
  std::string backups_ = directory_.inside("backups");
  std::unique_ptr<rocks_store> store_ = open_small(data_);
  store_scrubber_options eager_{1ULL << 30, std::chrono::milliseconds{1}, std::chrono::milliseconds{1}};
};

TEST_F(ScrubTest, AFindingOutlastsARestartAndEndsWithTheDamage) {
  const auto file = "rocks/" + flip_a_bit(data_, ".sst").filename().string();
  ASSERT_TRUE(reports(store_scrubber{*store_, eager_}, file));
  EXPECT_EQ(store_scrubber(*store_, {}).damaged_file(), file);
  flip_a_bit(data_, ".sst");
  ASSERT_TRUE(reports(store_scrubber{*store_, eager_}, ""));
  EXPECT_EQ(store_scrubber(*store_, {}).damaged_file(), "");
}

TEST_F(ScrubTest, FilesThatACompactionDeletesAreNoDamage) {
  std::atomic<int> findings{0};
  eager_.on_damage = [&](auto&&...) { ++findings; };
  eager_.bytes_per_second = 2 << 20;
  const store_scrubber scrubber{*store_, eager_};
  for (int i = 0; i < 4; ++i) {
    store_->write(entry(i), true);
    store_->checkpoint();
    store_->compact([] { return false; }, [](const char*, double) {});
  }
  EXPECT_EQ(findings, 0);
}

TEST_F(ScrubTest, ABackupOfADamagedStoreFails) {
  for (const auto* extension : {".sst", ".log"}) {
    flip_a_bit(data_, extension);
    const auto made = create_store_backup(*store_, backups_, "a", {});
    ASSERT_FALSE(made) << extension;
    EXPECT_THAT(describe(made.error()).message, testing::HasSubstr("is damaged"));
    EXPECT_TRUE(list_store_backups(backups_)->empty());
    flip_a_bit(data_, extension);
  }
  EXPECT_TRUE(create_store_backup(*store_, backups_, "a", {}));
}

// An earlier release made such backups: their own checksums are those of the damaged file.
TEST_F(ScrubTest, VerificationFindsDamageThatAFileHadWhenItWasCopied) {
  ASSERT_TRUE(create_store_backup(*store_, backups_, "a", {}));
  const auto file = flip_a_bit(backups_, ".sst");
  const auto crc_of = [](const std::string& bytes) {
    boost::crc_optimal<32, 0x1EDC6F41, 0xFFFFFFFF, 0xFFFFFFFF, true, true> sum;
    sum.process_bytes(bytes.data(), bytes.size());
    return std::to_string(sum.checksum());
  };
  {
    const auto directory = backup_directory::open(backups_, backup_directory::purpose::write);
    auto list = content_of((*directory)->list_path(1)).value();
    const auto crc = list.find("crc32 ", list.find(file.filename())) + 6;
    list.replace(crc, list.find_first_of(" \n", crc) - crc, crc_of(content_of(file).value()));
    write_file((*directory)->list_path(1), list);
    auto record = *(*directory)->read(1);
    record.list_checksum = checksum_of(list);
    ASSERT_FALSE((*directory)->write(record));
  }
  EXPECT_THAT(verify_store_backups(backups_, {}, {})->at(0).damage, testing::HasSubstr("block checksum mismatch"));
}

} // namespace overwatch::test
