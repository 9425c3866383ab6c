#include "gateway/admin/audit/search.h"

#include <algorithm>
#include <charconv>
#include <fstream>
#include <string_view>

#include <nlohmann/json.hpp>

#include "core/io/http_message.h"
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

// For the letters that take two bytes in UTF-8.
unsigned small_letter_of(unsigned code) {
    const auto within = [code](unsigned first, unsigned last) {
        return code >= first && code <= last;
    };
    if ((within(0xC0, 0xDE) && code != 0xD7) || within(0x391, 0x3AB) || within(0x410, 0x42F)) {
        return code + 0x20;
    }
    if (within(0x100, 0x137) || within(0x14A, 0x177)) {
        return code | 1U;
    }
    if (within(0x139, 0x148) || within(0x179, 0x17E)) {
        return code + code % 2;
    }
    return within(0x400, 0x40F) ? code + 0x50 : code;
}

// A line with an escape or percent-encoding may have the text in another spelling.
bool may_hold(std::string_view line, const Wanted& wanted) {
    constexpr std::string_view kWho = "\"who\":\"";
    if (wanted.folded.empty() || holds(line, "\\") || holds(line, "%")) {
        return true;
    }
    const std::size_t at = line.find(kWho);
    const std::string_view rest = line.substr(at == std::string_view::npos ? 0 : at + kWho.size());
    return wanted.callers.contains(rest.substr(0, rest.find('"'))) ||
           holds(case_folded(line), wanted.folded);
}

// What can be told without parsing.
bool may_match(std::string_view line, const Filter& filter) {
    constexpr std::string_view kTime = "\"at_ms\":";
    std::uint64_t at_ms = 0;
    if (const std::size_t at = line.find(kTime); at != std::string_view::npos) {
        std::from_chars(line.data() + at + kTime.size(), line.data() + line.size(), at_ms);
    }
    return at_ms >= filter.since_ms && at_ms <= filter.until_ms &&
           (filter.rule.empty() || holds(line, "\"rules_")) && holds(line, filter.scope) &&
           may_hold(line, filter.who) && may_hold(line, filter.text);
}

std::string text_at(const Json& object, const char* key) {
    const auto found = object.find(key);
    return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

bool matches(std::string_view line, const Filter& filter) {
    const Json record = Json::parse(line, nullptr, false);
    const std::string who = text_at(record, "who");
    const auto names_caller = [&who](const Wanted& wanted) {
        return holds(case_folded(who), wanted.folded) || wanted.callers.contains(who);
    };
    if (!record.contains(filter.announcements ? "seq" : "status") || !names_caller(filter.who) ||
        (!filter.scope.empty() && text_at(record, "scope") != filter.scope)) {
        return false;
    }
    const Json details = record.value("details", Json::object());
    const auto names_rule = [&](const char* key) {
        const std::string list = text_at(details, key);
        return holds(" " + list + " ", " " + filter.rule + " ") || list.ends_with(kListGoesOn);
    };
    const auto has_text = [&](const Json& value) {
        return value.is_string() &&
               holds(case_folded(value.get<std::string>()), filter.text.folded);
    };
    const std::string action = text_at(record, "action");
    return (filter.rule.empty() || std::any_of(kRuleLists.begin(), kRuleLists.end(), names_rule)) &&
           (names_caller(filter.text) || has_text(Json(action)) ||
            has_text(Json(io::percent_decode(action).value_or(""))) ||
            std::any_of(details.begin(), details.end(), has_text));
}

// `lines` are whole, and the first one is at `begin`.
Slice search_lines(std::string_view lines, Position begin, const Filter& filter, std::size_t max) {
    Slice slice;
    for (std::size_t parsed = 0;
         !lines.empty() && parsed < kParsedMax && slice.hits.size() < max;) {
        const Position behind = begin + lines.size();
        lines.remove_suffix(1);
        const std::string_view line = lines.substr(lines.rfind('\n') + 1);
        lines.remove_suffix(line.size());
        if (may_match(line, filter)) {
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

std::string case_folded(std::string_view text) {
    std::string folded(text);
    for (std::size_t i = 0; i < folded.size(); ++i) {
        const unsigned byte = static_cast<unsigned char>(folded[i]);
        const unsigned next = static_cast<unsigned char>(folded[i + 1]);
        if (byte >= 'A' && byte <= 'Z') {
            folded[i] = static_cast<char>(byte + 0x20);
        } else if ((byte & 0xE0U) == 0xC0 && (next & 0xC0U) == 0x80) {
            const unsigned code = small_letter_of((byte & 0x1FU) << 6U | (next & 0x3FU));
            folded[i] = static_cast<char>(0xC0U | code >> 6U);
            folded[i + 1] = static_cast<char>(0x80U | (code & 0x3FU));
        }
    }
    return folded;
}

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
