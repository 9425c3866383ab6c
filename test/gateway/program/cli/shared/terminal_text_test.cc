// Tables at a terminal, and names in a shell's line.
#include <sstream>

#include <gtest/gtest.h>

#include "gateway/program/cli/shared/harmless_output.h"
#include "gateway/program/cli/shared/shell_line.h"
#include "gateway/program/cli/shared/table.h"

namespace causeway::root {
namespace {

TEST(TableText, ColumnsLineUpByWhatIsSeen) {
    EXPECT_EQ(table_text({{"温度", "1"}, {"e\u0301\x1b", "2"}}, 80), "温度  1\ne\u0301?    2\n");
    EXPECT_EQ(fitted("温度温度", 6), "温度…");
}

TEST(TableText, SentencesGiveWayFirstAndThenRowsBecomeBlocks) {
    const std::vector<TableRow> rows{
        {"ID", "N", "WHY"},
        {"a-name-that-people-will-copy", "7", "it has not said a word since noon"}};
    EXPECT_EQ(table_text(rows, 55),
              "ID                            N  WHY\n"
              "a-name-that-people-will-copy  7  it has not said a word\n"
              "                                 since noon\n");
    EXPECT_EQ(
        table_text(rows, 38),
        "ID   a-name-that-people-will-copy\nN    7\nWHY  it has not said a word since noon\n");
}

TEST(TableText, NoLineIsWiderThanTheTerminalAndAPipeGetsAll) {
    const std::string huge(5'000, 'x');
    const std::vector<TableRow> rows{
        {"A", "B", "C"}, {huge, "", " 温 度温度温度温度温度温度\xff"}, {}, {"x"}};
    for (std::size_t columns = 8; columns < 90; columns += 3) {
        std::istringstream text(table_text(rows, columns, "  "));
        for (std::string line; std::getline(text, line);) {
            EXPECT_LE(display_width(line), columns) << line;
        }
    }
    EXPECT_NE(table_text(rows, 0).find(huge), std::string::npos);
}

TEST(TableText, ARowStaysOneLineInAPipe) {
    EXPECT_EQ(table_text({{"a\nb", "\t"}}, 0), "a\\u000ab  \\u0009\n");
}

TEST(HarmlessOutput, EscapesWhatSteersHoweverTheTextIsCut) {
    const std::string text = "ä温😀\t\x1b[2J\x7f\xc2\x9b\xe2\x80\xae\x9b\xe2z\r\na\rb\xe2\x80";
    for (std::size_t cut = 0; cut <= text.size(); ++cut) {
        std::ostringstream shown;
        std::ostream stream(shown.rdbuf());
        {
            const HarmlessOutput filter(stream);
            stream << unfiltered("\x1b[K\xff") << text.substr(0, cut) << text.substr(cut);
        }
        EXPECT_EQ(shown.str(),
                  "\x1b[K\xffä温😀\t\\u001b[2J\\u007f\\u009b\\u202e\\x9b\\xe2z\r\na"
                  "\\u000db\\xe2\\x80")
            << cut;
    }
}

TEST(ShellLine, ANameStaysOneWordWhateverQuoteIsOpen) {
    const std::string name = "a $(b)";
    EXPECT_EQ(rest_for_bash(read_shell_line("x a"), name), R"(\ \$\(b\))");
    EXPECT_EQ(rest_for_bash(read_shell_line(R"(x a\ \)"), name), R"($\(b\))");
    EXPECT_EQ(rest_for_bash(read_shell_line("x 'a "), name), "$(b)");
    EXPECT_EQ(rest_for_bash(read_shell_line("x \"a"), name), std::nullopt);
    EXPECT_EQ(read_shell_line("x  '' \"y z\" ").words, (std::vector<std::string>{"x", "", "y z"}));
    EXPECT_FALSE(may_offer({}, "a\nb"));
    EXPECT_FALSE(may_offer({}, "--yes"));
}

}  // namespace
}  // namespace causeway::root
