// One row of a table of settings. Readers, writers, the OpenAPI file, the flags of the command
// line, the console's forms and the manual's tables are all made from such rows. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace causeway {

struct Setting {
    // An enum. Its value 0 means unset, and cannot be asked for.
    struct Choice {
        std::uint8_t* index = nullptr;
        std::span<const std::string_view> words;
    };
    // A value that the table's owner reads and writes. gateway/http/openapi.h explains shapes.
    struct Custom {
        std::string_view shape;
    };
    // The member that holds the setting. An empty optional is no limit.
    using Member = std::variant<Custom, Choice, bool*, std::uint8_t*, std::uint32_t*,
                                std::uint64_t*, std::optional<std::uint64_t>*, std::string*,
                                std::vector<std::string>*, std::vector<std::uint32_t>*>;
    // The bounds of a number, or of each number in a list. The default may lie outside them.
    struct Range {
        std::uint64_t min = 0;
        std::uint64_t max = INT64_MAX;
    };

    std::string_view key;  // It ends in its unit: _s, _ms or _bytes.
    Member member;
    std::string_view label;    // in the console
    std::string_view meaning;  // full sentences in Markdown, with links from docs/reference/
    Range range{};
    std::string_view unset{};    // what zero, null or an empty value means
    std::string_view group{};    // its card in the console
    std::string_view flag{};     // empty: the key without its unit of time, and none for a Custom
    std::string_view applies{};  // the key of a setting without which this one has no effect
    std::uint32_t level = 0;     // the format level that it needs

    template <typename T>
    [[nodiscard]] T* as() const {
        T* const* held = std::get_if<T*>(&member);
        return held == nullptr ? nullptr : *held;
    }
    // The member's value; nullopt if the member is not a plain number.
    [[nodiscard]] std::optional<std::uint64_t> number() const;
    // Precondition: the member is a plain number, and can hold the value.
    void set_number(std::uint64_t value) const;
    // `meaning` without its markup.
    [[nodiscard]] std::string plain_meaning() const;
};

}  // namespace causeway
