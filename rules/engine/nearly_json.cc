#include "rules/engine/nearly_json.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>

#include "core/base/json_string.h"
#include "core/base/text.h"
#include "rules/engine/json_text.h"

namespace causeway::rules {
namespace {

bool is_not_finite(std::string_view word) {
    const absl::string_view letters(word.data(), word.size());
    return absl::EqualsIgnoreCase(letters, "nan") || absl::EqualsIgnoreCase(letters, "inf") ||
           absl::EqualsIgnoreCase(letters, "infinity");
}

// With `same_places`, a word gives way to an empty array of its own length instead of null.
bool mend_into(std::string_view text, bool same_places, std::string& out) {
    const std::size_t end = text.find_last_not_of(std::string_view("\0 \t\r\n", 5)) + 1;
    const std::size_t zero = text.find('\0', end);
    bool changed = zero != std::string_view::npos;
    text = text.substr(0, zero);
    out.clear();
    std::size_t copied = 0;
    for (std::size_t at = 0; at < text.size();) {
        if (text[at] == '"') {
            at = behind_string(text, at);
            continue;
        }
        const std::size_t first = at + (text[at] == '-' || text[at] == '+' ? 1 : 0);
        std::size_t last = first;
        while (last < text.size() && absl::ascii_isalpha(static_cast<unsigned char>(text[last]))) {
            ++last;
        }
        if (is_not_finite(text.substr(first, last - first))) {
            out.append(text.substr(copied, at - copied)).append(same_places ? "[]" : "null");
            out.resize(same_places ? last : out.size(), ' ');
            copied = last;
            changed = true;
        }
        at = std::max(last, at + 1);
    }
    out.append(text.substr(copied));
    return changed;
}

}  // namespace

bool begins_like_json(std::string_view text) {
    text = without_mark(text);
    const std::size_t first = text.find_first_not_of(" \t\r\n");
    return first != std::string_view::npos && (text[first] == '{' || text[first] == '[');
}

bool mend_json(std::string_view text, std::string& out) { return mend_into(text, false, out); }

std::string json_flaw(std::string_view text) {
    std::string mended;
    mend_into(text, true, mended);
    const JsonError flaw = first_json_flaw(mended);
    return "at its byte " + std::to_string(flaw.offset) + ": " + flaw.message;
}

}  // namespace causeway::rules
