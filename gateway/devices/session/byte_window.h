// Limits the bytes of messages at QoS 1 and 2 that a client has unacknowledged. Those bytes wait in
// the network and in the client's buffers, where no answer of the hub can overtake them. Pure.
//
// The operator may fix the window. An adaptive window is kStartBytes plus the bytes that the client
// has acknowledged, which decay by half every kHalfLifeMs. So it doubles with each round trip of a
// fast client, and adds at most a second's worth for a slow one. It also doubles for each
// kDoubleAfterSilenceMs without an acknowledgement, as some clients acknowledge only whole batches.
//
// A client that pauses and then acknowledges much at once has waited for itself, not for its link.
// Such a batch counts kAckBatchGrowthFactor times, so the window outgrows its decay in each pause.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>

#include "core/base/time.h"

namespace causeway::session {

class ByteWindow {
public:
    static constexpr std::uint32_t kAdaptive = 0;
    static constexpr std::uint32_t kUnlimited = UINT32_MAX;
    static constexpr std::uint32_t kStartBytes = 16U << 10U;
    static constexpr MonoMs kHalfLifeMs = 500;
    static constexpr MonoMs kDoubleAfterSilenceMs = 3'000;
    // A batch is what is acknowledged within kAckBatchMs after a pause that was at least as long.
    // It has kAckBatchBytesMin beside its first message, more than a slow link carries meanwhile.
    static constexpr std::uint32_t kAckBatchMs = 250;
    static constexpr std::uint32_t kAckBatchBytesMin = kStartBytes / 2;
    static constexpr std::uint64_t kAckBatchGrowthFactor = 4;

    // Fixes the window at `bytes_max`, or lets it adapt with kAdaptive. It starts as kUnlimited.
    void set_bytes_max(std::uint32_t bytes_max) { fixed_bytes_ = bytes_max; }
    [[nodiscard]] bool is_adaptive() const { return fixed_bytes_ == kAdaptive; }
    [[nodiscard]] std::uint64_t unacknowledged_bytes() const { return unacknowledged_bytes_; }

    // A message that is larger than the window is sent when nothing else is in flight.
    [[nodiscard]] bool has_capacity(std::uint32_t bytes, MonoMs now) const {
        return unacknowledged_bytes_ == 0 || unacknowledged_bytes_ + bytes <= size_bytes() ||
               (is_adaptive() && now >= has_capacity_at(bytes));
    }
    // Returns when the window admits `bytes` more even without an acknowledgement; 0: never.
    [[nodiscard]] MonoMs has_capacity_at(std::uint32_t bytes) const {
        const auto doublings =
            static_cast<MonoMs>(std::bit_width((unacknowledged_bytes_ + bytes - 1) / size_bytes()));
        return is_adaptive() ? awaiting_ack_since_ + doublings * kDoubleAfterSilenceMs : 0;
    }

    void on_sent(std::uint32_t bytes, MonoMs now) {
        if (unacknowledged_bytes_ == 0) {
            decay_growth_and_restart_ack_wait(now);
        }
        unacknowledged_bytes_ += bytes;
    }
    // Records an acknowledgement. `bytes` is the size that was given to on_sent().
    void on_acknowledged(std::uint32_t bytes, MonoMs now) {
        const bool paused = now >= awaiting_ack_since_ + kAckBatchMs;
        decay_growth_and_restart_ack_wait(now);
        unacknowledged_bytes_ -= bytes;
        grow_by(bytes);
        if (paused) {
            ack_batch_left_ms_ = kAckBatchMs;
            ack_batch_bytes_ = 0;
        } else if (ack_batch_left_ms_ != 0) {
            add_to_ack_batch(bytes);
        }
    }

private:
    [[nodiscard]] std::uint64_t size_bytes() const {
        return is_adaptive() ? std::uint64_t{kStartBytes} + growth_bytes_ : fixed_bytes_;
    }
    void grow_by(std::uint64_t bytes) {
        growth_bytes_ =
            static_cast<std::uint32_t>(std::min<std::uint64_t>(growth_bytes_ + bytes, UINT32_MAX));
    }
    void add_to_ack_batch(std::uint32_t bytes) {
        ack_batch_bytes_ += bytes;
        if (ack_batch_bytes_ >= kAckBatchBytesMin) {
            grow_by((kAckBatchGrowthFactor - 1) * ack_batch_bytes_);
            ack_batch_bytes_ = 0;
        }
    }
    void decay_growth_and_restart_ack_wait(MonoMs now) {
        if (now > awaiting_ack_since_) {
            const MonoMs halvings = now / kHalfLifeMs - awaiting_ack_since_ / kHalfLifeMs;
            growth_bytes_ = halvings < 32 ? growth_bytes_ >> halvings : 0;
            ack_batch_left_ms_ -= static_cast<std::uint32_t>(
                std::min<MonoMs>(ack_batch_left_ms_, now - awaiting_ack_since_));
            awaiting_ack_since_ = now;
        }
    }

    std::uint64_t unacknowledged_bytes_ = 0;
    MonoMs awaiting_ack_since_ = 0;
    std::uint32_t fixed_bytes_ = kUnlimited;
    std::uint32_t growth_bytes_ = 0;
    std::uint32_t ack_batch_left_ms_ = 0;  // It counts from awaiting_ack_since_.
    std::uint32_t ack_batch_bytes_ = 0;    // These bytes are not weighted yet.
};

}  // namespace causeway::session
