#include "http/transport/packing.hpp"
#include "tests/http/server_fixture.hpp"

#include <filesystem>
#include <fstream>
#include <regex>
#include <sstream>

using namespace overwatch;
using testing::HasSubstr;

namespace {

constexpr size_t most_packed_bytes = 250'000; // of the whole page

const std::string as_browser = "Accept: text/html,application/xhtml+xml,*/*;q=0.8\r\n";
const std::string takes_gzip = "Accept-Encoding: gzip, deflate, br, zstd\r\n";

class PageTest : public server_fixture {
protected:
  http_reply get(const std::string& path, const std::string& headers = {}) {
    return fetch(server->port(), "GET", path, {}, headers);
  }

  // The files of the page in the source tree.
  static std::vector<std::string> names() {
    std::vector<std::string> out;
    const std::filesystem::path root{OVERWATCH_PAGE_FILES};
    for (const auto& x : std::filesystem::recursive_directory_iterator{root})
      if (x.is_regular_file() && x.path().filename() != "index.html" && x.path().extension() != ".ts")
        out.push_back(x.path().lexically_relative(root).string());
    return out;
  }
};

std::string unpacked_text(const std::string& packed) {
  auto size = http::unpacked_size(http::packing::gzip, packed, SIZE_MAX);
  EXPECT_TRUE(size);
  return http::unpack(http::packing::gzip, packed, size.value_or(0));
}

} // namespace

TEST_F(PageTest, IsAtTheTopForWhoNamesHtml) {
  start();
  auto page = get("/", as_browser);
  EXPECT_EQ(page.status, 200);
  EXPECT_EQ(page.headers["content-type"], "text/html; charset=utf-8");
  EXPECT_THAT(page.body, HasSubstr("<title>Overwatch</title>"));
  for (const auto* accept : {"", "Accept: */*\r\n", "Accept: application/json\r\n"})
    EXPECT_EQ(json_of(get("/", accept)).at("name").as_string(), "overwatch") << accept;
}

TEST_F(PageTest, NeedsNoKeyWhileTheLinksOfTheApiDo) {
  options.door.loopback_role = std::nullopt;
  options.mode = [] { return access_mode::closed; };
  start();
  EXPECT_EQ(get("/", as_browser).status, 200);
  EXPECT_EQ(get("/page/app.js").status, 200);
  EXPECT_EQ(get("/").status, 401);
}

TEST_F(PageTest, HasAllThatItNames) {
  start();
  auto page = get("/", as_browser).body;
  static const std::regex address{R"((?:href|src)="([^"]*)\")"};
  size_t count = 0;
  for (std::sregex_iterator i{page.begin(), page.end(), address}; i != std::sregex_iterator{}; ++i, ++count) {
    auto path = (*i)[1].str();
    EXPECT_NE(path.front(), '/') << "behind a proxy the page may have a path of its own: " << path;
    EXPECT_EQ(get('/' + path).status, 200) << path;
  }
  EXPECT_GE(count, 3u);
}

TEST_F(PageTest, IsSentPackedAndStaysSmall) {
  start();
  auto bytes = get("/", as_browser + takes_gzip).body.size();
  auto all = names();
  EXPECT_GE(all.size(), 10u);
  for (const auto& name : all) {
    auto plain = get("/page/" + name);
    auto packed = get("/page/" + name, takes_gzip);
    EXPECT_EQ(plain.status, 200) << name;
    std::ostringstream source;
    source << std::ifstream{std::filesystem::path{OVERWATCH_PAGE_FILES} / name}.rdbuf();
    EXPECT_TRUE(plain.body == source.str()) << name << " is not served as it is in the source tree";
    EXPECT_EQ(plain.headers.count("content-encoding"), 0u) << name;
    EXPECT_EQ(packed.headers["content-encoding"], "gzip") << name;
    EXPECT_EQ(unpacked_text(packed.body), plain.body) << name;
    bytes += packed.body.size();
  }
  EXPECT_LT(bytes, most_packed_bytes);
}

TEST_F(PageTest, IsKeptUntilItChanges) {
  start();
  auto first = get("/page/app.js");
  EXPECT_EQ(first.headers["cache-control"], "no-cache");
  auto again = get("/page/app.js", "If-None-Match: " + first.headers["etag"] + "\r\n");
  EXPECT_EQ(again.status, 304);
  EXPECT_EQ(again.body, "");
  EXPECT_EQ(again.headers["etag"], first.headers["etag"]);
  EXPECT_EQ(get("/page/app.js", "If-None-Match: W/\"another\"\r\n").status, 200);
  EXPECT_NE(get("/page/style.css").headers["etag"], first.headers["etag"]);
}

TEST_F(PageTest, RunsNoCodeOfOthers) {
  start();
  for (const auto& reply : {get("/", as_browser), get("/page/app.js"), get("/page/icon.svg")}) {
    auto policy = reply.headers.at("content-security-policy");
    EXPECT_THAT(policy, HasSubstr("default-src 'none'; script-src 'self'; style-src 'self';"));
    EXPECT_THAT(policy, HasSubstr("frame-ancestors 'none'"));
    EXPECT_THAT(policy, testing::Not(HasSubstr("unsafe")));
    EXPECT_EQ(reply.headers.at("x-content-type-options"), "nosniff");
  }
}

TEST_F(PageTest, HasItsOwnFilesOnly) {
  start();
  for (const auto* path : {"/page", "/page/", "/page/index.html", "/page/nothing.js", "/page/../CMakeLists.txt",
                           "/page/%2e%2e/page.cpp", "/page/core"})
    EXPECT_EQ(get(path, as_browser).status, 404) << path;
  EXPECT_EQ(fetch(server->port(), "POST", "/page/app.js").status, 405);
}
