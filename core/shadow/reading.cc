#include "core/shadow/reading.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>
#include <vector>

#include <simdjson.h>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/base/text.h"
#include "core/message/topic.h"
#include "core/shadow/texts.h"
#include "core/shadow/tree.h"

namespace causeway::shadow {
namespace {

using Element = simdjson::dom::element;
using Type = simdjson::dom::element_type;

constexpr std::size_t kParsedBytesMax = 1U << 20;  // for its token
constexpr std::size_t kRequestBytesMax = 4 * kStateBytesMax;
constexpr std::size_t kTokenBytesMax = 64;
constexpr std::size_t kParsedLevelsMax = 32;
constexpr std::size_t kKeyShownMax = 40;
constexpr std::string_view kTooDeep = "a part of a shadow has at most 8 levels";

simdjson::error_code parse(simdjson::dom::parser& parser, std::string_view json, Element& out) {
    const simdjson::error_code code = parser.allocate(json.size(), kParsedLevelsMax);
    return code != simdjson::SUCCESS ? code : parser.parse(json.data(), json.size()).get(out);
}

// 1.0 is 1, and -0.0 is 0. A whole number beyond 64 bits can be read again only with an exponent.
void append_number(double number, std::string& out) {
    std::array<char, 32> text{};
    if (std::trunc(number) != number) {
        out.append(text.begin(), std::to_chars(text.begin(), text.end(), number).ptr);
    } else if (number < -0x1p63 || number >= 0x1p64) {
        constexpr auto kWithExponent = std::chars_format::scientific;
        out.append(text.begin(),
                   std::to_chars(text.begin(), text.end(), number, kWithExponent).ptr);
    } else if (number < 0) {
        append_all(out, static_cast<std::int64_t>(number));
    } else {
        append_all(out, static_cast<std::uint64_t>(number));
    }
}

// Makes a tree of a parsed state, or says why it cannot.
class TreeWriter {
public:
    std::string why;

    void add_members(simdjson::dom::object object, int levels, std::string& tree) {
        std::string content;
        for (const auto& [key, value] : sorted(object)) {
            content.clear();
            Member::Kind kind = value.is_null() ? Member::Kind::kNull : Member::Kind::kValue;
            if (value.is_object() && descend(levels)) {
                kind = Member::Kind::kObject;
                add_members(value.get_object().value_unsafe(), levels - 1, content);
            } else if (kind == Member::Kind::kValue) {
                add_value(value, levels, content);
            }
            append_member({key, kind, 0, content}, tree);
        }
    }

private:
    bool descend(int levels) {
        why = levels == 0 ? kTooDeep : why;
        return levels != 0;
    }

    std::vector<std::pair<std::string, Element>> sorted(simdjson::dom::object object) {
        std::vector<std::pair<std::string, Element>> all;
        all.reserve(object.size());
        for (const auto member : object) {
            all.emplace_back(escaped(member.key), member.value);
        }
        const auto key_of = [](const auto& member) -> const std::string& { return member.first; };
        std::ranges::sort(all, {}, key_of);
        if (const auto twice = std::ranges::adjacent_find(all, {}, key_of); twice != all.end()) {
            why = twice->first.size() <= kKeyShownMax
                      ? concat("the key '", twice->first, "' stands twice in one object")
                      : "a key stands twice in one object";
        }
        return all;
    }

    void add_value(Element value, int levels, std::string& out) {
        if (value.is_array() || value.is_object()) {
            if (descend(levels)) {
                add_nested(value, levels - 1, out);
            }
        } else if (value.is_string()) {
            append_all(out, "\"", escaped(value.get_string().value_unsafe()), "\"");
        } else if (value.type() == Type::INT64) {
            append_all(out, value.get_int64().value_unsafe());
        } else if (value.type() == Type::UINT64) {
            append_all(out, value.get_uint64().value_unsafe());
        } else if (value.type() == Type::DOUBLE) {
            append_number(value.get_double().value_unsafe(), out);
        } else {
            out += value.is_null() ? "null" : value.get_bool().value_unsafe() ? "true" : "false";
        }
    }

    void add_nested(Element value, int levels, std::string& out) {
        const char* comma = "";
        out += value.is_array() ? '[' : '{';
        if (simdjson::dom::array items; value.get(items) == simdjson::SUCCESS) {
            for (const Element item : items) {
                out += std::exchange(comma, ",");
                add_value(item, levels, out);
            }
        } else {
            for (const auto& [key, item] : sorted(value.get_object().value_unsafe())) {
                append_all(out, std::exchange(comma, ","), "\"", key, "\":");
                add_value(item, levels, out);
            }
        }
        out += value.is_array() ? ']' : '}';
    }
};

// Each of the next two returns why it refuses, or nothing.

std::string read_state(Element state, std::string& change) {
    if (state.is_null()) {
        append_member({kDesired, Member::Kind::kNull, 0, {}}, change);
        append_member({kReported, Member::Kind::kNull, 0, {}}, change);
        return {};
    }
    simdjson::dom::object parts;
    bool sound = state.get(parts) == simdjson::SUCCESS;
    for (auto part = sound ? parts.begin() : simdjson::dom::object::iterator();
         sound && part != parts.end(); ++part) {
        sound = (part.key() == kDesired || part.key() == kReported) &&
                (part.value().is_object() || part.value().is_null());
    }
    if (!sound) {
        return "state must be an object with desired or reported, each an object or null";
    }
    TreeWriter writer;
    writer.add_members(parts, kLevelsMax, change);
    return std::move(writer.why);
}

std::string read_members(simdjson::dom::object object, bool is_too_large, Document& out) {
    std::string why;
    for (const auto member : object) {
        std::string_view text;
        const bool is_text =
            member.value.get(text) == simdjson::SUCCESS && text.size() <= kTokenBytesMax;
        if (member.key == "type") {
            out.type = is_text ? text : "";
        } else if (member.key == "clientToken" && is_text) {
            out.token = escaped(text);
        } else if (member.key == "clientToken" && !member.value.is_null()) {
            why = "clientToken must be a string of at most 64 bytes";
        } else if (member.key == "version" && !member.value.is_null() &&
                   member.value.get(out.version.emplace()) != simdjson::SUCCESS) {
            why = "version must be a whole number";
        } else if (member.key == "state" && !is_too_large && why.empty()) {
            why = read_state(member.value, out.change.emplace());
        }
    }
    return why;
}

}  // namespace

Document read_document(std::string_view json) {
    Document document;
    json = without_mark(json);
    if (json.empty()) {
        return document;
    }
    const bool is_too_large = json.size() > kRequestBytesMax;
    simdjson::dom::parser parser;
    Element root;
    const auto code =
        json.size() > kParsedBytesMax ? simdjson::CAPACITY : parse(parser, json, root);
    if (code == simdjson::SUCCESS && root.is_object()) {
        document.why = read_members(root.get_object().value_unsafe(), is_too_large, document);
    } else if (code == simdjson::DEPTH_ERROR) {
        document.why = kTooDeep;
    } else {
        document.why = "the request must be a JSON object in UTF-8, with numbers of 64 bits";
    }
    if (is_too_large) {
        document.why = "a request has at most 256 KiB, and a shadow 64 KiB";
    }
    document.status = document.why.empty() ? 0 : is_too_large ? 413 : 400;
    return document;
}

Document read_update(std::string_view json) {
    Document document = read_document(json);
    if (document.status == 0 && !document.change) {
        document.status = 400;
        document.why = R"(an update needs a state, as in {"state": {"reported": {"on": true}}})";
    }
    return document;
}

std::string as_json_value(std::string_view bytes) {
    simdjson::dom::parser parser;
    std::string json(bytes.size() + simdjson::SIMDJSON_PADDING, '\0');
    std::size_t size = 0;
    if (Element root; bytes.empty() || (parse(parser, bytes, root) == simdjson::SUCCESS &&
                                        simdjson::minify(bytes.data(), bytes.size(), json.data(),
                                                         size) == simdjson::SUCCESS)) {
        json.resize(size);
        return json;
    }
    return valid_utf8(bytes) ? concat("\"", escaped(bytes), "\"")
                             : concat(R"({"base64":")", to_base64(bytes), "\"}");
}

}  // namespace causeway::shadow
