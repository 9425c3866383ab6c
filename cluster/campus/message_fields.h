// The field descriptions of messages.h. Only messages.cc and test/formats include this file.
#pragma once

#include "cluster/campus/messages.h"
#include "cluster/control/record_fields.h"

namespace causeway::campus {

void fields(auto& a, flat::Is<Request> auto& v) {
    a.field(1, "step", v.kind);
    a.field(2, "node", v.target_node);
    a.field(3, "set", v.set);
    a.field(4, "era", v.era);
    a.field(5, "after", v.after_index);
    a.field(6, "up to", v.last_index);
    a.field(7, "number", v.chunk_or_cut_number);
    a.field(8, "sure", v.may_discard_or_is_first_page);
    a.field(9, "forwarded", v.forwarded);
    a.field(10, "bytes", v.encoded_heartbeat_or_order);
    a.unless_zero(11, "longest hold in ms (0: 50)", v.apply_hold_ms_max);
}

void fields(auto& a, flat::Is<Heartbeat> auto& v) {
    a.field(1, "name", v.name);
    a.field(2, "server reference", v.server_reference);
    a.field(3, "role", v.role);
    a.field(4, "cause of the seal", v.seal_cause);
    a.field(5, "generation", v.promotion_generation);
    a.field(6, "forced", v.promoted_by_force);
    a.field(7, "era", v.era);
    a.field(8, "era that is followed", v.followed_era);
    a.field(9, "era whose switch is refused", v.era_of_refused_switch);
    a.field(10, "cut", v.offered_or_held_cut);
    a.field(11, "cut of the origin", v.era_origin_cut);
    a.field(12, "wish (0 none, 1 a cut, 2 to pair, 3 to serve again)", v.requested_action);
    a.field(13, "level", v.format_level);
    a.field(14, "sets at the founding", v.sets.founding_count);
    a.field(15, "its nodes read their own rules", v.nodes_read_own_rule_folders);
    a.field(16, "wall clock in ms", v.wall_ms);
    a.field(17, "digest of rules and documents", v.rules_digest);
    a.field(18, "snapshot of the control group", v.control_snapshot);
    a.field(19, "lag in ms", v.progress.lag_ms);
    a.field(20, "lag in bytes", v.progress.lag_bytes);
    a.field(21, "what it is doing", v.progress.current_task);
    a.field(22, "trouble", v.progress.obstacle);
    a.since(10, !v.sets.current_layout.sets.empty(),
            [&] { a.field(23, "its sets now, as a cut without entries", v.sets.current_layout); });
}

void fields(auto& a, flat::Is<Status> auto& v) {
    a.field(1, "own word", v.own);
    a.field(2, "the other's last word", v.other);
    a.field(3, "its name", v.other_name);
    a.field(4, "its silence in ms", v.ms_since_other_heartbeat);
    a.repeated(5, "reason against a promotion", v.promotion_obstacles, flat::kAnyCount);
    a.repeated(6, "reason against a switch", v.switch_obstacles, flat::kAnyCount);
    a.repeated(7, "remark", v.warnings, flat::kAnyCount);
}

void fields(auto& a, flat::Is<LogOrTablePiece> auto& v) {
    a.field(1, "gone", v.is_compacted_or_abandoned);
    a.field(2, "last chunk", v.is_last_chunk);
    a.field(3, "count of entries, or index of the table", v.entry_count_or_table_index);
    a.field(4, "chunk, or entries as strings", v.bytes);
}

void fields(auto& a, flat::Is<ReplicaProgress> auto& v) {
    a.field(1, "set", v.set);
    a.field(2, "leader", v.leader);
    a.field(3, "term", v.term);
    a.repeated(4, "voter", v.voters, control::kMembersMax);
    a.field(5, "done", v.is_held_or_applied_order);
    a.field(6, "last entry in the cut", v.last_index_in_cut);
    a.field(7, "sets in its layout", v.set_count);
    a.field(8, "level", v.format_level);
    a.field(9, "mean bytes of an entry", v.mean_entry_bytes);
    a.field(10, "it stands by", v.status.standby);
    a.field(11, "coordinator of the last order", v.status.last.coordinator);
    a.field(12, "its count", v.status.last.count);
    a.field(13, "era of the table", v.status.applied.serving_period);
    a.field(14, "index of the table", v.status.applied.index);
    a.field(15, "era of what is staged", v.status.staged.serving_period);
    a.field(16, "last staged entry", v.status.staged.index);
    a.field(17, "index behind which that began", v.status.staged_from);
    a.field(18, "node that sends its table", v.status.table_sender_node);
    a.field(19, "chunks that have come", v.status.chunks);
    a.field(20, "more chunks follow", v.status.awaits_chunks);
    a.field(21, "entry that promoted it", v.status.base);
    a.field(22, "the log is kept behind", v.status.kept);
}

void fields(auto& a, flat::Is<ReplicaProgressList> auto& v) {
    a.repeated(1, "replica", v.progress_by_replica, control::kSetIdMax + 1);
}

void fields(auto& a, flat::Is<TailPage::Entry> auto& v) {
    a.field(1, "index", v.index);
    a.field(2, "entry", v.bytes);
    a.field(3, "what was undone", v.encoded_unapplied_commands);
}

void fields(auto& a, flat::Is<TailPage::AppendedStream> auto& v) {
    a.field(1, "id", v.id);
    a.field(2, "name", v.name);
}

void fields(auto& a, flat::Is<TailPage> auto& v) {
    a.field(1, "set (0: there is no further one)", v.set);
    a.field(2, "the next page begins behind (0: there is none)", v.next_page_after_index);
    a.repeated(3, "entry of a tail", v.entries, flat::kAnyCount);
    a.repeated(4, "stream of a tail", v.appended_streams, flat::kAnyCount);
    a.repeated(5, "gap, in words", v.missing_entries_warnings, flat::kAnyCount);
}

}  // namespace causeway::campus
