// How much of each set's news one gateway loop has been given and has not taken, and what follows
// from it. Nobody blocks on a loop. One that is behind and moves slows down what feeds it. One that
// stands still is not waited for: at the bound its stream is cut, which to the loop is the same as
// a lost leader (docs/decisions/0027).
//
// No clock and no lock; any thread.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "cluster/wire/frames.h"
#include "core/message/output.h"
#include "core/message/slots.h"

namespace causeway::node {

class NewsBacklog {
public:
    // What a loop takes in one turn. Above it, QoS 0 and long work wait for a loop that moves.
    static constexpr std::size_t kTurnBytes = 4U << 20;
    // Above it, the set applies no more entries while the loop moves.
    static constexpr std::size_t kHoldBytes = 32U << 20;
    // Above it, the stream of a loop that stands still is cut.
    static constexpr std::size_t kStillBytesMax = 64U << 20;
    // Above it, any stream is cut: a leader on another node is not slowed down.
    static constexpr std::size_t kBytesMax = 256U << 20;
    // A loop stands still when it has taken nothing during so many calls of look(), which is 1 s.
    static constexpr std::uint32_t kStillLooks = 5;
    // After 6 s it will give its streams up by itself, so nothing more is kept for it.
    static constexpr std::uint32_t kGoneLooks = 30;

    struct Weight {
        GroupId set;
        std::size_t bytes = 0;
        bool unlogged = false;
    };
    enum class Verdict : std::uint8_t {
        kPass,  // it counts until taken()
        kCut,   // it is dropped, and the loop must be told to attach again
        kDrop,  // it is dropped: its attachment has been cut
    };

    // `outputs` may be null.
    [[nodiscard]] static std::size_t bytes_of(const StreamOutputs* outputs);
    Verdict admit(const Weight& news, wire::Attachment attachment);
    // Both return whether what waited for this loop may go on now. look(): every 200 ms.
    bool taken(const Weight& news);
    bool look();

    [[nodiscard]] bool stands_still() const { return idle_looks_ >= kStillLooks; }
    // Of some set, more waits than it takes in one turn.
    [[nodiscard]] bool is_behind() const;
    // What the set should wait for: nothing while the loop stands still.
    [[nodiscard]] std::size_t bytes(GroupId set) const;
    [[nodiscard]] bool unlogged_waits(GroupId set) const;

private:
    struct Stream {
        std::atomic<std::uint32_t> set{0};  // 0: the place is free; it is taken once
        std::atomic<std::size_t> bytes{0};
        // Counted apart as well, so that logged messages cannot keep QoS 0 waiting for ever.
        std::atomic<std::size_t> unlogged_bytes{0};
        std::atomic<wire::Attachment> cut{0};  // and every attachment before it
    };

    // Where the set has its stream, or would get it.
    [[nodiscard]] std::size_t place_of(GroupId set) const;
    // Null: there is no place left.
    Stream* find_or_add(GroupId set);

    std::array<Stream, kSlots> streams_{};  // An open hash table. A set with news has a slot.
    std::atomic<std::size_t> used_{0};      // No place from here on is taken.
    std::atomic<std::uint32_t> idle_looks_{0};
};

}  // namespace causeway::node
