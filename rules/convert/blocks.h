// JSON, HOCON and Terraform's language as one tree of keys and values. It reads what exports of
// rules hold, and evaluates nothing. Internal to rules/convert.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace causeway::rules {

// Begins each value, or part of a string, that only Terraform can know.
inline constexpr std::string_view kUnresolved = "‹terraform ";

struct Block {
    enum class Kind : std::uint8_t { kText, kObject, kList };
    Kind kind = Kind::kText;
    std::string key;              // empty in a list
    std::string text;             // also of numbers and booleans
    std::vector<Block> children;  // a key may repeat; `a.b = 1` and `a "b" {…}` are nested

    // Keys compare without case and underscores, so that queueUrl, QueueUrl and queue_url are one.
    [[nodiscard]] bool is(std::string_view name) const;
    // The first with one of these keys; an empty block if there is none.
    [[nodiscard]] const Block& child(std::initializer_list<std::string_view> names) const;
    [[nodiscard]] const Block& operator[](std::string_view name) const { return child({name}); }
    // The first that this path of keys leads to, from here or from any depth below.
    [[nodiscard]] const Block& search(const std::vector<std::string_view>& path) const;
    [[nodiscard]] bool empty() const { return text.empty() && children.empty(); }
};

// Errors: the line, and what was expected there.
[[nodiscard]] Result<Block> read_blocks(std::string_view text);

}  // namespace causeway::rules
