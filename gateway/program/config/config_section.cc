// How a Section describes its keys: the cells of the manual's tables, in Markdown.
#include "gateway/program/config/config_section.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

namespace causeway::root {
namespace {

// "64 MiB" for a key that counts bytes. Empty for other keys, and if no such unit fits the number.
std::string in_binary_units(std::string_view key, std::uint64_t number) {
    if (key.find("bytes") == std::string_view::npos) {
        return "";
    }
    std::string text;
    for (const char* unit : {" KiB", " MiB", " GiB", " TiB", " PiB", " EiB"}) {
        if (number == 0 || number % 1024 != 0) {
            break;
        }
        number /= 1024;
        text = absl::StrCat(number, unit);
    }
    return text;
}

}  // namespace

void Section::describe(const char* key, std::string_view usual, std::string_view values,
                       const char* meaning) {
    if (!is_asked()) {
        return;
    }
    const std::string table =
        table_.empty() ? path_.substr(0, path_.find_first_of('[')) : std::string(table_);
    absl::StrAppend(&answer_, "\n", key, "\t", table, "\t",
                    usual.empty() ? "not set" : std::string(usual), "\t", std::string(values), "\t",
                    meaning);
}

void Section::describe_number(const char* key, std::uint64_t usual, std::uint64_t min,
                              std::uint64_t max, const char* meaning) {
    const auto bound = [key](std::uint64_t number) {
        const std::string size = in_binary_units(key, number);
        return size.empty() ? std::to_string(number) : size;
    };
    const std::string usual_size = in_binary_units(key, usual);
    const std::string shown =
        absl::StrCat("`", usual, "`", usual_size.empty() ? "" : " (" + usual_size + ")");
    describe(key, usual < min ? "" : shown, bound(min) + " to " + bound(max), meaning);
}

void Section::describe_text(const char* key, const std::string& usual, std::string_view values,
                            const char* meaning) {
    describe(key, usual.empty() ? "" : "`\"" + usual + "\"`", values, meaning);
}

void Section::describe_word(const char* key, std::size_t usual,
                            const std::vector<std::string>& words, const char* meaning) {
    describe_text(key, words[usual], "`\"" + absl::StrJoin(words, "\"`, `\"") + "\"`", meaning);
}

}  // namespace causeway::root
