// A catalog is an encoded map from 64-bit ids to values, which is searched without being decoded.
// The state of one key stores a whole catalog, and a message looks up some of its ids:
// docs/formats/rule-state.md. Damaged bytes count as an empty map. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace causeway::keyed {

// Each entry of a catalog takes this many bytes in addition to its value.
inline constexpr std::size_t kIdMapIndexEntryBytes = 12;

// Encodes a catalog, which is empty if there are no entries. Precondition: no value is empty.
[[nodiscard]] std::string encode_id_map(const std::map<std::uint64_t, std::string>& entries);
// Returns the value of `id`; empty if the catalog has no such id.
[[nodiscard]] std::string_view find_in_id_map(std::string_view catalog, std::uint64_t id);
// Returns a catalog of the entries whose ids are in `ids`, which is a sequence of u64.
[[nodiscard]] std::string id_map_with_only_ids(std::string_view catalog, std::string_view ids);

}  // namespace causeway::keyed
