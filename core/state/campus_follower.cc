#include "core/state/campus_follower.h"

#include <algorithm>
#include <utility>

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/base/seeded_bug.h"
#include "core/state/machine_parts.h"
#include "core/state/table/snapshot.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

using CampusAction = CampusOrder::Action;

constexpr std::uint64_t kEntriesWithRefusalNotesMax = 65'536;
constexpr std::size_t kRowsErasedPerOrderMax = 8'192;
constexpr std::size_t kBytesAppliedPerOrderMax = 2U << 20;

std::string campus_key(char kind, std::uint64_t number) {
    std::string key = key_of(Table::kCampus) + kind;
    ByteWriter(key).key_u64(number);
    return key;
}
std::string staged_key(std::uint64_t number) { return campus_key('s', number); }
std::string unapplied_note_key(Index index) { return campus_key('u', index.value()); }

}  // namespace

std::string standby_chunk() {
    CampusRow standing_by;
    standing_by.status.standby = true;
    std::string row;
    flat::write(standing_by, row);
    std::string chunk;
    ChunkWriter writer(chunk, 0, kChunkBytesMax);
    writer.add(key_of(Table::kCampus), row);
    writer.seal();
    return chunk;
}

bool CampusFollower::load() {
    std::string bytes;
    const bool sound =
        !kv_.get(key_of(Table::kCampus), bytes) || flat::read_exactly(bytes, campus_row_);
    flushed_campus_row_ = campus_row_;
    return sound;
}

void CampusFollower::flush() {
    if (campus_row_ != flushed_campus_row_) {
        std::string bytes;
        flat::write(campus_row_, bytes);
        kv_.put(key_of(Table::kCampus), bytes);
        flushed_campus_row_ = campus_row_;
    }
}

void CampusFollower::apply(Index index, const SharedBytes& entry, Outputs& out) {
    CampusStatus& status = campus_row_.status;
    const std::optional<CampusOrder> order = order_in(entry.view());
    const bool obeys = order && order->number > status.last;
    status.last = obeys ? order->number : status.last;
    if (!status.standby) {
        apply_entry_to_own_table(index, entry, out);
        if (obeys) {
            apply_order_as_primary(*order, index);
        }
    } else if (obeys && order->action >= CampusAction::kPromote) {
        promote(*order, index, entry);
    } else if (obeys) {
        apply_order_as_standby(*order);
        advance_to_recovery_point(order->cut);
    } else if (CAUSEWAY_BUG(kSealedSetPerforms) && !order && !entry.empty()) {
        apply_entry_to_own_table(index, entry, out);
    }
    machine_parts_->applied_index = index;
}

// --- a set that serves ---------------------------------------------------------------------------

void CampusFollower::apply_entry_to_own_table(Index index, const SharedBytes& entry, Outputs& out) {
    Machine::Parts& parts = *machine_parts_;
    parts.applied_index = index;
    if (campus_row_.status.kept) {
        parts.encoded_refusals_of_entry.emplace();
    }
    parts.splitting.is_mirror() ? parts.apply_parent_entry_in_mirror(entry, out)
                                : parts.apply(entry, out);
    const std::string encoded_refusals_of_entry =
        std::exchange(parts.encoded_refusals_of_entry, {}).value_or("");
    if (encoded_refusals_of_entry.empty()) {
        return;
    }
    if (campus_row_.entries_with_refusal_notes < kEntriesWithRefusalNotesMax) {
        ++campus_row_.entries_with_refusal_notes;
        kv_.put(unapplied_note_key(index), encoded_refusals_of_entry);
    } else {
        campus_row_.status.unnoted = index;
    }
}

std::vector<UnappliedCommand> CampusFollower::unapplied_commands_in(Index index) const {
    std::vector<UnappliedCommand> all;
    if (std::string bytes;
        campus_row_.entries_with_refusal_notes != 0 && kv_.get(unapplied_note_key(index), bytes)) {
        for (ByteReader in(bytes); !in.at_end();) {
            CW_CHECK(flat::read<flat::Refuse::kOverflow>(in, all.emplace_back()));
        }
    }
    return all;
}

void CampusFollower::apply_order_as_primary(const CampusOrder& order, Index index) {
    CampusStatus& status = campus_row_.status;
    if (order.action == CampusAction::kKeep) {
        const Index last_index =
            status.kept ? std::clamp(order.at.index, status.kept, index) : index;
        erase_refusal_notes_through(last_index);
        status.kept = last_index;
    } else if (order.action == CampusAction::kSeal) {
        status.standby = true;
        status.applied = {order.at.serving_period, index};
    }
}

void CampusFollower::erase_refusal_notes_through(Index last_index) {
    std::vector<std::string> keys;
    if (campus_row_.entries_with_refusal_notes != 0) {
        kv_.scan(unapplied_note_key(campus_row_.status.kept), unapplied_note_key(last_index.next()),
                 [&keys](std::string_view key, std::string_view) {
                     keys.emplace_back(key);
                     return true;
                 });
    }
    for (const std::string& key : keys) {
        kv_.erase(key);
    }
    campus_row_.entries_with_refusal_notes -= keys.size();
}

// --- a set that stands by ------------------------------------------------------------------------

// The other campus applies this entry too, and so has the same table without a copy.
void CampusFollower::promote(const CampusOrder& order, Index index, const SharedBytes& entry) {
    CampusStatus& status = campus_row_.status;
    if (!order.cut.index || status.applied != order.cut) {
        return;
    }
    const bool own_cut = status.staged.serving_period != order.cut.serving_period;
    discard_staged_rows();
    status.standby = false;
    status.sealed_last = own_cut ? order.cut.index : Index{};
    status.applied = {};
    status.base = index;
    status.kept = status.kept ? status.kept : Index(index.value() - 1);
    Outputs none;
    apply_entry_to_own_table(index, entry, none);
    machine_parts_->finish_promotion(order);
}

void CampusFollower::apply_order_as_standby(const CampusOrder& order) {
    CampusStatus& status = campus_row_.status;
    const bool last = order.action == CampusAction::kLastChunk;
    if (order.action == CampusAction::kAttach || order.action == CampusAction::kCopy) {
        begin_staging_from_primary(order);
    } else if (order.at != status.staged) {
        return;
    } else if (order.action == CampusAction::kChunk || last) {
        if (const auto number = check_chunk(order.bytes);
            status.awaits_chunks && number && *number == status.chunks) {
            kv_.put(staged_key(campus_row_.next_staged_number++), order.bytes);
            ++status.chunks;
            campus_row_.staged_snapshot_end_number = campus_row_.next_staged_number;
            status.awaits_chunks = !last;
        }
    } else if (order.action == CampusAction::kEntries && !status.awaits_chunks) {
        status.staged.index = Index(status.staged.index.value() + order.value);
        std::string bundle;
        ByteWriter(bundle).varint(status.staged.index.value());
        kv_.put(staged_key(campus_row_.next_staged_number++), bundle.append(order.bytes));
    }
}

void CampusFollower::begin_staging_from_primary(const CampusOrder& order) {
    if (is_replacing_table()) {
        return;
    }
    discard_staged_rows();
    CampusStatus& status = campus_row_.status;
    erase_refusal_notes_through(Index(~std::uint64_t{0} - 1));
    status.kept = status.unnoted = {};
    status.staged = order.at;
    status.staged_from = order.at.index;
    campus_row_.first_staged_entry_is_promotion = order.action == CampusAction::kAttach;
    status.awaits_chunks = !campus_row_.first_staged_entry_is_promotion;
    status.table_sender_node = campus_row_.first_staged_entry_is_promotion ? 0 : order.value;
}

void CampusFollower::discard_staged_rows() {
    if (campus_row_.first_staged_number != campus_row_.next_staged_number) {
        kv_.drop(staged_key(campus_row_.first_staged_number),
                 staged_key(campus_row_.next_staged_number));
    }
    campus_row_.first_staged_number = campus_row_.staged_snapshot_end_number =
        campus_row_.next_staged_number;
    campus_row_.first_staged_entry_is_promotion = false;
    CampusStatus& status = campus_row_.status;
    status.staged = {};
    status.staged_from = {};
    status.table_sender_node = status.chunks = 0;
    status.awaits_chunks = false;
}

void CampusFollower::advance_to_recovery_point(Position cut) {
    const CampusStatus& status = campus_row_.status;
    if (cut.serving_period != status.staged.serving_period || cut.index < status.staged_from ||
        cut.index > status.staged.index || !cut.index || status.awaits_chunks) {
        return;
    }
    if (status.table_sender_node != 0 &&
        campus_row_.table_replacement_phase != CampusRow::TableReplacementPhase::kUnpacking) {
        erase_slice_of_replaced_table();
    }
    if (campus_row_.table_replacement_phase == CampusRow::TableReplacementPhase::kUnpacking) {
        unpack_staged_snapshot_chunks();
    } else if (status.table_sender_node == 0) {
        apply_staged_entries(CAUSEWAY_BUG(kPerformPastCut) ? status.staged.index : cut.index);
    }
}

void CampusFollower::erase_slice_of_replaced_table() {
    if (!is_replacing_table()) {
        // Replicas commit their tables at different entries, and must still find the same rows.
        machine_parts_->flush();
        machine_parts_ = std::make_unique<Machine::Parts>(kv_);
        campus_row_.table_replacement_phase = CampusRow::TableReplacementPhase::kErasing;
        campus_row_.status.applied = {};
    }
    const std::string own = key_of(Table::kCampus);
    const std::string end = campus_row_.erase_cursor < own ? own : "\xff";
    std::vector<std::pair<std::string, std::size_t>> rows;
    std::size_t bytes = 0;
    const auto has_capacity = [&] {
        return rows.size() < kRowsErasedPerOrderMax && bytes < 8 * kBytesAppliedPerOrderMax;
    };
    kv_.scan(campus_row_.erase_cursor, end, [&](std::string_view key, std::string_view value) {
        rows.emplace_back(key, value.size());
        bytes += value.size();
        return has_capacity();
    });
    for (const auto& [key, size] : rows) {
        kv_.erase_large(key, size);
    }
    if (!has_capacity()) {
        campus_row_.erase_cursor = rows.back().first;
    } else if (end == own) {
        campus_row_.erase_cursor = after_prefix(own);
    } else {
        campus_row_.erase_cursor.clear();
        campus_row_.table_replacement_phase = CampusRow::TableReplacementPhase::kUnpacking;
    }
}

SharedBytes CampusFollower::read_first_staged_row() const {
    std::string bytes;
    CW_CHECK(kv_.get(staged_key(campus_row_.first_staged_number), bytes),
             "what is staged stays until it is used");
    return SharedBytes::take(std::move(bytes));
}

void CampusFollower::unpack_staged_snapshot_chunks() {
    for (std::size_t bytes = 0;
         campus_row_.first_staged_number != campus_row_.staged_snapshot_end_number &&
         bytes < kBytesAppliedPerOrderMax;) {
        const SharedBytes chunk = read_first_staged_row();
        visit_chunk(chunk.view(), [this](std::string_view key, std::string_view value) {
            if (!key.starts_with(key_of(Table::kCampus))) {
                kv_.put(key, value);
            }
        });
        bytes += chunk.size();
        kv_.erase_large(staged_key(campus_row_.first_staged_number++), chunk.size());
    }
    if (campus_row_.first_staged_number == campus_row_.staged_snapshot_end_number) {
        CW_CHECK(machine_parts_->load(), "the table of a set that served can be loaded");
        campus_row_.table_replacement_phase = CampusRow::TableReplacementPhase::kNotBegun;
        campus_row_.status.table_sender_node = 0;
        campus_row_.status.applied = {campus_row_.status.staged.serving_period,
                                      campus_row_.status.staged_from};
    }
}

// Every recovery point is at the end of a staged row of entries, because the coordinator fetches
// entries up to that point and no further.
void CampusFollower::apply_staged_entries(Index last_index) {
    CampusStatus& status = campus_row_.status;
    for (std::size_t bytes = 0; campus_row_.first_staged_number != campus_row_.next_staged_number &&
                                bytes < kBytesAppliedPerOrderMax;) {
        const SharedBytes bundle = read_first_staged_row();
        ByteReader in(bundle.view());
        if (Index(in.varint()) > last_index) {
            return;
        }
        if (campus_row_.first_staged_entry_is_promotion) {
            status.applied = {status.staged.serving_period, status.staged_from};
        }
        while (!in.at_end()) {
            const std::string_view entry = in.string();
            status.applied.index = status.applied.index.next();
            Outputs none;
            apply_entry_to_own_table(status.applied.index,
                                     entry.empty() ? SharedBytes{} : bundle.slice_of(entry), none);
            if (const auto order = std::exchange(campus_row_.first_staged_entry_is_promotion, false)
                                       ? order_in(entry)
                                       : std::nullopt) {
                machine_parts_->finish_promotion(*order);
            }
        }
        bytes += bundle.size();
        kv_.erase_large(staged_key(campus_row_.first_staged_number++), bundle.size());
    }
}

}  // namespace causeway::state
