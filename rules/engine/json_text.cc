#include "rules/engine/json_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <optional>
#include <span>
#include <utility>

#include <absl/container/flat_hash_set.h>

#include "core/base/json_string.h"
#include "core/base/text.h"
#include "core/message/topic.h"
#include "rules/engine/wide_numbers.h"

namespace causeway::rules {
namespace {

std::optional<std::uint32_t> four_hex(std::string_view text, std::size_t at) {
    std::uint32_t value = 0;
    if (at + 4 > text.size()) {
        return std::nullopt;
    }
    const auto result = std::from_chars(text.data() + at, text.data() + at + 4, value, 16);
    return result.ec == std::errc{} && result.ptr == text.data() + at + 4 ? std::optional(value)
                                                                          : std::nullopt;
}

// One character or escape of a string, from text[at]. Moves `at` behind it. False: a bad escape,
// and `at` stays.
bool take_character(std::string_view text, std::size_t& at, std::string& out) {
    if (text[at] != '\\') {
        out.push_back(text[at++]);
        return true;
    }
    if (at + 1 >= text.size()) {
        return false;
    }
    constexpr std::string_view kEscapes = "\"\\/bfnrt";
    constexpr std::string_view kMeanings = "\"\\/\b\f\n\r\t";
    const char escape = text[at + 1];
    if (const std::size_t which = kEscapes.find(escape); which != std::string_view::npos) {
        out.push_back(kMeanings[which]);
        at += 2;
        return true;
    }
    auto code = escape == 'u' ? four_hex(text, at + 2) : std::nullopt;
    if (!code || (*code >= 0xDC00 && *code < 0xE000)) {
        return false;
    }
    std::size_t end = at + 6;
    if (*code >= 0xD800 && *code < 0xDC00) {
        const auto low =
            text.substr(end).starts_with("\\u") ? four_hex(text, end + 2) : std::nullopt;
        if (!low || *low < 0xDC00 || *low >= 0xE000) {
            return false;
        }
        code = 0x10000 + ((*code - 0xD800) << 10) + (*low - 0xDC00);
        end += 6;
    }
    at = end;
    append_utf8(*code, out);
    return true;
}

// How much of an array or object is built.
enum class Built : std::uint8_t { kAll, kOutline, kNothing };

class Reader {
public:
    explicit Reader(std::string_view text) : text_(text) {}
    // For the value at `offset` of a text that run() has accepted.
    Reader(std::string_view text, std::size_t offset) : text_(text), at_(offset), checked_(true) {}

    tl::expected<JsonNode, JsonError> run(Built built) {
        JsonNode root;
        at_ = text_.size() - without_mark(text_).size();
        if (text_.size() >= std::numeric_limits<std::uint32_t>::max()) {
            fail(0, "the file is too large");
        } else if (const std::size_t nul = text_.find('\0'); nul != std::string_view::npos) {
            fail(nul, "the file holds a NUL byte");
        } else if (!valid_utf8(text_)) {
            fail(0, "the file is not UTF-8");
        } else {
            value(root, 0, built);
            blanks();
            if (!error_ && at_ < text_.size()) {
                fail(at_, "the file should end here");
            }
        }
        return result(std::move(root));
    }

    JsonError first_flaw() {
        JsonNode root;
        of_device_ = true;
        at_ = text_.size() - without_mark(text_).size();
        value(root, 0, Built::kNothing);
        blanks();
        fail(at_, at_ < text_.size() ? "it should end here" : "its numbers take too much memory");
        JsonError flaw = error_.value_or(JsonError{});
        if (flaw.offset == text_.size() && flaw.message.starts_with("expected")) {
            flaw.message = "it ends too early";
        }
        return flaw;
    }

    tl::expected<JsonNode, JsonError> unfold(std::initializer_list<std::string_view> outlined) {
        JsonNode root;
        outlined_ = {outlined.begin(), outlined.size()};
        values_left_ = kJsonValuesMax;
        value(root, 0, Built::kAll);
        return result(std::move(root));
    }

    JsonNode outline() {
        JsonNode root;
        value(root, 0, Built::kOutline);
        return root;
    }

    void each_item(absl::FunctionRef<bool(const JsonNode&)> visit) {
        for (bool more = take('[') && !take(']'); more;) {
            JsonNode item;
            more = value(item, 0, Built::kOutline) && visit(item) && take(',');
        }
    }

private:
    tl::expected<JsonNode, JsonError> result(JsonNode root) {
        if (error_) {
            return tl::unexpected<JsonError>(std::move(*error_));
        }
        return root;
    }
    bool fail(std::size_t offset, std::string message) {
        if (!error_) {
            error_ = JsonError{std::move(message), static_cast<std::uint32_t>(offset)};
        }
        return false;
    }
    void blanks() { at_ = std::min(text_.find_first_not_of(" \t\r\n", at_), text_.size()); }
    bool take(char c) {
        blanks();
        const bool yes = at_ < text_.size() && text_[at_] == c;
        at_ += yes ? 1 : 0;
        return yes;
    }
    bool pass_brackets() {
        at_ = behind_brackets(text_, at_);
        return true;
    }

    bool value(JsonNode& out, std::size_t depth, Built built);
    bool literal(std::string_view word, JsonNode::Kind kind, JsonNode& out);
    bool string(std::string& out);
    bool number(JsonNode& out);
    bool array(JsonNode& out, std::size_t depth, Built built);
    bool object(JsonNode& out, std::size_t depth, Built built);
    std::size_t digits(std::size_t at) const {
        return std::min(text_.find_first_not_of("0123456789", at), text_.size());
    }

    std::string_view text_;
    std::size_t at_ = 0;
    bool checked_ = false;
    bool of_device_ = false;  // keys may repeat, and strings are not yet known to be UTF-8
    std::span<const std::string_view> outlined_;  // keys
    std::size_t values_left_ = std::numeric_limits<std::size_t>::max();
    std::optional<JsonError> error_;
};

bool Reader::value(JsonNode& out, std::size_t depth, Built built) {
    blanks();
    out.offset = static_cast<std::uint32_t>(at_);
    if (depth >= kJsonDepthMax) {
        return fail(at_, "the JSON is nested too deeply");
    }
    if (values_left_-- == 0) {
        return fail(at_,
                    "apart from bodies, payloads and rows, one definition may have 200,000 JSON "
                    "values, and this is one more");
    }
    bool ok = false;
    switch (at_ < text_.size() ? text_[at_] : '\0') {
        case '{':
            ok = object(out, depth, built);
            break;
        case '[':
            ok = array(out, depth, built);
            break;
        case '"':
            out.kind = JsonNode::Kind::kString;
            ok = string(out.text);
            break;
        case 't':
            out.boolean = true;
            ok = literal("true", JsonNode::Kind::kBoolean, out);
            break;
        case 'f':
            ok = literal("false", JsonNode::Kind::kBoolean, out);
            break;
        case 'n':
            ok = literal("null", JsonNode::Kind::kNull, out);
            break;
        default:
            ok = number(out);
            break;
    }
    out.end = static_cast<std::uint32_t>(at_);
    return ok;
}

bool Reader::literal(std::string_view word, JsonNode::Kind kind, JsonNode& out) {
    if (!text_.substr(at_).starts_with(word)) {
        return fail(at_, "expected a JSON value");
    }
    out.kind = kind;
    at_ += word.size();
    return true;
}

bool Reader::string(std::string& out) {
    const std::size_t start = at_++;
    while (at_ < text_.size()) {
        if (text_[at_] == '"') {
            const bool good = !of_device_ || valid_utf8(text_.substr(start, at_ - start));
            ++at_;
            return good || fail(start, "this string is not UTF-8");
        }
        if (static_cast<unsigned char>(text_[at_]) < 0x20) {
            return fail(at_, "a string holds a control character: write it as an escape");
        }
        if (!take_character(text_, at_, out)) {
            return fail(at_, "bad escape in a string");
        }
    }
    return fail(start, "this string has no closing quote");
}

bool Reader::number(JsonNode& out) {
    const std::size_t start = at_;
    std::size_t end = start < text_.size() && text_[start] == '-' ? start + 1 : start;
    const std::size_t whole = end;
    end = digits(end);
    const bool leading_zero = end - whole > 1 && text_[whole] == '0';
    if (end == whole || leading_zero) {
        return fail(start, "expected a JSON value");
    }
    out.kind = JsonNode::Kind::kInteger;
    if (end + 1 < text_.size() && text_[end] == '.' && digits(end + 1) > end + 1) {
        out.kind = JsonNode::Kind::kDecimal;
        end = digits(end + 1);
    }
    if (end < text_.size() && (text_[end] == 'e' || text_[end] == 'E')) {
        const bool sign =
            end + 1 < text_.size() && (text_[end + 1] == '+' || text_[end + 1] == '-');
        const std::size_t exponent = end + (sign ? 2 : 1);
        if (digits(exponent) > exponent) {
            out.kind = JsonNode::Kind::kDecimal;
            end = digits(exponent);
        }
    }
    at_ = end;
    const std::string_view written = text_.substr(start, end - start);
    if (const auto wide = value_of_wide(written)) {
        out.kind = JsonNode::Kind::kDecimal;
        out.decimal = *wide;
        out.text = written;
        return true;
    }
    const char* first = written.data();
    const char* last = first + written.size();
    if (out.kind == JsonNode::Kind::kInteger) {
        std::from_chars(first, last, out.integer);
    }
    std::from_chars(first, last, out.decimal);  // 0 if it is too small for one
    return true;
}

bool Reader::array(JsonNode& out, std::size_t depth, Built built) {
    out.kind = JsonNode::Kind::kArray;
    const bool kept = built == Built::kAll;
    if (checked_ && !kept) {
        return pass_brackets();
    }
    ++at_;
    if (take(']')) {
        return true;
    }
    do {
        JsonNode dropped;
        if (!value(kept ? out.items.emplace_back() : dropped, depth + 1,
                   kept ? Built::kAll : Built::kNothing)) {
            return false;
        }
    } while (take(','));
    return take(']') || fail(at_, "expected ',' or ']'");
}

bool Reader::object(JsonNode& out, std::size_t depth, Built built) {
    out.kind = JsonNode::Kind::kObject;
    if (checked_ && built == Built::kNothing) {
        return pass_brackets();
    }
    absl::flat_hash_set<std::string> keys;
    ++at_;
    if (take('}')) {
        return true;
    }
    do {
        blanks();
        if (keys.size() >= kJsonMembersMax) {
            return fail(at_,
                        "an object has more than " + std::to_string(kJsonMembersMax) + " keys");
        }
        JsonMember member;
        member.key_offset = static_cast<std::uint32_t>(at_);
        if (at_ >= text_.size() || text_[at_] != '"') {
            return fail(at_, "expected a key in quotes");
        }
        if (!string(member.key)) {
            return false;
        }
        if (!checked_ && !of_device_ && !keys.insert(member.key).second) {
            return fail(member.key_offset, "the key '" + member.key + "' is given twice");
        }
        if (!take(':')) {
            return fail(at_, "expected ':'");
        }
        const bool outlined = std::ranges::count(outlined_, member.key) != 0;
        const Built inner = outlined ? Built::kOutline : Built::kAll;
        if (!value(member.value, depth + 1, built == Built::kAll ? inner : Built::kNothing)) {
            return false;
        }
        if (built != Built::kNothing) {
            out.members.push_back(std::move(member));
        }
    } while (take(','));
    return take('}') || fail(at_, "expected ',' or '}'");
}

bool is_number(const JsonNode& node) {
    return node.is(JsonNode::Kind::kInteger) || node.is(JsonNode::Kind::kDecimal);
}

}  // namespace

const JsonNode* JsonNode::find(std::string_view key) const {
    for (const JsonMember& member : members) {
        if (member.key == key) {
            return &member.value;
        }
    }
    return nullptr;
}

std::string_view name(JsonNode::Kind kind) {
    constexpr std::array<std::string_view, 7> kNames = {"null",   "boolean", "integer", "decimal",
                                                        "string", "array",   "object"};
    return kNames[static_cast<std::size_t>(kind)];
}

tl::expected<JsonNode, JsonError> parse_json_text(std::string_view text) {
    return Reader(text).run(Built::kAll);
}

JsonError first_json_flaw(std::string_view text) { return Reader(text).first_flaw(); }

tl::expected<JsonNode, JsonError> outline_json_text(std::string_view text) {
    return Reader(text).run(Built::kOutline);
}

void each_json_item(std::string_view text, const JsonNode& array,
                    absl::FunctionRef<bool(const JsonNode&)> take) {
    Reader(text, array.offset).each_item(take);
}

JsonNode outline_json(std::string_view text, const JsonNode& node) {
    return Reader(text, node.offset).outline();
}

tl::expected<JsonNode, JsonError> unfold_json(std::string_view text, const JsonNode& node,
                                              std::initializer_list<std::string_view> outlined) {
    return Reader(text, node.offset).unfold(outlined);
}

std::size_t behind_brackets(std::string_view json, std::size_t at) {
    for (std::size_t open = 0; at < json.size();) {
        const char c = json[at];
        open += c == '{' || c == '[' ? 1 : 0;
        open -= c == '}' || c == ']' ? 1 : 0;
        at = c == '"' ? behind_string(json, at) : at + 1;
        if (open == 0) {
            return at;
        }
    }
    return std::string_view::npos;
}

std::string plain_json(std::string_view text) {
    constexpr auto kNone = std::string::npos;
    std::string out(text);
    std::size_t comma = kNone;  // that nothing has followed yet
    char last = ',';
    const std::size_t last_close = text.rfind("*/");  // or each open comment is read to the end
    for (std::size_t at = 0; at < out.size();) {
        const std::string_view rest = text.substr(at);
        const bool closed = last_close != kNone && at < last_close;
        const std::size_t close = closed && rest.starts_with("/*") ? rest.find("*/", 2) : kNone;
        if (close != kNone || rest.starts_with("//")) {
            const std::size_t size =
                close != kNone ? close + 2 : std::min(rest.find('\n'), rest.size());
            out.replace(at, size, size, ' ');
            at += size;
            continue;
        }
        const char c = out[at];
        if (comma != kNone && (c == ']' || c == '}')) {
            out[comma] = ' ';
        }
        if (std::string_view(" \t\r\n").find(c) == kNone) {
            comma = c == ',' && last != '[' && last != '{' ? at : kNone;
            last = c;
        }
        at = c == '"' ? behind_string(text, at) : at + 1;
    }
    return out;
}

std::uint32_t offset_in_file(std::string_view file, const JsonNode& node, std::size_t at) {
    return StringPlaces(file, node).in_file(at);
}

std::uint32_t StringPlaces::in_file(std::size_t at) {
    if (at < decoded_.size()) {
        return offset_in_file(file_, node_, at);
    }
    while (decoded_.size() < at && raw_ < node_.end && take_character(file_, raw_, decoded_)) {
    }
    return static_cast<std::uint32_t>(raw_);
}

bool same_json(const JsonNode& a, const JsonNode& b) {
    if (is_number(a) && is_number(b)) {
        if (!a.text.empty() && !b.text.empty()) {
            return a.text == b.text;
        }
        return a.kind == b.kind && a.is(JsonNode::Kind::kInteger) ? a.integer == b.integer
                                                                  : a.decimal == b.decimal;
    }
    if (a.kind != b.kind || a.boolean != b.boolean || a.text != b.text ||
        a.items.size() != b.items.size() || a.members.size() != b.members.size()) {
        return false;
    }
    for (std::size_t i = 0; i < a.items.size(); ++i) {
        if (!same_json(a.items[i], b.items[i])) {
            return false;
        }
    }
    return std::all_of(a.members.begin(), a.members.end(), [&](const JsonMember& member) {
        const JsonNode* other = b.find(member.key);
        return other != nullptr && same_json(member.value, *other);
    });
}

}  // namespace causeway::rules
