#include "gateway/program/cli/shared/shell_line.h"

#include <cctype>
#include <utility>

#include "core/base/one_line.h"

namespace causeway::root {

ShellLine read_shell_line(std::string_view text) {
    ShellLine line;
    bool in_word = false;
    for (const char c : text) {
        const bool between =
            !line.backslash && line.quote == 0 && (c == ' ' || c == '\t' || c == '\n');
        if (between) {
            if (std::exchange(in_word, false)) {
                line.words.push_back(std::exchange(line.begun, {}));
            }
            continue;
        }
        if (std::exchange(line.backslash, false)) {
            line.begun.append(c == '\n' ? 0 : 1, c);
        } else if (c == '\\' && line.quote != '\'') {
            line.backslash = true;
        } else if (c == line.quote) {
            line.quote = 0;
        } else if (line.quote == 0 && (c == '\'' || c == '"')) {
            line.quote = c;
        } else {
            line.begun.push_back(c);
        }
        in_word = in_word || line.quote != 0 || !line.begun.empty();
    }
    return line;
}

bool may_offer(const ShellLine& line, std::string_view name) {
    return !name.empty() && name.starts_with(line.begun) && !name.starts_with('-') &&
           one_line(name) == name;
}

std::optional<std::string> rest_for_bash(const ShellLine& line, std::string_view name) {
    constexpr std::string_view kPlain = "-_./:";
    name.remove_prefix(line.begun.size());
    if (line.quote != 0) {
        const bool plain =
            name.find_first_of(line.quote == '"' ? "\"\\$`!" : "'") == std::string_view::npos;
        return plain && !line.backslash ? std::optional<std::string>(name) : std::nullopt;
    }
    std::string rest;
    bool escaped = line.backslash;
    for (const char c : name) {
        const auto byte = static_cast<unsigned char>(c);
        const bool plain =
            byte >= 0x80 || std::isalnum(byte) != 0 || kPlain.find(c) != std::string_view::npos;
        rest.append(std::exchange(escaped, false) || plain ? "" : "\\").push_back(c);
    }
    return rest;
}

}  // namespace causeway::root
