// Conditions on the values of a shadow, and the read by which one set tries them on a slice of its
// devices (docs/devices/devices.md, "Search and count"). Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/message/records.h"

namespace causeway::shadow {

inline constexpr std::size_t kConditionsMax = 16;
inline constexpr std::size_t kConditionBytesMax = 512;
inline constexpr std::size_t kShownValueBytesMax = 256;
// A set ends a slice after so many devices, or when it has read so many bytes of shadows. A shadow
// counts once for each condition. Without conditions, a slice is as large as a scan of records.
inline constexpr std::uint32_t kSliceDevicesMax = 256;
inline constexpr std::size_t kSliceBytesMax = 1U << 20;

// Keys and the operand are written as they stand between the quotes in JSON.
struct Condition {
    enum class Test : std::uint8_t {
        kPresent,
        kEqual,
        kPrefix,
        kLess,
        kAtMost,
        kGreater,
        kAtLeast
    };
    std::vector<std::string> path;
    Test test = Test::kPresent;
    std::string operand;
    bool negated = false;
    bool strings_only = false;  // The operand was quoted, so no number or boolean passes.

    // The keys with dots between them.
    [[nodiscard]] std::string dotted_path() const;
};

// Parses PATH, !PATH, or PATH, an operator and a value. The error says what is wrong, and does not
// repeat the text.
[[nodiscard]] Result<Condition> parse_condition(std::string_view text);

// Whether a value meets the condition. `json` is canonical, as in a tree; empty: there is no value.
[[nodiscard]] bool meets(std::string_view json, const Condition& condition);

// If the state meets all conditions, returns the JSON of the value at each path. A missing value is
// null, and one above kShownValueBytesMax is {"omitted_bytes": N}.
[[nodiscard]] std::optional<std::vector<std::string>> matched_values(
    std::string_view state, const std::vector<Condition>& conditions);

// A read that travels through the Records port, and finds one record with a SearchSlice. A program
// that does not know this read finds no record.
struct Search {
    std::string prefix;  // of the devices' keys
    std::string after;   // the key after which the slice begins; empty: it begins with the first
    std::uint32_t max = kSliceDevicesMax;
    std::string name;                   // of the shadow; empty: the unnamed one
    std::vector<Condition> conditions;  // Their paths begin with "desired" or "reported".
};

struct ExaminedDevice {
    Record record;  // only its key, unless the device matches
    bool matches = false;
    std::vector<std::string> values{};  // as matched_values() returns them
    std::uint64_t last_seen_s = 0;      // since 1970; 0: never
    // Of the certificate that the device has shown last.
    std::uint64_t certificate_ends_s = 0;   // since 1970
    std::string certificate_fingerprint{};  // the 32 bytes of its SHA-256; empty: there is none
};

struct SearchSlice {
    std::vector<ExaminedDevice> devices;  // in the order of their keys
    bool more = false;                    // The set has further devices after the last.
};

[[nodiscard]] std::string record_key_of(const Search& search);
// Returns nullopt if the key is not that of a Search.
[[nodiscard]] std::optional<Search> search_of(std::string_view record_key);
void encode(const SearchSlice& slice, std::string& out);
bool decode(std::string_view in, SearchSlice& out);

}  // namespace causeway::shadow
