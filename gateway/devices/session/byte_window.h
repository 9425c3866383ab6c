// How many bytes of messages at QoS 1 and 2 one client may have unacknowledged. Those bytes wait in
// the network and in the client's buffers, where no answer of the hub can overtake them. Pure.
//
// The operator may fix the window. An adaptive window is kStartBytes plus the bytes that the client
// has acknowledged, which decay by half every kHalfLifeMs. So it doubles with each round trip of a
// fast client, and adds at most a second's worth for a slow one. It also doubles for each
// kPatienceMs without an acknowledgement, because some clients acknowledge only whole batches.
//
// A client that pauses and then acknowledges much at once has waited for itself, not for its link.
// Such a batch counts kBatchWeight times, so the window outgrows what each pause makes it forget.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>

#include "core/base/time.h"

namespace causeway::session {

class ByteWindow {
public:
    static constexpr std::uint32_t kAdapting = 0;
    static constexpr std::uint32_t kWidest = UINT32_MAX;
    static constexpr std::uint32_t kStartBytes = 16U << 10U;
    static constexpr MonoMs kHalfLifeMs = 500;
    static constexpr MonoMs kPatienceMs = 3'000;
    // A batch is what is acknowledged within kBatchMs after a pause that was at least as long. It
    // has kBatchBytesMin beside its first message, which a slow link does not carry in that time.
    static constexpr std::uint32_t kBatchMs = 250;
    static constexpr std::uint32_t kBatchBytesMin = kStartBytes / 2;
    static constexpr std::uint64_t kBatchWeight = 4;

    // Fixes the window at `bytes_max`, or lets it adapt with kAdapting. It starts as kWidest.
    void set(std::uint32_t bytes_max) { fixed_ = bytes_max; }
    [[nodiscard]] bool adapts() const { return fixed_ == kAdapting; }
    [[nodiscard]] std::uint64_t in_flight() const { return in_flight_; }

    // A message that is larger than the window is sent when nothing else is in flight.
    [[nodiscard]] bool has_capacity(std::uint32_t bytes, MonoMs now) const {
        return in_flight_ == 0 || in_flight_ + bytes <= size() ||
               (adapts() && now >= opens_at(bytes));
    }
    // Returns when the window admits `bytes` more even without an acknowledgement; 0: never.
    [[nodiscard]] MonoMs opens_at(std::uint32_t bytes) const {
        const auto doublings =
            static_cast<MonoMs>(std::bit_width((in_flight_ + bytes - 1) / size()));
        return adapts() ? waiting_since_ + doublings * kPatienceMs : 0;
    }

    void sent(std::uint32_t bytes, MonoMs now) {
        if (in_flight_ == 0) {
            restart_wait(now);
        }
        in_flight_ += bytes;
    }
    // Records an acknowledgement. `bytes` is the size that was given to sent().
    void acknowledged(std::uint32_t bytes, MonoMs now) {
        const bool paused = now >= waiting_since_ + kBatchMs;
        restart_wait(now);
        in_flight_ -= bytes;
        grow(bytes);
        if (paused) {
            batch_left_ms_ = kBatchMs;
            batch_bytes_ = 0;
        } else if (batch_left_ms_ != 0) {
            add_to_batch(bytes);
        }
    }

private:
    [[nodiscard]] std::uint64_t size() const {
        return adapts() ? std::uint64_t{kStartBytes} + growth_bytes_ : fixed_;
    }
    void grow(std::uint64_t bytes) {
        growth_bytes_ =
            static_cast<std::uint32_t>(std::min<std::uint64_t>(growth_bytes_ + bytes, UINT32_MAX));
    }
    void add_to_batch(std::uint32_t bytes) {
        batch_bytes_ += bytes;
        if (batch_bytes_ >= kBatchBytesMin) {
            grow((kBatchWeight - 1) * batch_bytes_);
            batch_bytes_ = 0;
        }
    }
    void restart_wait(MonoMs now) {
        if (now > waiting_since_) {
            const MonoMs halvings = now / kHalfLifeMs - waiting_since_ / kHalfLifeMs;
            growth_bytes_ = halvings < 32 ? growth_bytes_ >> halvings : 0;
            batch_left_ms_ -=
                static_cast<std::uint32_t>(std::min<MonoMs>(batch_left_ms_, now - waiting_since_));
            waiting_since_ = now;
        }
    }

    std::uint64_t in_flight_ = 0;
    MonoMs waiting_since_ = 0;  // start of the wait for an acknowledgement
    std::uint32_t fixed_ = kWidest;
    std::uint32_t growth_bytes_ = 0;
    std::uint32_t batch_left_ms_ = 0;  // from waiting_since_ on
    std::uint32_t batch_bytes_ = 0;    // bytes of the batch not yet weighted
};

}  // namespace causeway::session
