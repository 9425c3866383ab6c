// The ways that the product takes only at one of its limits, and how often a node took each. They
// are told from what leaves the node, so the product counts nothing for the simulation.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "cluster/wire/frames.h"
#include "core/raft/log_reader.h"
#include "core/raft/raft.h"
#include "test/sim/cluster/bounds.h"

namespace causeway::sim {

enum class SlowWay : std::uint8_t {
    kLogRead,
    kAppendFromDisk,
    kDiskAppendCut,
    kSendWindowFull,
    kEntryAboveWindow,
    kEntryAboveMessage,
    kEntryFull,
    kProposalWaits,
    kAppendRefused,
    kBatchInParts,
    kEntriesMoved,
    kLogOverLimit,
    kSnapshotInPieces,
    kSnapshotWindowFull,
    kControlSnapshotInPieces,
    kRingGap,
    kStreamWindowFull,
    kFrameFull,
    kExchangeBatchFull,
    kFrameAhead,
    kBraked,
    kFeederBraked,
    kUnloggedFromPeerDropped,
};

inline constexpr std::array<std::string_view, 23> kSlowWayNames{
    "reads behind the cache",
    "appends from the disk",
    "of those cut at a limit",
    "full send windows",
    "entries above the send window",
    "entries above a message",
    "full entries",
    "proposals that wait for apply",
    "appends refused until apply",
    "batches above half a segment",
    "commits that move entries",
    "logs above their limit",
    "further pieces of snapshots",
    "full snapshot windows",
    "further pieces of the control state",
    "gaps in a ring",
    "full stream windows",
    "full frames of commands",
    "full batches between sets",
    "batches sent ahead",
    "replicas that have braked",
    "requests that another set brake",
    "frames of QoS 0 dropped between sets",
};
static_assert(kSlowWayNames.size() ==
              static_cast<std::size_t>(SlowWay::kUnloggedFromPeerDropped) + 1);

struct SlowWays {
    std::array<std::uint64_t, kSlowWayNames.size()> taken{};

    void count(SlowWay way, std::uint64_t times = 1) {
        taken[static_cast<std::size_t>(way)] += times;
    }
    void count_if(bool condition, SlowWay way) { count(way, condition ? 1 : 0); }
    // A frame leaves a core loop or a gateway loop.
    void sending(const wire::Frame& frame, const Bounds& bounds);
    // A look at a leader after its turn.
    void leading(const replica::Replica& replica, const raft::Status& status);
};

// The reader of the real log, watched.
class CountedReader final : public raft::LogReader {
public:
    CountedReader(const raft::LogReader& log, SlowWays& ways) : log_(log), ways_(ways) {}

    // Effect: counts the append if its entries were read here.
    void sending(const raft::AppendRequest& request);

    [[nodiscard]] Index first_index() const override { return log_.first_index(); }
    [[nodiscard]] Index last_index() const override { return log_.last_index(); }
    [[nodiscard]] Term term_at(Index index) const override { return log_.term_at(index); }
    void entries(Index from, std::size_t bytes_max, std::vector<raft::Entry>& out) const override;
    [[nodiscard]] std::optional<raft::SnapshotMeta> snapshot() const override {
        return log_.snapshot();
    }

private:
    const raft::LogReader& log_;
    SlowWays& ways_;
    mutable Index read_from_;  // the cache has nothing at or below it
};

}  // namespace causeway::sim
