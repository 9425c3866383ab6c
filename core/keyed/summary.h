// Summarizes the values that fall into a window: their count, sum, extremes, first and last,
// and for percentiles how often each came. It uses only operations that IEEE 754 defines to the
// bit, so every replica gets the same. Pure; any thread.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace causeway::keyed {

// An integer or a decimal. A sum is an integer until a decimal joins it or it overflows.
struct Number {
    bool is_decimal = false;
    std::uint64_t value_bits = 0;

    static Number of(std::int64_t value) { return {false, static_cast<std::uint64_t>(value)}; }
    static Number of(double value) { return {true, std::bit_cast<std::uint64_t>(value)}; }
    [[nodiscard]] std::int64_t integer() const { return static_cast<std::int64_t>(value_bits); }
    [[nodiscard]] double decimal() const {
        return is_decimal ? std::bit_cast<double>(value_bits) : static_cast<double>(integer());
    }
};

// A sum beyond the largest decimal is infinite, and stays so.
[[nodiscard]] Number operator+(Number a, Number b);

// Counts the values that are equal except for their last `bucket_low_bits_dropped` bits.
struct PercentileBucket {
    std::uint64_t sort_key = 0;  // It ascends with the value.
    std::uint64_t count = 0;
};

// A summary has at most this many buckets. Beyond that, values lose low bits until they fit.
inline constexpr std::size_t kPercentileBucketsMax = 512;

struct ValueSummary {
    std::uint64_t count = 0;
    bool has_numbers = false;
    Number sum;
    Number min;
    Number max;
    // The first and the last value, in bytes that only the rules can read. Empty: none.
    std::string first;
    std::string last;
    SetMs first_at = 0;
    SetMs last_at = 0;
    std::uint8_t bucket_low_bits_dropped = 0;
    std::vector<PercentileBucket> buckets;  // ascending
};

// Returns the summary of one finite number. With `with_bucket` it has the number's bucket too.
[[nodiscard]] ValueSummary summary_of(Number number, bool with_bucket);
// Adds the values of `later` to `into`. Of two values with one time, that of `later` is last.
void merge(ValueSummary& into, const ValueSummary& later);
// Returns the value below which `fraction` (0 to 1) of all lie, interpolated between its two
// neighbours. Precondition: there are buckets.
[[nodiscard]] double percentile(const ValueSummary& summary, double fraction);

}  // namespace causeway::keyed
