// A diagnostic as people read it.
#include <array>

#include <re2/re2.h>

#include "rules/engine/rule_reader.h"
#include "rules/engine/rule_set.h"

namespace causeway::rules {

std::string to_string(const Diagnostic& diagnostic) {
    return diagnostic.file + ":" + std::to_string(diagnostic.line) + ":" +
           std::to_string(diagnostic.column) + ": " + diagnostic.message;
}

namespace {

constexpr std::size_t kExcerptBefore = 60;  // characters of a long line
constexpr std::size_t kExcerptAfter = 40;

std::string_view line_of(std::string_view text, std::uint32_t line) {
    for (std::uint32_t i = 1; i < line; ++i) {
        const std::size_t end = text.find('\n');
        text = end == std::string_view::npos ? std::string_view{} : text.substr(end + 1);
    }
    text = text.substr(0, text.find('\n'));
    return text.substr(0, text.find('\r'));
}

// The line with stars in place of what looks like a secret.
std::string without_written_secrets(std::string_view line) {
    static const re2::RE2 written(
        R"re((?i)"(?:password|\w*token|\w+_key|authorization)"\s*:\s*"((?:[^"\\]|\\.)*)|://([^/@"]*)@)re");
    std::string shown(line);
    std::array<re2::StringPiece, 3> found;
    const re2::StringPiece text(line.data(), line.size());
    for (std::size_t at = 0; written.Match(text, at, text.size(), RE2::UNANCHORED, found.data(), 3);
         at = static_cast<std::size_t>(found[0].data() - text.data()) + found[0].size()) {
        const re2::StringPiece secret = found[1].data() != nullptr ? found[1] : found[2];
        shown.replace(static_cast<std::size_t>(secret.data() - text.data()), secret.size(),
                      secret.size(), '*');
    }
    return shown;
}

// Two lines: characters of `line` around `column` (from 1), and the caret.
std::string excerpt(std::string_view line, std::uint32_t column) {
    std::string shown;
    std::string caret;
    std::size_t at = 0;
    for (const char c : line) {
        at += begins_character(c) ? 1 : 0;
        if (at > column + kExcerptAfter) {
            break;
        }
        if (at + kExcerptBefore < column) {
            continue;
        }
        shown.push_back(c == '\t' ? ' ' : c);
        if (begins_character(c) && at < column) {
            caret.push_back(' ');
        }
    }
    return "    " + shown + "\n    " + caret + "^";
}

}  // namespace

std::string to_string(const Diagnostic& diagnostic, std::span<const SourceFile> files) {
    std::string out = to_string(diagnostic);
    for (const SourceFile& file : files) {
        if (file.path == diagnostic.file) {
            // A whole file may be one line. A string is not cut, so its secret is recognized.
            const std::string_view line = line_of(file.text, diagnostic.line);
            const std::size_t end = line.find('"', 4 * (diagnostic.column + kExcerptAfter));
            const std::size_t shown =
                end != std::string_view::npos ? end + 1 : 4 * (diagnostic.column + kExcerptAfter);
            return out + "\n" +
                   excerpt(without_written_secrets(line.substr(0, shown)), diagnostic.column);
        }
    }
    return out;
}

}  // namespace causeway::rules
