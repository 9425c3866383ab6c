#include "core/shadow/document.h"

#include <optional>

#include "core/base/concat.h"
#include "core/shadow/texts.h"

namespace causeway::shadow {
namespace {

struct Placeholder {
    std::string_view before;
    std::string_view text;
    bool is_url = false;

    [[nodiscard]] bool is_kept() const { return before.ends_with('$'); }
};

// Effect: removes the next placeholder, and what stands before it, from the front of `json`.
std::optional<Placeholder> take_placeholder(std::string_view& json) {
    constexpr auto kNone = std::string_view::npos;
    for (std::size_t at = json.find("${"); at != kNone; at = json.find("${", at + 2)) {
        // A placeholder lies within one string, and has no escapes.
        const std::size_t end = json.find_first_of("{}\"\\", at + 2);
        if (end == kNone || json[end] != '}') {
            continue;
        }
        const std::string_view text = json.substr(at, end + 1 - at);
        const bool is_url = text == "${url}" || text.starts_with("${aws:iot:s3-presigned-url:") ||
                            text.starts_with("${aws:iot:s3-presigned-url-v2:");
        if (is_url || text == "${device}") {
            const Placeholder found{json.substr(0, at), text, is_url};
            json.remove_prefix(end + 1);
            return found;
        }
    }
    return std::nullopt;
}

}  // namespace

Placeholders count_placeholders(std::string_view json) {
    Placeholders counts;
    while (const auto one = take_placeholder(json)) {
        ++counts.all;
        counts.urls += one->is_url && !one->is_kept() ? 1 : 0;
    }
    return counts;
}

std::string filled_document(std::string_view json, std::string_view device, std::string_view url) {
    std::string out;
    while (const auto one = take_placeholder(json)) {
        out += one->before;
        if (one->is_kept() || (one->is_url && url.empty())) {
            out += one->text.substr(one->is_kept() ? 1 : 0);
        } else {
            out += escaped(one->is_url ? url : device.substr(device.find('/') + 1));
        }
    }
    return out.append(json);
}

}  // namespace causeway::shadow
