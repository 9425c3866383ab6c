// Defines and describes the rows that a set keeps for a second campus (docs/formats/campus.md).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/flat.h"
#include "core/message/campus.h"

namespace causeway::state {

// This row belongs to its own campus, and is not copied to the other.
struct CampusRow {
    enum class TableReplacementPhase : std::uint8_t { kNotBegun, kErasing, kUnpacking };

    CampusStatus status{};
    // The staged rows hold the chunks of a snapshot first, and then bundles of entries.
    std::uint64_t first_staged_number = 0;
    std::uint64_t next_staged_number = 0;
    std::uint64_t staged_snapshot_end_number = 0;
    bool first_staged_entry_is_promotion = false;  // It promoted the other campus's set.
    TableReplacementPhase table_replacement_phase = TableReplacementPhase::kNotBegun;
    std::string erase_cursor{};  // kErasing continues from this key.
    std::uint64_t entries_with_refusal_notes = 0;
    friend bool operator==(const CampusRow&, const CampusRow&) = default;
};

// After a promotion, the sessions that were attached in the other campus stay so for a while.
struct SessionGraceAfterPromotionRow {
    StreamId first_new_channel_id = 0;  // Command channels with lower ids were the other campus's.
    SetMs ends_at = 0;                  // This is 0 outside a grace period.
};

// UnappliedCommand names a gateway's command that was logged, but refused in whole or in part.
struct UnappliedCommand {
    StreamId command_channel = 0;
    std::uint64_t seq = 0;
    // This is empty if the whole command failed.
    std::vector<std::uint64_t> failed_outcome_indexes{};
};

void fields(auto& a, flat::Is<CampusRow> auto& v) {
    a.boolean("it stands by", v.status.standby);
    a.varint("coordinator of the last order", v.status.last.coordinator);
    a.varint("its count", v.status.last.count);
    a.varint("era of the table", v.status.applied.serving_period);
    a.varint("index of the table", v.status.applied.index);
    a.varint("era of what is staged", v.status.staged.serving_period);
    a.varint("last staged entry", v.status.staged.index);
    a.varint("index behind which that began", v.status.staged_from);
    a.varint("node that sends its table (0: none)", v.status.table_sender_node);
    a.varint("chunks that have come", v.status.chunks);
    a.boolean("more chunks follow", v.status.awaits_chunks);
    a.varint("entry that promoted it", v.status.base);
    a.varint("entry that had sealed it", v.status.sealed_last);
    a.varint("the log is kept behind (0: it is not)", v.status.kept);
    a.varint("last entry whose refusals are not noted", v.status.unnoted);
    a.varint("first staged row", v.first_staged_number);
    a.varint("next staged row", v.next_staged_number);
    a.varint("first row behind the chunks", v.staged_snapshot_end_number);
    a.boolean("the first staged entry is a promotion", v.first_staged_entry_is_promotion);
    a.fixed("replacing the table (0 no, 1 erasing, 2 unpacking)", v.table_replacement_phase);
    a.string("key from which erasing goes on", v.erase_cursor);
    a.varint("entries with noted refusals", v.entries_with_refusal_notes);
}

void fields(auto& a, flat::Is<SessionGraceAfterPromotionRow> auto& v) {
    a.varint("first stream of this campus", v.first_new_channel_id);
    a.varint("until", v.ends_at);
}

void fields(auto& a, flat::Is<UnappliedCommand> auto& v) {
    a.varint("stream", v.command_channel);
    a.varint("seq", v.seq);
    a.list("outcomes that failed (none: all)", v.failed_outcome_indexes, flat::kAnyCount,
           [&](auto& place) { a.varint("place", place); });
}

}  // namespace causeway::state
