// Folded interests (docs/decisions/0073-folded-interests.md). A filter *names its subscriber* if it
// has the device key of the client id as whole levels that reach beyond its first two. Its *fold*
// is the filter with `+` for each such level behind the first two, and the place of the key. A fold
// stands for all topics that it matches and whose name at that place hashes to the set that told
// it. Pure; any thread.
//
//   fold := u8 0xFF, u8 levels before the name, u8 levels of the name, filter
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/message/slots.h"

namespace causeway {

// No filter has this byte, since it is not UTF-8.
inline constexpr char kFoldMark = '\xFF';
inline constexpr std::size_t kFoldHeadBytes = 3;

// Where a topic has the device key of its subscriber.
struct NamePlace {
    std::uint8_t before = 0;
    std::uint8_t levels = 0;  // 1 or 2

    friend bool operator==(const NamePlace&, const NamePlace&) = default;
};

struct Fold {
    NamePlace place;
    std::string_view filter;
};

// Returns the fold as an interest, for the first place at which the filter names the client. It is
// empty if the filter does not name it, is shared, has a wildcard in its first two levels, or has
// over 255 bytes. The result is part of the format. Precondition: the filter is valid.
[[nodiscard]] std::string fold_of(std::string_view filter, std::string_view client_id);

// Nothing: the interest is no fold, or a damaged one.
[[nodiscard]] std::optional<Fold> parse_fold(std::string_view interest);

// The filter of a fold, and any other interest as it is.
[[nodiscard]] inline std::string_view without_fold_head(std::string_view interest) {
    return interest.starts_with(kFoldMark) ? interest.substr(kFoldHeadBytes) : interest;
}

// The slot of the clients that the topic names. Precondition: a fold with that place matches it.
[[nodiscard]] Slot slot_named(std::string_view topic, NamePlace place);

}  // namespace causeway
