// Reads the members of a JSON object, or the parameters of a query, and says what is wrong with
// them and where. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace causeway::api {

// A JSON value whose texts belong to somebody else.
struct JsonView {
    enum class Kind : std::uint8_t { kNull, kFalse, kTrue, kNumber, kText, kList, kObject };
    Kind kind{};
    std::string_view key;  // in the object around it
    std::string_view text;
    std::optional<std::uint64_t> number;  // if it is whole and not negative
    std::vector<JsonView> items;
    double real = 0;  // any number of a body

    // The first member of that name; null: none.
    [[nodiscard]] const JsonView* find(std::string_view name) const;
};

struct PastTime {
    std::uint64_t at_ms = 0;
    std::uint64_t ago_ms = 0;  // not 0: the time was given as this long ago
};

// A member that is absent, null or wrong reads as nothing. The first wrong member is described in
// `problem`. `problem` and `object` must outlive this reader.
class JsonFields {
public:
    using Keys = std::initializer_list<std::string_view>;  // at most 64

    // kRegistry is for products, devices and permissions. There a null is a wrong value, and an
    // unknown key is not shown, since it may be a misplaced secret. Problems read "PLACE: WHAT".
    enum class Form : std::uint8_t { kRequest, kRegistry };

    // `place` is the path of the object, such as "messages[3]"; empty: the object is the body.
    JsonFields(const JsonView& object, std::string place, std::string& problem,
               Form form = Form::kRequest);
    // Effect: refuses other keys, and those that stand twice.
    JsonFields& only(Keys keys) { return only_of({keys.begin(), keys.size()}); }
    JsonFields& only_of(std::span<const std::string_view> keys);
    void require(std::string_view key);
    // Effect: notes the key's place and `what`, such as "must be a string".
    void refuse(std::string_view key, std::string_view what);

    [[nodiscard]] const JsonView* find(std::string_view key) const;
    // Whether the object has the key, even with the value null.
    [[nodiscard]] bool names(std::string_view key) const { return object_.find(key) != nullptr; }
    [[nodiscard]] bool failed() const { return !problem_.empty(); }
    [[nodiscard]] const std::string& problem() const { return problem_; }

    std::string_view text(std::string_view key, std::size_t bytes_max = std::string_view::npos);
    std::string base64(std::string_view key);           // the decoded bytes
    std::string_view queue_name(std::string_view key);  // or empty
    std::optional<std::uint64_t> wide(std::string_view key, std::uint64_t min, std::uint64_t max);
    std::optional<std::uint32_t> number(std::string_view key, std::uint32_t min, std::uint32_t max);
    bool flag(std::string_view key);
    bool switched_on(std::string_view key);  // a flag in a query
    std::span<const JsonView> list(std::string_view key, std::size_t min, std::size_t max);
    // A list of strings of 1 to `bytes_max` bytes each.
    std::vector<std::string_view> texts(std::string_view key, std::size_t max,
                                        std::size_t bytes_max);
    // The members of an object whose keys the client chooses. Keys have 1 to 256 bytes.
    std::span<const JsonView> members(std::string_view key, std::size_t max);
    JsonFields inner(std::string_view key);
    // An object in a list. Precondition: list() has returned more than `index` entries.
    JsonFields item(std::string_view key, std::size_t index);
    // Milliseconds since 1970, RFC 3339, or a time before `now_ms` such as "1h30m".
    PastTime time(std::string_view key, std::uint64_t now_ms);

private:
    [[nodiscard]] std::string at_place(std::string_view what) const;
    [[nodiscard]] std::string place_of(std::string_view key) const;

    const JsonView& object_;
    std::string place_;
    std::string& problem_;
    Form form_;
};

// "messages[3]"
[[nodiscard]] std::string item_place(std::string_view list, std::size_t index);

}  // namespace causeway::api
