// A command line as far as it was typed, and how a name is added to it. Nothing is expanded. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace causeway::root {

struct ShellLine {
    std::vector<std::string> words;  // the complete words, without quotes and backslashes
    std::string begun;               // the word at the cursor, without quotes and backslashes
    char quote = 0;                  // the quote character that is still open
    bool backslash = false;          // the line ends in a backslash
};

[[nodiscard]] ShellLine read_shell_line(std::string_view text);

// Whether the name goes on from what was typed, cannot steer a terminal, and is no option.
[[nodiscard]] bool may_offer(const ShellLine& line, std::string_view name);

// What has to be typed on in bash, which quotes nothing by itself, to get the name. Nothing: it
// cannot be written in the quotes that are open. Precondition: may_offer().
[[nodiscard]] std::optional<std::string> rest_for_bash(const ShellLine& line,
                                                       std::string_view name);

}  // namespace causeway::root
