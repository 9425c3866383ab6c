#include "gateway/program/config/known_keys.h"

#include <algorithm>
#include <limits>
#include <numeric>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include "core/base/one_line.h"
#include "core/base/setting.h"
#include "gateway/program/config/config_section.h"

namespace causeway::root {
namespace {

// The key with `number` for the item of each list.
std::string with_item_number(std::string_view key, std::string_view number) {
    std::string result;
    bool in_brackets = false;
    for (const char c : key) {
        in_brackets = in_brackets && c != ']';
        if (!in_brackets) {
            result += c;
        }
        if (c == '[') {
            in_brackets = true;
            result += number;
        }
    }
    return result;
}

// The keys of the section at `place`, without its path; none if there is no section.
std::vector<KeyDescription> keys_of_section(const Json::json_pointer& place) {
    Json asking;
    asking[place] = Section::question();
    Config ignored;
    const std::string answer = read_config_keys(asking, ignored);
    if (!answer.starts_with('\n')) {
        return {};
    }
    std::vector<KeyDescription> keys;
    for (const auto line : absl::StrSplit(answer, '\n', absl::SkipEmpty())) {
        const std::vector<std::string> cells = absl::StrSplit(line, '\t');
        keys.push_back({cells.at(0), cells.at(1), cells.at(2), cells.at(3), cells.at(4)});
    }
    return keys;
}

// False: there is no section at `place`.
bool add_keys_of_section(const Json::json_pointer& place, const std::string& prefix,
                         std::vector<std::string>& keys, std::vector<KeyDescription>& described) {
    const std::vector<KeyDescription> own = keys_of_section(place);
    for (const KeyDescription& one : own) {
        const std::string key = prefix + one.key;
        if (!one.meaning.empty()) {
            described.push_back(one);
            described.back().key = with_item_number(key, "");
        }
        if (!add_keys_of_section(place / one.key, key + ".", keys, described) &&
            !add_keys_of_section(place / one.key / std::size_t{0}, key + "[0].", keys, described)) {
            keys.push_back(key);
        }
    }
    return !own.empty();
}

std::string without_markup(const std::string& markdown) {
    Setting setting;
    setting.meaning = markdown;
    return setting.plain_meaning();
}

// How many characters must be added, removed or replaced (Levenshtein).
std::size_t edits_between(std::string_view from, std::string_view to) {
    std::vector<std::size_t> row(to.size() + 1);
    std::iota(row.begin(), row.end(), std::size_t{0});
    for (const char c : from) {
        std::size_t diagonal = row[0]++;
        for (std::size_t i = 1; i < row.size(); ++i) {
            const std::size_t replaced = diagonal + (c == to[i - 1] ? 0 : 1);
            diagonal = std::exchange(row[i], std::min({replaced, row[i] + 1, row[i - 1] + 1}));
        }
    }
    return row.back();
}

}  // namespace

std::string variable_of_key(std::string_view key) {
    return "CAUSEWAY__" + absl::AsciiStrToUpper(absl::StrReplaceAll(
                              std::string(key), {{".", "__"}, {"[", "__"}, {"]", ""}}));
}

bool is_within_key(std::string_view key, std::string_view outer) {
    return key.starts_with(outer) &&
           (key.size() == outer.size() || key[outer.size()] == '.' || key[outer.size()] == '[');
}

KnownKeys::KnownKeys() {
    add_keys_of_section(Json::json_pointer(), "", keys_, descriptions_);
    std::ranges::sort(keys_);
}

Result<std::string> KnownKeys::describe(std::string_view key) const {
    const std::string wanted = with_item_number(key, "");
    std::string text;
    for (const KeyDescription& one : descriptions_) {
        if (is_within_key(one.key, wanted)) {
            absl::StrAppend(&text, text.empty() ? "" : "\n", one.key,
                            "\n  values:  ", without_markup(one.values),
                            "\n  default: ", without_markup(one.usual), "\n  ",
                            without_markup(one.meaning), "\n");
        }
    }
    if (text.empty()) {
        return fail(one_line(key) + ": no such key; the nearest is " +
                    with_item_number(nearest(key), ""));
    }
    return text;
}

bool KnownKeys::has(std::string_view key) const {
    const std::string first = with_item_number(key, "0");
    return std::ranges::any_of(keys_, [&first](const std::string& known) {
        return is_within_key(known, first) || is_within_key(first, known);
    });
}

std::string KnownKeys::nearest(std::string_view key) const {
    constexpr std::size_t kComparedBytesMax = 128;
    constexpr std::size_t kEditsForOtherSection = 2;
    key = key.substr(0, kComparedBytesMax);
    const auto last_part = [](std::string_view path) { return path.substr(path.rfind('.') + 1); };
    const std::size_t open = key.find('[');
    const std::string_view number =
        open == std::string_view::npos ? "0" : key.substr(open + 1, key.find(']') - open - 1);
    const std::string name = variable_of_key(key);
    std::string best;
    std::pair<std::size_t, std::size_t> fewest(std::numeric_limits<std::size_t>::max(), 0);
    for (const std::string& known : keys_) {
        std::string candidate = with_item_number(known, number);
        const std::size_t whole = edits_between(name, variable_of_key(candidate));
        const std::size_t moved =
            edits_between(last_part(key), last_part(known)) + kEditsForOtherSection;
        // Only a name that is right but for a slip is looked for in other sections.
        const bool misplaced = moved <= kEditsForOtherSection + 1;
        if (const std::pair edits(misplaced ? std::min(whole, moved) : whole, whole);
            edits < fewest) {
            fewest = edits;
            best = std::move(candidate);
        }
    }
    return best;
}

}  // namespace causeway::root
