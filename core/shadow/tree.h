// The state of a shadow, and a change to it, as a tree that needs no JSON parser: the members of an
// object one after the other, sorted by key. At the top are "desired" and "reported". Pure; any
// thread. Source: «RFC 7386».
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace causeway::shadow {

// Of both parts, as compact JSON.
inline constexpr std::size_t kStateBytesMax = 64U << 10;
inline constexpr int kLevelsMax = 8;  // of objects and arrays in one part
inline constexpr std::string_view kDesired = "desired";
inline constexpr std::string_view kReported = "reported";

struct Member {
    enum class Kind : std::uint8_t { kNull, kValue, kObject };
    std::string_view key;      // as it stands between the quotes in JSON
    Kind kind{};               // only a change has kNull, which removes the member
    std::uint64_t time_s = 0;  // of a value in a state: when it was written
    // A value, which may be an array, in canonical JSON; or the members of an object.
    std::string_view content;
};
void append_member(const Member& member, std::string& tree);

// Whether a tree is sorted and not too deep, as all functions below require.
[[nodiscard]] bool is_tree(std::string_view tree);
// The member of an object with this key, if it has one.
[[nodiscard]] std::optional<Member> member_of(std::string_view tree, std::string_view key);
// The members of "desired" or "reported"; empty: it has none.
[[nodiscard]] std::string_view part_of(std::string_view tree, std::string_view part);
// Whether the change writes any value. False: it only removes.
[[nodiscard]] bool writes(std::string_view change);
// The state after the change. A part that has become empty is left out.
[[nodiscard]] std::string merged(std::string_view state, std::string_view change,
                                 std::uint64_t time_s);
// The members of "desired" that "reported" lacks, or has with another value.
[[nodiscard]] std::string delta_of(std::string_view state);

// Effect: appends a JSON object.
void append_values(std::string_view tree, std::string& out);
[[nodiscard]] std::size_t json_size(std::string_view tree);
// Effect: appends the tree as JSON with {"timestamp": N} for each value. N is `time_s`, unless 0.
void append_times(std::string_view tree, std::uint64_t time_s, std::string& out);

}  // namespace causeway::shadow
