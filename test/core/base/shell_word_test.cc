#include "core/base/shell_word.h"

#include <gtest/gtest.h>

namespace causeway {
namespace {

TEST(ShellWord, OnlyWhatAShellWouldChangeIsQuoted) {
    EXPECT_EQ(shell_word("spBv1.0/plant-1"), "spBv1.0/plant-1");
    EXPECT_EQ(shell_word(""), "''");
    EXPECT_EQ(shell_word("$thing/温 度"), "'$thing/温 度'");
    EXPECT_EQ(shell_word("it's"), R"('it'\''s')");
    EXPECT_EQ(last_shell_argument("-a/b"), "-- -a/b");
}

TEST(ShellWord, WhatMustNotBeShownIsEscaped) {
    EXPECT_EQ(shell_word("a/\x1b'\n"), R"($'a/\x1b\x27\x0a')");
    EXPECT_EQ(shell_word("`id`"), R"($'\x60id\x60')");
    EXPECT_EQ(shell_word("\xff"), R"($'\xff')");
}

}  // namespace
}  // namespace causeway
