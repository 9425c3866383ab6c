// A catalog holds values by 64-bit ids, in bytes that are searched without being decoded. A key
// keeps one whole, and a message asks for some of its ids: docs/formats/rule-state.md. Damaged
// bytes hold nothing. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace causeway::keyed {

// An entry takes this many bytes in addition to its value.
inline constexpr std::size_t kCatalogEntryBytes = 12;

// Encodes a catalog, which is empty if there are no entries. Precondition: no value is empty.
[[nodiscard]] std::string encode_catalog(const std::map<std::uint64_t, std::string>& entries);
// Returns the value of `id`; empty if the catalog has no such id.
[[nodiscard]] std::string_view find_in_catalog(std::string_view catalog, std::uint64_t id);
// Returns a catalog of the entries whose ids are in `ids`, which is a sequence of u64.
[[nodiscard]] std::string catalog_excerpt(std::string_view catalog, std::string_view ids);

}  // namespace causeway::keyed
