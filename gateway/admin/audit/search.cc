#include "gateway/admin/audit/search.h"

#include <algorithm>
#include <charconv>
#include <fstream>
#include <string_view>

#include <nlohmann/json.hpp>

#include "gateway/admin/audit/files.h"
#include "gateway/admin/audit/record.h"

namespace causeway::audit {
namespace {

using Json = nlohmann::ordered_json;

constexpr unsigned kOffsetBits = 36;
constexpr Position kOffsetMask = (Position{1} << kOffsetBits) - 1;
constexpr std::uint64_t kSliceBytes = std::uint64_t{2} << 20;
constexpr std::size_t kParsedMax = 500;  // lines of a slice

bool holds(std::string_view text, std::string_view part) {
    return text.find(part) != std::string_view::npos;
}

// As it stands in a line.
std::string escaped(const std::string& text) {
    const std::string quoted = Json(text).dump(-1, ' ', true, Json::error_handler_t::replace);
    return quoted.substr(1, quoted.size() - 2);
}

// What can be told without parsing. The texts of `raw` are escaped.
bool may_match(std::string_view line, const Filter& raw) {
    constexpr std::string_view kTime = "\"at_ms\":";
    std::uint64_t at_ms = 0;
    if (const std::size_t at = line.find(kTime); at != std::string_view::npos) {
        std::from_chars(line.data() + at + kTime.size(), line.data() + line.size(), at_ms);
    }
    return at_ms >= raw.since_ms && at_ms <= raw.until_ms && holds(line, raw.who) &&
           holds(line, raw.text) && (raw.rule.empty() || holds(line, "\"rules_"));
}

std::string text_at(const Json& object, const char* key) {
    const auto found = object.find(key);
    return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

bool matches(std::string_view line, const Filter& filter) {
    const Json record = Json::parse(line, nullptr, false);
    if (!record.contains(filter.announcements ? "seq" : "status") ||
        !holds(text_at(record, "who"), filter.who)) {
        return false;
    }
    const Json details = record.value("details", Json::object());
    const auto names_rule = [&](const char* key) {
        const std::string list = text_at(details, key);
        return holds(" " + list + " ", " " + filter.rule + " ") || list.ends_with(kListGoesOn);
    };
    const auto has_text = [&](const Json& value) {
        return value.is_string() && holds(value.get<std::string>(), filter.text);
    };
    return (filter.rule.empty() || std::any_of(kRuleLists.begin(), kRuleLists.end(), names_rule)) &&
           (holds(text_at(record, "action"), filter.text) ||
            std::any_of(details.begin(), details.end(), has_text));
}

// `lines` are whole, and the first one is at `begin`.
Slice search_lines(std::string_view lines, Position begin, const Filter& filter, std::size_t max) {
    Filter raw = filter;
    raw.who = escaped(filter.who);
    raw.text = escaped(filter.text);
    Slice slice;
    for (std::size_t parsed = 0;
         !lines.empty() && parsed < kParsedMax && slice.hits.size() < max;) {
        const Position behind = begin + lines.size();
        lines.remove_suffix(1);
        const std::string_view line = lines.substr(lines.rfind('\n') + 1);
        lines.remove_suffix(line.size());
        if (may_match(line, raw)) {
            ++parsed;
            if (matches(line, filter)) {
                slice.hits.push_back({std::string(line), behind});
            }
        }
    }
    slice.rest = begin + lines.size();
    return slice;
}

}  // namespace

Slice search_slice(const std::string& directory, const Filter& filter, Position before,
                   std::size_t max) {
    std::vector<LogFile> files = list_files(directory);
    std::erase_if(files,
                  [before](const LogFile& one) { return one.number << kOffsetBits >= before; });
    if (files.empty()) {
        return {};
    }
    const Position file = files.back().number << kOffsetBits;
    std::ifstream in(files.back().path, std::ios::binary | std::ios::ate);
    const std::uint64_t end = std::min(static_cast<std::uint64_t>(in.tellg()), before - file);
    const std::uint64_t begin = end - std::min(end, kSliceBytes);
    std::string bytes(end - begin, '\0');
    in.seekg(static_cast<std::streamoff>(begin));
    if (!in.read(bytes.data(), static_cast<std::streamsize>(bytes.size()))) {
        return {{}, before, true};
    }
    // The line that the slice begins in is left to the next one, unless it is too long for a
    // record.
    std::string_view lines = bytes;
    const std::size_t cut = begin == 0 ? 0 : lines.substr(0, kLineBytesMax + 1).find('\n') + 1;
    lines.remove_prefix(cut);
    Slice slice = search_lines(lines, file + begin + cut, filter, max);
    if (files.size() == 1 && (slice.rest & kOffsetMask) == 0) {
        slice.rest = 0;
    }
    return slice;
}

}  // namespace causeway::audit
