// Reads a JSON text (RFC 8259) into a tree in which every key and value knows where it stands, so
// that what is wrong with a rule file is reported at file:line:column, also inside the "sql"
// string. Internal to rules/engine. Nesting is bounded; hostile text costs an error.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>
#include <tl/expected.hpp>

namespace causeway::rules {

inline constexpr std::size_t kJsonDepthMax = 64;
inline constexpr std::size_t kJsonMembersMax = 4096;    // of one object
inline constexpr std::size_t kJsonValuesMax = 200'000;  // that unfold_json() builds

struct JsonMember;

struct JsonNode {
    enum class Kind : std::uint8_t {
        kNull,
        kBoolean,
        kInteger,
        kDecimal,
        kString,
        kArray,
        kObject
    };

    Kind kind = Kind::kNull;
    bool boolean = false;
    std::int64_t integer = 0;  // kInteger
    double decimal = 0;        // kInteger and kDecimal
    std::string text;          // kString, decoded; kDecimal beyond a double or 64 bits: its digits
    std::uint32_t offset = 0;  // of its first byte, and behind its last
    std::uint32_t end = 0;
    std::vector<JsonNode> items;
    std::vector<JsonMember> members;

    [[nodiscard]] bool is(Kind other) const { return kind == other; }
    // nullptr: not an object, or no such key.
    [[nodiscard]] const JsonNode* find(std::string_view key) const;
};

struct JsonMember {
    std::string key;
    std::uint32_t key_offset = 0;
    JsonNode value;
};

[[nodiscard]] std::string_view name(JsonNode::Kind kind);

struct JsonError {
    std::string message;
    std::uint32_t offset = 0;
};

// A byte order mark before it is passed over. Errors: not JSON, not UTF-8, a key given twice, too
// many keys, deeper than kJsonDepthMax, behind the value something else than blanks, 4 GiB or more.
[[nodiscard]] tl::expected<JsonNode, JsonError> parse_json_text(std::string_view text);

// The first place at which a device's text breaks RFC 8259. Unlike a file, it may repeat keys and
// have any number of them. Precondition: a parser has refused the text, which is below 4 GiB.
[[nodiscard]] JsonError first_json_flaw(std::string_view text);

// A tree takes up to 60 times the bytes of its text, so a large text is read part by part. The
// *outline* of an array has no items. That of an object has its members, but the arrays and objects
// among them are empty.

// As parse_json_text(), with the same errors, but only the outline is built.
[[nodiscard]] tl::expected<JsonNode, JsonError> outline_json_text(std::string_view text);

// Effect: calls `take` with the outline of each item until it returns false. Precondition, also of
// the next two functions: outline_json_text() has accepted `text`, and the node is a value in it.
void each_json_item(std::string_view text, const JsonNode& array,
                    absl::FunctionRef<bool(const JsonNode&)> take);

// The outline of `node`, which may be an empty one within another outline.
[[nodiscard]] JsonNode outline_json(std::string_view text, const JsonNode& node);

// The whole tree of `node`, except that members named in `outlined` are outlines, at any depth.
// Error: that is more than kJsonValuesMax values.
[[nodiscard]] tl::expected<JsonNode, JsonError> unfold_json(
    std::string_view text, const JsonNode& node, std::initializer_list<std::string_view> outlined);

// The place behind the bracket that closes the one at `at`; npos if there is none.
[[nodiscard]] std::size_t behind_brackets(std::string_view json, std::size_t at);

// The text with blanks in the place of its comments, of both kinds that C++ has, and of each comma
// that only a closing bracket follows. Everything else keeps its offset.
[[nodiscard]] std::string plain_json(std::string_view text);

// Where in `file` byte `at` of the decoded string `node` stands. `at` may be the string's size.
// Precondition: `node` is a kString of parse_json_text(file).
[[nodiscard]] std::uint32_t offset_in_file(std::string_view file, const JsonNode& node,
                                           std::size_t at);

// The same for many places of one string. Ascending places cost one pass together.
class StringPlaces {
public:
    StringPlaces(std::string_view file, const JsonNode& node) : file_(file), node_(node) {}
    [[nodiscard]] std::uint32_t in_file(std::size_t at);

private:
    std::string_view file_;
    const JsonNode& node_;
    std::size_t raw_ = node_.offset + 1;  // behind the quote
    std::string decoded_;                 // of the bytes before raw_
};

// Equal values: numbers by value, members in any order.
[[nodiscard]] bool same_json(const JsonNode& a, const JsonNode& b);

}  // namespace causeway::rules
