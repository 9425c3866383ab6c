#include "gateway/http/fast_json.h"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cstring>

#include <simdjson.h>

#include "core/base/digits.h"
#include "core/io/http_message.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

constexpr int kViewDepthMax = 32;
constexpr std::size_t kParserBytesKept = 2U << 20;

// False: it is too deep, or has more values than are `left`.
bool fill_view(simdjson::dom::element from, int depth, std::size_t& left, JsonView& to) {
    if (depth > kViewDepthMax || left == 0) {
        return false;
    }
    --left;
    simdjson::dom::object object;
    simdjson::dom::array array;
    bool flag = false;
    if (from.get(to.text) == simdjson::SUCCESS) {
        to.kind = JsonView::Kind::kText;
    } else if (from.get(object) == simdjson::SUCCESS) {
        to.kind = JsonView::Kind::kObject;
        for (const auto member : object) {
            to.items.emplace_back().key = member.key;
            if (!fill_view(member.value, depth + 1, left, to.items.back())) {
                return false;
            }
        }
    } else if (from.get(array) == simdjson::SUCCESS) {
        to.kind = JsonView::Kind::kList;
        to.items.reserve(std::min(array.size(), left));
        for (const auto item : array) {
            if (!fill_view(item, depth + 1, left, to.items.emplace_back())) {
                return false;
            }
        }
    } else if (from.get(flag) == simdjson::SUCCESS) {
        to.kind = flag ? JsonView::Kind::kTrue : JsonView::Kind::kFalse;
    } else if (from.get(to.real) == simdjson::SUCCESS) {
        to.kind = JsonView::Kind::kNumber;
        if (std::uint64_t whole = 0; from.get(whole) == simdjson::SUCCESS) {
            to.number = whole;
        }
    }
    return true;
}

// simdjson does not say where.
std::string why_not_json(std::string_view text) {
    constexpr const char* kBeyond = "the body has a number beyond 64 bits, or is nested too deeply";
    try {
        const Json parsed = Json::parse(text);
    } catch (const Json::parse_error& fault) {
        return "the body must be a JSON object in UTF-8, but goes wrong at byte " +
               std::to_string(fault.byte);
    } catch (const Json::exception&) {
        return kBeyond;
    }
    return kBeyond;
}

// How many of these eight bytes come before the first that needs an escape. A borrow can only mark
// bytes behind that one.
std::size_t plain_bytes(const char* bytes) {
    static_assert(std::endian::native == std::endian::little);
    constexpr std::uint64_t kEach = 0x0101'0101'0101'0101;
    std::uint64_t word = 0;
    std::memcpy(&word, bytes, sizeof word);
    const std::uint64_t borrows =
        (word - kEach * ' ') | ((word ^ (kEach * '"')) - kEach) | ((word ^ (kEach * '\\')) - kEach);
    return static_cast<std::size_t>(std::countr_zero(borrows & ~word & (kEach * 0x80))) / 8;
}

// So many bytes at the front, in whole pieces, are ASCII that needs no escape. The inner loop has
// no branch, so that it becomes vector instructions.
std::size_t plain_front(std::string_view text) {
    constexpr std::size_t kPiece = 64;
    std::size_t done = 0;
    for (; text.size() - done >= kPiece; done += kPiece) {
        std::uint8_t others = 0;
        for (std::size_t i = 0; i < kPiece; ++i) {
            const auto c = static_cast<signed char>(text[done + i]);
            others += (c < ' ' ? 1 : 0) + (c == '"' ? 1 : 0) + (c == '\\' ? 1 : 0);
        }
        if (others != 0) {
            break;
        }
    }
    return done;
}

char* write_escaped(char c, char* to) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\' || c == '\n') {
        *to++ = '\\';
        *to++ = c == '\n' ? 'n' : c;
    } else if (byte < ' ') {
        for (const char part : {'\\', 'u', '0', '0', hex_digit(byte >> 4U), hex_digit(byte)}) {
            *to++ = part;
        }
    } else {
        *to++ = c;
    }
    return to;
}

}  // namespace

JsonView view_query(std::string_view query, std::forward_list<std::string>& texts) {
    JsonView object;
    object.kind = JsonView::Kind::kObject;
    while (!query.empty()) {
        const std::string_view part = query.substr(0, query.find('&'));
        query.remove_prefix(std::min(query.size(), part.size() + 1));
        if (part.empty()) {
            continue;
        }
        JsonView& item = object.items.emplace_back();
        item.key = texts.emplace_front(part.substr(0, part.find('=')));
        const auto value =
            io::percent_decode(part.substr(std::min(part.size(), item.key.size() + 1)), true);
        item.kind = value ? JsonView::Kind::kText : JsonView::Kind::kNumber;
        item.text = texts.emplace_front(value.value_or(""));
        std::uint64_t whole = 0;
        const char* end = item.text.data() + item.text.size();
        if (const auto read = std::from_chars(item.text.data(), end, whole);
            read.ec == std::errc{} && read.ptr == end) {
            item.number = whole;
        }
    }
    return object;
}

tl::expected<JsonView, std::string> view_json(std::string_view text, std::size_t values_max) {
    thread_local simdjson::dom::parser parser;
    thread_local std::vector<char> padded;
    if (padded.size() > kParserBytesKept) {
        parser = simdjson::dom::parser();
        padded = std::vector<char>();
    }
    text = text.empty() ? "{}" : text.substr(text.starts_with("\xEF\xBB\xBF") ? 3 : 0);
    if (padded.size() < text.size() + simdjson::SIMDJSON_PADDING) {
        padded.resize(text.size() + simdjson::SIMDJSON_PADDING);
    }
    std::memcpy(padded.data(), text.data(), text.size());
    simdjson::dom::element root;
    if (parser.parse(padded.data(), text.size(), false).get(root) != simdjson::SUCCESS) {
        return tl::unexpected(why_not_json(text));
    }
    JsonView view;
    if (std::size_t left = values_max; !fill_view(root, 0, left, view)) {
        return tl::unexpected("the body is nested too deeply, or has more than " +
                              std::to_string(values_max) + " values");
    }
    return view;
}

void put_utf8(std::string_view before, std::string_view text, std::string& out) {
    constexpr std::size_t kPiece = 1024;
    std::array<char, 6 * kPiece> escaped;
    out.append(before).push_back('"');
    std::size_t done = plain_front(text);
    for (out.append(text.substr(0, done)); done < text.size(); done += kPiece) {
        const char* from = text.data() + done;
        const char* end = from + text.substr(done, kPiece).size();
        char* to = escaped.data();
        while (from != end) {
            if (end - from >= 8) {
                std::memcpy(to, from, 8);
                const std::size_t plain = plain_bytes(from);
                if (plain == 8) {  // a branch, so that the next load does not wait for the count
                    from += 8;
                    to += 8;
                    continue;
                }
                from += plain;
                to += plain;
            }
            to = write_escaped(*from++, to);
        }
        out.append(escaped.data(), to);
    }
    out.push_back('"');
}

bool is_text(std::string_view bytes) {
    return bytes.find('\0') == std::string_view::npos && simdjson::validate_utf8(bytes);
}

void put_text(std::string_view before, std::string_view text, std::string& out) {
    if (is_text(text)) {
        put_utf8(before, text, out);
    } else {
        out.append(before).append(Json(text).dump(-1, ' ', false, Json::error_handler_t::replace));
    }
}

void put_number(std::string_view before, std::uint64_t number, std::string& out) {
    std::array<char, 20> digits{};
    out.append(before).append(
        digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr);
}

void put_comma(std::string& out) {
    if (!out.ends_with('[') && !out.ends_with('{')) {
        out.push_back(',');
    }
}

std::string sentence(std::initializer_list<std::string_view> parts) {
    std::string whole;
    for (const std::string_view part : parts) {
        whole.append(part);
    }
    return whole;
}

}  // namespace causeway::api
