#include "core/keyed/summary.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace causeway::keyed {
namespace {

constexpr std::uint64_t kSign = std::uint64_t{1} << 63U;

bool less(Number a, Number b) {
    return a.is_decimal || b.is_decimal ? a.decimal() < b.decimal() : a.integer() < b.integer();
}

std::uint64_t sort_key_of(double value) {
    const auto bits = std::bit_cast<std::uint64_t>(value == 0 ? 0.0 : value);
    return (bits & kSign) != 0 ? ~bits : bits | kSign;
}

// Returns the middle of the bucket, clamped to the summary's minimum and maximum.
double value_of(const ValueSummary& summary, const PercentileBucket& bucket) {
    const std::uint64_t half = (std::uint64_t{1} << summary.bucket_low_bits_dropped) / 2;
    const std::uint64_t place = bucket.sort_key << summary.bucket_low_bits_dropped | half;
    const auto value = std::bit_cast<double>((place & kSign) != 0 ? place & ~kSign : ~place);
    return std::fmin(std::fmax(value, summary.min.decimal()), summary.max.decimal());
}

// Drops `bits` more low bits of each bucket's sort key, and merges buckets that become equal.
void coarsen(std::vector<PercentileBucket>& buckets, unsigned bits) {
    std::size_t kept = 0;
    for (PercentileBucket bucket : buckets) {
        bucket.sort_key >>= bits;
        if (kept != 0 && buckets[kept - 1].sort_key == bucket.sort_key) {
            buckets[kept - 1].count += bucket.count;
        } else {
            buckets[kept++] = bucket;
        }
    }
    buckets.resize(kept);
}

void merge_buckets(ValueSummary& into, const ValueSummary& other) {
    if (other.bucket_low_bits_dropped > into.bucket_low_bits_dropped) {
        coarsen(into.buckets, other.bucket_low_bits_dropped - into.bucket_low_bits_dropped);
        into.bucket_low_bits_dropped = other.bucket_low_bits_dropped;
    }
    const auto own = static_cast<std::ptrdiff_t>(into.buckets.size());
    for (const PercentileBucket& bucket : other.buckets) {
        into.buckets.push_back(
            {bucket.sort_key >> (into.bucket_low_bits_dropped - other.bucket_low_bits_dropped),
             bucket.count});
    }
    std::inplace_merge(into.buckets.begin(), into.buckets.begin() + own, into.buckets.end(),
                       [](const PercentileBucket& a, const PercentileBucket& b) {
                           return a.sort_key < b.sort_key;
                       });
    coarsen(into.buckets, 0);
    for (; into.buckets.size() > kPercentileBucketsMax && into.bucket_low_bits_dropped < 63;
         ++into.bucket_low_bits_dropped) {
        coarsen(into.buckets, 1);
    }
}

// Returns the value at this position in ascending order, counted from 0.
double value_at_rank(const ValueSummary& summary, std::uint64_t rank) {
    if (rank == 0 || rank + 1 >= summary.count) {
        return (rank == 0 ? summary.min : summary.max).decimal();
    }
    for (const PercentileBucket& bucket : summary.buckets) {
        if (rank < bucket.count) {
            return value_of(summary, bucket);
        }
        rank -= bucket.count;
    }
    return summary.max.decimal();
}

}  // namespace

Number operator+(Number a, Number b) {
    if (std::int64_t sum = 0;
        !a.is_decimal && !b.is_decimal && !__builtin_add_overflow(a.integer(), b.integer(), &sum)) {
        return Number::of(sum);
    }
    const double sum = a.decimal() + b.decimal();
    return Number::of(std::isfinite(sum) ? sum : std::numeric_limits<double>::infinity());
}

ValueSummary summary_of(Number number, bool with_bucket) {
    ValueSummary one;
    one.count = 1;
    one.has_numbers = true;
    one.sum = one.min = one.max = number;
    if (with_bucket) {
        one.buckets.push_back({sort_key_of(number.decimal()), 1});
    }
    return one;
}

void merge(ValueSummary& into, const ValueSummary& later) {
    into.count += later.count;
    if (later.has_numbers) {
        into.sum = into.has_numbers ? into.sum + later.sum : later.sum;
        into.min = into.has_numbers && !less(later.min, into.min) ? into.min : later.min;
        into.max = into.has_numbers && !less(into.max, later.max) ? into.max : later.max;
        into.has_numbers = true;
    }
    if (!later.first.empty() && (into.first.empty() || later.first_at < into.first_at)) {
        into.first = later.first;
        into.first_at = later.first_at;
    }
    if (!later.last.empty() && later.last_at >= into.last_at) {
        into.last = later.last;
        into.last_at = later.last_at;
    }
    if (!later.buckets.empty()) {
        merge_buckets(into, later);
    }
}

double percentile(const ValueSummary& summary, double fraction) {
    const double place = fraction * static_cast<double>(summary.count - 1);
    const auto below = static_cast<std::uint64_t>(place);
    const double weight = place - static_cast<double>(below);
    const double low = value_at_rank(summary, below);
    return weight == 0 ? low : std::lerp(low, value_at_rank(summary, below + 1), weight);
}

}  // namespace causeway::keyed
