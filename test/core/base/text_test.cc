#include "core/base/text.h"

#include <gtest/gtest.h>

namespace causeway {
namespace text_test {

using namespace std::string_literals;

std::string decoded(std::string bytes) {
    auto text = decode_text(std::move(bytes));
    return text ? *text : "error: " + text.error().message;
}

std::string utf16(const std::u16string& text, bool little, bool mark = true) {
    std::string out;
    for (const char16_t unit : (mark ? u"\uFEFF" : u"") + text) {
        const char high = static_cast<char>(unit >> 8);
        const char low = static_cast<char>(unit & 0xFF);
        out += little ? std::string{low, high} : std::string{high, low};
    }
    return out;
}

TEST(DecodeText, PassesOverAMarkAndLeavesTheRest) {
    EXPECT_EQ(decoded(""), "");
    EXPECT_EQ(decoded("\xEF\xBB\xBF"), "");
    EXPECT_EQ(decoded("\xEF\xBB\xBF{}\r\n"), "{}\r\n");
    EXPECT_EQ(decoded("\xEF\xBB{}"), "\xEF\xBB{}");
    EXPECT_EQ(decoded("grün\xFF"), "grün\xFF");
    EXPECT_EQ(decoded("\0\1\2\3"s), "\0\1\2\3"s);
}

TEST(DecodeText, ReadsUtf16ByItsMark) {
    for (const bool little : {false, true}) {
        EXPECT_EQ(decoded(utf16(u"{\"a\": \"gr\u00FCn \u20AC \U0001F600\"}", little)),
                  "{\"a\": \"grün € 😀\"}");
        EXPECT_EQ(decoded(utf16(u"[1]", little, false)),
                  "error: it is UTF-16 without a byte order mark: save it as UTF-8");
        EXPECT_EQ(decoded(utf16(u"a\xD83D", little)),
                  "error: it begins as UTF-16 and holds half a character: save it as UTF-8");
        EXPECT_EQ(decoded(utf16(u"\xDE00\xD83D", little)),
                  "error: it begins as UTF-16 and holds half a character: save it as UTF-8");
        EXPECT_EQ(decoded(utf16(u"ab", little) + "c"),
                  "error: it begins as UTF-16 and holds half a character: save it as UTF-8");
    }
    EXPECT_EQ(decoded("\xFF\xFE\0\0a\0\0\0"s), "error: it is UTF-32: save it as UTF-8");
}

TEST(DecodeFirstLine, TakesAMarkAndNamesUtf16) {
    EXPECT_EQ(decode_first_line("\xEF\xBB\xBF{}").value(), "{}");
    for (const bool mark : {false, true}) {
        const auto line = decode_first_line(utf16(u"{}", true, mark) + "\n");
        ASSERT_FALSE(line);
        EXPECT_EQ(line.error().message, "it is UTF-16: save it as UTF-8");
    }
}

TEST(Lines, OfAValueInAFile) {
    EXPECT_EQ(without_line_end("secret\r\n\n"), "secret");
    EXPECT_EQ(without_line_end(" a\nb "), " a\nb ");
    EXPECT_EQ(without_line_end("\n"), "");
    EXPECT_EQ(first_line("password\r\nnote"), "password");
    EXPECT_EQ(first_line("password"), "password");
}

}  // namespace text_test
}  // namespace causeway
