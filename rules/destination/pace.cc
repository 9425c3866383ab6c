#include "rules/destination/pace.h"

#include <algorithm>
#include <cmath>

namespace causeway::rules {
namespace {

constexpr std::uint32_t kHoldMax = 1'024;
constexpr double kShareOfQuota = 0.8;
constexpr double kPacedBatchesPerS = 10;
// Quotas are mostly for a second, so after one the server has forgotten the excess.
constexpr MonoMs kQuotaPauseMs = 1'000;
// The rate is e times its first after this time, 55 times after twice that, and gone after four.
constexpr double kRiseMs = 10'000;

}  // namespace

bool Pace::note(const WrittenBatch& batch) {
    count(batch);
    const double before = rate(batch.began_at);
    const auto taken = static_cast<double>(std::max(in_second_, in_second_before_));
    if (batch.over_quota && taken > 0) {
        first_rate_ = std::max(1.0, kShareOfQuota * (before > 0 ? std::min(before, taken) : taken));
        slowed_at_ = not_before_ = batch.ended_at + kQuotaPauseMs;
        in_second_ = in_second_before_ = 0;
        return true;
    }
    if (before > 0) {
        not_before_ =
            batch.began_at +
            static_cast<MonoMs>(std::ceil(1'000 * static_cast<double>(batch.items) / before));
    }
    resize(batch);
    return false;
}

void Pace::resize(const WrittenBatch& batch) {
    if (!batch.failed) {
        if (held_ > 0) {
            --held_;
        } else {
            bytes_ = std::min(bytes_max_, 2 * bytes_);
        }
        next_hold_ = bytes_ == bytes_max_ && batch.bytes > bytes_max_ / 2 ? kFirstHold : next_hold_;
    } else if (failed_ && batch.delivered == 0) {
        bytes_ = std::max<std::size_t>(batch.bytes / 2, 1);
        held_ = 0;
    } else if (passed_bytes_ != 0 && passed_bytes_ < batch.bytes && bytes_ < bytes_max_) {
        bytes_ = std::max(passed_bytes_, bytes_ / 2);
        held_ = next_hold_;
        next_hold_ = std::min(kHoldMax, 2 * next_hold_);
    }
    failed_ = batch.failed;
    passed_bytes_ = batch.failed ? 0 : batch.bytes;
}

void Pace::count(const WrittenBatch& batch) {
    const MonoMs second = batch.began_at / 1'000;
    if (second != second_) {
        in_second_before_ = second == second_ + 1 ? in_second_ : 0;
        in_second_ = 0;
        second_ = second;
    }
    in_second_ += batch.delivered;
}

double Pace::rate(MonoMs now) const {
    const double rise = static_cast<double>(now - std::min(now, slowed_at_)) / kRiseMs;
    const double learnt = rise < 4 ? first_rate_ * std::exp(rise * rise) : 0;
    return learnt > 0 && (per_s_max_ == 0 || learnt < per_s_max_) ? learnt : per_s_max_;
}

std::size_t Pace::items(MonoMs now) const {
    const double paced = std::ceil(rate(now) / kPacedBatchesPerS);
    return paced > 0 ? std::min(items_max_, static_cast<std::size_t>(paced)) : items_max_;
}

}  // namespace causeway::rules
