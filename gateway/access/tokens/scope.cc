#include "gateway/access/tokens/scope.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "gateway/access/auth/device.h"

namespace causeway::access {

Scope Scope::of(std::vector<std::string> products, std::string_view tag) {
    std::ranges::sort(products);
    products.erase(std::unique(products.begin(), products.end()), products.end());
    // A tag without a name keeps its "=", so that fault() does not take it for no tag.
    const std::size_t equals = std::min(tag.find('=', 1), tag.size());
    return {std::move(products), std::string(tag.substr(0, equals)),
            std::string(tag.substr(std::min(equals + 1, tag.size())))};
}

bool Scope::has_product(std::string_view product) const {
    return std::binary_search(products.begin(), products.end(), product);
}

bool Scope::holds(std::string_view product, const Tags& tags) const {
    const auto is_ours = [this](const auto& one) {
        return one.first == tag && one.second == value;
    };
    return has_product(product) && (tag.empty() || std::ranges::any_of(tags, is_ours));
}

std::string Scope::name_prefix() const { return (tag.empty() ? products.front() : value) + ":"; }

bool Scope::owns_name(std::string_view name) const {
    const std::size_t colon = name.find(':');
    const std::string_view owner = name.substr(0, colon);
    return colon != std::string_view::npos && (tag.empty() ? has_product(owner) : owner == value);
}

std::string Scope::text() const {
    constexpr std::size_t kListBytesMax = 128;
    std::string list = absl::StrJoin(products, ",");
    if (list.size() > kListBytesMax) {
        list = "#" + to_hex(crypto::sha256(list));
    }
    return tag.empty() ? list : tag + "=" + value + " in " + list;
}

std::string Scope::fault() const {
    if (products.empty() || !std::ranges::all_of(products, auth::is_name)) {
        return "products: name 1 to 64 products";
    }
    if (!tag.empty() && !(auth::is_name(tag) && is_scope_value(value))) {
        return "tag: write NAME=VALUE, such as customer=acme, with a value of 1 to 40 of A-Z a-z "
               "0-9 _ -";
    }
    const auto has_colon = [](const std::string& name) { return name.contains(':'); };
    return tag.empty() && std::ranges::any_of(products, has_colon)
               ? "products: a product with a colon in its name needs a scope with a tag"
               : "";
}

bool is_scope_value(std::string_view value) {
    constexpr std::size_t kBytesMax = 40;
    return !value.empty() && value.size() <= kBytesMax && std::ranges::all_of(value, [](char c) {
        return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '-';
    });
}

}  // namespace causeway::access
