// Counts, for each set, the bytes of notifications that wait for one gateway loop. No thread blocks
// on a loop. A loop that lags but makes progress slows down the sets that feed it. A stalled loop
// is not waited for: at the limit its command channel is cut, which to the loop is the same as a
// lost leader (docs/decisions/0027).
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

class NotificationBacklog {
public:
    // Above this backlog, QoS 0 publishes and long work wait, unless the loop is stalled.
    static constexpr std::size_t kBytesPerLoopTurn = 4U << 20;
    // Above this backlog, the set applies no more entries unless the loop is stalled.
    static constexpr std::size_t kPauseApplyBytes = 32U << 20;
    // Above this backlog, the command channel of a stalled loop is cut.
    static constexpr std::size_t kStalledBytesMax = 64U << 20;
    // Above this backlog, any command channel is cut: a leader on another node is not slowed down.
    static constexpr std::size_t kBytesMax = 256U << 20;
    // A loop is stalled when it has taken nothing during this many checks, which is 1 s.
    static constexpr std::uint32_t kChecksUntilStalled = 5;
    // A loop that is stalled for 6 s will give up its channels, so nothing more is kept for it.
    static constexpr std::uint32_t kChecksUntilLoopAbandoned = 30;

    struct NotificationSize {
        GroupId set;
        std::size_t bytes = 0;
        bool is_qos0 = false;
    };
    enum class Verdict : std::uint8_t {
        kPass,  // the notification counts until on_taken_by_loop()
        kCut,   // the notification is dropped, and the loop must be told to attach again
        kDrop,  // the notification is dropped: its attachment has been cut
    };

    // Returns the bytes for which a notification counts. `outputs` may be null.
    [[nodiscard]] static std::size_t bytes_of(const StreamOutputs* outputs);
    Verdict admit(const NotificationSize& weight, wire::Attachment attachment);
    // Both return whether work that waited for this loop may resume. Check every 200 ms.
    bool on_taken_by_loop(const NotificationSize& weight);
    bool check_for_new_stall();

    [[nodiscard]] bool is_stalled() const {
        return checks_without_progress_ >= kChecksUntilStalled;
    }
    // Returns whether the backlog of some set is more than the loop takes in one turn.
    [[nodiscard]] bool is_loop_lagging() const;
    // Returns the backlog that should slow the set down, or 0 while the loop is stalled.
    [[nodiscard]] std::size_t bytes(GroupId set) const;
    [[nodiscard]] bool must_pause_qos0(GroupId set) const;

private:
    struct SetBacklog {
        std::atomic<std::uint32_t> set{0};  // 0 marks a free entry. None is freed again.
        std::atomic<std::size_t> bytes{0};
        // QoS 0 is also counted apart, so that logged messages cannot keep it waiting for ever.
        std::atomic<std::size_t> qos0_bytes{0};
        std::atomic<wire::Attachment> last_dropped_attachment{0};  // and all earlier ones
    };

    // Returns the index in `backlog_by_set_` that the set has, or would get.
    [[nodiscard]] std::size_t table_index_of(GroupId set) const;
    // Returns the set's entry, which is added if it is missing, or null if the table is full.
    SetBacklog* find_or_add_backlog(GroupId set);

    std::array<SetBacklog, kSlots> backlog_by_set_{};   // a hash table by set, with linear probing
    std::atomic<std::size_t> used_table_slots_end_{0};  // All entries from this index on are free.
    std::atomic<std::uint32_t> checks_without_progress_{0};
};

}  // namespace causeway::node
