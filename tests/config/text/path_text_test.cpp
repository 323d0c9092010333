#include "config/text/path_text.hpp"

#include "config/text/encoding.hpp"

#include <gtest/gtest.h>

namespace overwatch {

TEST(PathTextTest, EveryPathComesBack) {
  for (std::string path : {"/srv/Gr\xc3\xbc\xc3\x9f"
                           "e",
                           "/srv/caf\xe9", "/srv/\xff 50%/x", "caf\xe9*", "/a\nb\xf5", "file:x"}) {
    auto text = path_to_text(path);
    EXPECT_TRUE(is_utf8(text)) << text;
    EXPECT_EQ(path_from_text(text), path);
  }
  EXPECT_EQ(path_to_text("/srv/caf\xe9"), "file:///srv/caf%E9");
  EXPECT_EQ(path_to_text("/srv/50% off"), "/srv/50% off");
}

TEST(PathTextTest, WhatIsNoUrlIsAPath) {
  for (std::string text : {"file:50%", "file:a%zz", "file:plain%20name", "file", "/file:///x"})
    EXPECT_EQ(path_from_text(text), text);
  EXPECT_EQ(path_from_text("file:///a%20b"), "/a b");
  EXPECT_EQ(path_from_text("file:///a%E"), "file:///a%E");
}

TEST(PathTextTest, OnlyWholeCharactersAreUtf8) {
  EXPECT_TRUE(is_utf8("\xf0\x9f\x98\x80"));
  for (std::string text : {"\xc0\xaf", "\xed\xa0\x80", "\xf5\x80\x80\x80", "\xe2\x82", "\x80"})
    EXPECT_FALSE(is_utf8(text));
}

} // namespace overwatch
