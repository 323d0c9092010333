#include "http/transport/packing.hpp"

#include <gtest/gtest.h>
#include <zlib.h>
#include <zstd.h>

using namespace overwatch::http;

namespace {

std::string zlib_packed(const std::string& text, int window_bits) {
  z_stream stream{};
  deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, window_bits, 8, Z_DEFAULT_STRATEGY);
  std::string out(deflateBound(&stream, text.size()) + 64, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  deflate(&stream, Z_FINISH);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

std::string gzip_packed(const std::string& text) { return zlib_packed(text, MAX_WBITS + 16); }

std::string zstd_packed(const std::string& text) {
  std::string out(ZSTD_compressBound(text.size()), '\0');
  out.resize(ZSTD_compress(out.data(), out.size(), text.data(), text.size(), 3));
  return out;
}

// Nothing if it is malformed.
std::optional<std::string> result_of(packing how, const std::string& packed) {
  auto size = unpacked_size(how, packed, SIZE_MAX);
  return size ? std::optional{unpack(how, packed, *size)} : std::nullopt;
}

std::string long_text() {
  std::string out;
  for (int i = 0; i < 50'000; ++i)
    out += std::to_string(i * 7919 % 10'007) + ',';
  return out;
}

} // namespace

TEST(PackingTest, UnpacksWhatItPacked) {
  for (const auto& text : {std::string{}, std::string{"{}"}, long_text()})
    EXPECT_EQ(result_of(packing::gzip, pack(text)), text);
}

TEST(PackingTest, UnpacksWhatClientsPack) {
  for (const auto& text : {std::string{}, std::string{"{}"}, long_text()}) {
    const std::optional whole{text};
    EXPECT_EQ(result_of(packing::gzip, gzip_packed(text)), whole);
    EXPECT_EQ(result_of(packing::deflate, zlib_packed(text, MAX_WBITS)), whole);
    EXPECT_EQ(result_of(packing::deflate, zlib_packed(text, -MAX_WBITS)), std::nullopt) << "no zlib header";
    EXPECT_EQ(result_of(packing::zstd, zstd_packed(text)), whole);
  }
  const std::string both = "ab";
  EXPECT_EQ(result_of(packing::gzip, gzip_packed("a") + gzip_packed("b")), both);
  EXPECT_EQ(result_of(packing::zstd, zstd_packed("a") + zstd_packed("b")), both);
}

TEST(PackingTest, RefusesWhatIsDamagedOrCut) {
  for (auto how : {packing::gzip, packing::deflate, packing::zstd}) {
    auto text = long_text();
    auto packed = how == packing::gzip      ? gzip_packed(text)
                  : how == packing::deflate ? zlib_packed(text, MAX_WBITS)
                                            : zstd_packed(text);
    EXPECT_EQ(result_of(how, packed.substr(0, packed.size() - 1)), std::nullopt);
    EXPECT_EQ(result_of(how, packed + "x"), std::nullopt);
    EXPECT_EQ(result_of(how, "{\"name\": \"plain\"}"), std::nullopt);
    EXPECT_EQ(result_of(how, ""), std::nullopt);
  }
}

TEST(PackingTest, StopsWhenThereIsNoRoom) {
  const std::string zeros(100'000'000, '\0');
  for (const auto& [how, packed] :
       {std::pair{packing::gzip, gzip_packed(zeros)}, std::pair{packing::zstd, zstd_packed(zeros)}}) {
    auto size = unpacked_size(how, packed, 1'000'000).value_or(0);
    EXPECT_GT(size, 1'000'000u);
    EXPECT_LT(size, 1'100'000u);
  }
}

TEST(PackingTest, KnowsTheNamesOfStandards) {
  EXPECT_EQ(packing_of(""), packing::none);
  EXPECT_EQ(packing_of("identity"), packing::none);
  EXPECT_EQ(packing_of("GZIP"), packing::gzip);
  EXPECT_EQ(packing_of("x-gzip"), packing::gzip);
  EXPECT_EQ(packing_of("deflate"), packing::deflate);
  EXPECT_EQ(packing_of("zstd"), packing::zstd);
  EXPECT_EQ(packing_of("br"), std::nullopt);
  EXPECT_EQ(packing_of("gzip, gzip"), std::nullopt);
}
