// The rows that a set keeps for a second campus (docs/formats/campus.md), and their descriptions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/flat.h"
#include "core/message/campus.h"

namespace causeway::state {

// This row belongs to its own campus, and is not copied to the other.
struct CampusRow {
    // Swap says how far the table has been replaced by the other campus's copy.
    enum class Swap : std::uint8_t { kNotBegun, kErasing, kUnpacking };

    CampusStatus status{};
    // The staged rows run from `first` to before `next`: chunks, and then bundles of entries.
    std::uint64_t first = 0;
    std::uint64_t next = 0;
    std::uint64_t chunks_end = 0;
    bool attached = false;  // the first staged entry has promoted the other campus's set
    Swap swap = Swap::kNotBegun;
    std::string cursor{};  // the key from which kErasing continues
    std::uint64_t notes = 0;
    friend bool operator==(const CampusRow&, const CampusRow&) = default;
};

// After a promotion, the sessions that were attached in the other campus stay so for a while.
struct PromotionGraceRow {
    StreamId streams_end = 0;  // command channels below this id were the other campus's
    SetMs until = 0;           // 0: there is no grace
};

// A command of a gateway that was not applied as it stands in its entry.
struct UnappliedCommand {
    StreamId stream = 0;
    std::uint64_t seq = 0;
    std::vector<std::uint64_t> places{};  // of the failed outcomes; empty: the whole command failed
};

void fields(auto& a, flat::Is<CampusRow> auto& v) {
    a.boolean("it stands by", v.status.standby);
    a.varint("coordinator of the last order", v.status.last.coordinator);
    a.varint("its count", v.status.last.count);
    a.varint("era of the table", v.status.performed.era);
    a.varint("index of the table", v.status.performed.index);
    a.varint("era of what is staged", v.status.staged.era);
    a.varint("last staged entry", v.status.staged.index);
    a.varint("index behind which that began", v.status.staged_from);
    a.varint("node that sends its table (0: none)", v.status.holder);
    a.varint("chunks that have come", v.status.chunks);
    a.boolean("more chunks follow", v.status.awaits_chunks);
    a.varint("entry that promoted it", v.status.base);
    a.varint("entry that had sealed it", v.status.sealed_last);
    a.varint("the log is kept behind (0: it is not)", v.status.kept);
    a.varint("last entry whose refusals are not noted", v.status.unnoted);
    a.varint("first staged row", v.first);
    a.varint("next staged row", v.next);
    a.varint("first row behind the chunks", v.chunks_end);
    a.boolean("the first staged entry is a promotion", v.attached);
    a.fixed("replacing the table (0 no, 1 erasing, 2 unpacking)", v.swap);
    a.string("key from which erasing goes on", v.cursor);
    a.varint("entries with noted refusals", v.notes);
}

void fields(auto& a, flat::Is<PromotionGraceRow> auto& v) {
    a.varint("first stream of this campus", v.streams_end);
    a.varint("until", v.until);
}

void fields(auto& a, flat::Is<UnappliedCommand> auto& v) {
    a.varint("stream", v.stream);
    a.varint("seq", v.seq);
    a.list("outcomes that failed (none: all)", v.places, flat::kAnyCount,
           [&](auto& place) { a.varint("place", place); });
}

}  // namespace causeway::state
