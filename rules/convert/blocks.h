// JSON, YAML, HOCON and Terraform's language as one tree of keys and values. It reads what exports
// of rules hold, and evaluates nothing. gateway/program/migrate reads EMQX's files with it.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace causeway::rules {

// Begins each value, or part of a string, that only a tool such as Terraform can know.
inline constexpr std::string_view kUnresolved = "‹computed ";
inline constexpr std::size_t kBlockDepthMax = 64;
inline constexpr std::size_t kBlocksMax = 200'000;  // values of one input

struct Block {
    enum class Kind : std::uint8_t { kText, kObject, kList };
    Kind kind = Kind::kText;
    std::string key;   // empty in a list
    std::string text;  // also of numbers and booleans
    std::vector<Block>
        children;  // only Terraform repeats a key; `a.b = 1` and `a "b" {…}` are nested

    // Keys compare without case and underscores, so that queueUrl, QueueUrl and queue_url are one.
    [[nodiscard]] bool is(std::string_view name) const;
    // Whether is() holds for any of the blank-separated `words`.
    [[nodiscard]] bool is_among(std::string_view words) const;
    // The child whose key is exactly `name`, which a user chose; else an empty block.
    [[nodiscard]] const Block& named(std::string_view name) const;
    // The first child with one of these keys; an empty block if there is none.
    [[nodiscard]] const Block& child(std::initializer_list<std::string_view> names) const;
    [[nodiscard]] const Block& operator[](std::string_view name) const { return child({name}); }
    // The first block that this path of keys leads to, from here or from any depth below.
    [[nodiscard]] const Block& search(const std::vector<std::string_view>& path) const;
    [[nodiscard]] bool empty() const { return text.empty() && children.empty(); }
    [[nodiscard]] bool computed() const { return text.find(kUnresolved) != std::string::npos; }
    // What true, False, on, no and the like say; nullopt for any other value.
    [[nodiscard]] std::optional<bool> flag() const;
};

// JSON can be read with each of these syntaxes.
enum class Syntax : std::uint8_t { kHocon, kTerraform, kYaml };
// Text that is not YAML is taken to be `usual`.
[[nodiscard]] Syntax syntax_of(std::string_view text, Syntax usual);

// Errors: the line, and what was expected there.
[[nodiscard]] Result<Block> read_blocks(std::string_view text, Syntax syntax);

}  // namespace causeway::rules
