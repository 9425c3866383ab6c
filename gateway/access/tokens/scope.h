// A scope holds a caller of the API to some products, and perhaps to the devices with one tag
// (docs/operate/scopes.md). Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace causeway::access {

// From this format level on, every node knows scopes.
inline constexpr std::uint32_t kLevelOfScopes = 22;

struct Scope {
    using Tags = std::vector<std::pair<std::string, std::string>>;

    std::vector<std::string> products{};  // sorted; none: there is no scope
    std::string tag{};                    // empty: every device of the products is in the scope
    std::string value{};

    // A scope of products in any order, and of a tag that is written NAME=VALUE or is empty.
    [[nodiscard]] static Scope of(std::vector<std::string> products, std::string_view tag);

    [[nodiscard]] bool empty() const { return products.empty(); }
    [[nodiscard]] bool has_product(std::string_view product) const;
    // Whether a device of this product and with these tags is in the scope.
    [[nodiscard]] bool holds(std::string_view product, const Tags& tags) const;
    // What the names of the scope's own jobs, files and devices begin with: the tag's value or,
    // without a tag, any of its products, and then a colon. So nobody has to be told that another
    // customer has taken a name.
    [[nodiscard]] std::string name_prefix() const;
    [[nodiscard]] bool owns_name(std::string_view name) const;
    // "customer=acme in charger,meter", in at most 256 bytes. Other scopes have other texts, and
    // an empty scope has an empty one.
    [[nodiscard]] std::string text() const;
    // One line that says what is wrong with a scope that was asked for, or nothing.
    [[nodiscard]] std::string fault() const;

    friend bool operator==(const Scope&, const Scope&) = default;
};

// 1 to 40 of A-Z a-z 0-9 _ -. A dot, a colon or a slash behind such a value ends it for certain.
[[nodiscard]] bool is_scope_value(std::string_view value);

}  // namespace causeway::access
