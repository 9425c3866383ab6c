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

constexpr std::uint64_t kNotedEntriesMax = 65'536;
// These limits bound the work that one order does to bring the table to a cut.
constexpr std::size_t kErasedRowsMax = 8'192;
constexpr std::size_t kAdvanceBytes = 2U << 20;

std::string campus_key(char kind, std::uint64_t number) {
    std::string key = key_of(Table::kCampus) + kind;
    ByteWriter(key).key_u64(number);
    return key;
}
std::string staged_key(std::uint64_t number) { return campus_key('s', number); }
std::string note_key(Index index) { return campus_key('u', index.value()); }
bool is_campus_key(std::string_view key) { return key.starts_with(key_of(Table::kCampus)); }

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
    const bool sound = !kv_.get(key_of(Table::kCampus), bytes) || flat::read_exactly(bytes, row_);
    stored_ = row_;
    return sound;
}

void CampusFollower::flush() {
    if (row_ != stored_) {
        std::string bytes;
        flat::write(row_, bytes);
        kv_.put(key_of(Table::kCampus), bytes);
        stored_ = row_;
    }
}

void CampusFollower::apply(Index index, const SharedBytes& entry, Outputs& out) {
    CampusStatus& status = row_.status;
    const std::optional<CampusOrder> order = order_in(entry.view());
    const bool obeys = order && order->number > status.last;
    status.last = obeys ? order->number : status.last;
    if (!status.standby) {
        apply_to_parts(index, entry, out);
        if (obeys) {
            apply_order_as_primary(*order, index);
        }
    } else if (obeys && order->action >= CampusAction::kPromote) {
        promote(*order, index, entry);
    } else if (obeys) {
        apply_order_as_standby(*order);
        advance_to_cut(order->cut);
    } else if (CAUSEWAY_BUG(kSealedSetPerforms) && !order && !entry.empty()) {
        apply_to_parts(index, entry, out);
    }
    parts_->applied = index;
}

// --- a set that serves ---------------------------------------------------------------------------

void CampusFollower::apply_to_parts(Index index, const SharedBytes& entry, Outputs& out) {
    Machine::Parts& parts = *parts_;
    parts.applied = index;
    if (row_.status.kept) {
        parts.unapplied_notes.emplace();
    }
    parts.splitting.is_mirror() ? parts.apply_mirror_entry(entry, out) : parts.apply(entry, out);
    const std::string unapplied_notes = std::exchange(parts.unapplied_notes, {}).value_or("");
    if (unapplied_notes.empty()) {
        return;
    }
    if (row_.notes < kNotedEntriesMax) {
        ++row_.notes;
        kv_.put(note_key(index), unapplied_notes);
    } else {
        row_.status.unnoted = index;
    }
}

std::vector<UnappliedCommand> CampusFollower::undone_in(Index index) const {
    std::vector<UnappliedCommand> all;
    if (std::string bytes; row_.notes != 0 && kv_.get(note_key(index), bytes)) {
        for (ByteReader in(bytes); !in.at_end();) {
            CW_CHECK(flat::read<flat::Refuse::kOverflow>(in, all.emplace_back()));
        }
    }
    return all;
}

void CampusFollower::apply_order_as_primary(const CampusOrder& order, Index index) {
    CampusStatus& status = row_.status;
    if (order.action == CampusAction::kKeep) {
        const Index upto = status.kept ? std::clamp(order.at.index, status.kept, index) : index;
        erase_notes_upto(upto);
        status.kept = upto;
    } else if (order.action == CampusAction::kSeal) {
        status.standby = true;
        status.performed = {order.at.era, index};
    }
}

void CampusFollower::erase_notes_upto(Index upto) {
    std::vector<std::string> keys;
    if (row_.notes != 0) {
        kv_.scan(note_key(row_.status.kept), note_key(upto.next()),
                 [&keys](std::string_view key, std::string_view) {
                     keys.emplace_back(key);
                     return true;
                 });
    }
    for (const std::string& key : keys) {
        kv_.erase(key);
    }
    row_.notes -= keys.size();
}

// --- a set that stands by ------------------------------------------------------------------------

// The other campus applies this entry too, and so has the same table without a copy.
void CampusFollower::promote(const CampusOrder& order, Index index, const SharedBytes& entry) {
    CampusStatus& status = row_.status;
    if (!order.cut.index || status.performed != order.cut) {
        return;
    }
    const bool own_cut = status.staged.era != order.cut.era;
    discard_staged();
    status.standby = false;
    status.sealed_last = own_cut ? order.cut.index : Index{};
    status.performed = {};
    status.base = index;
    status.kept = status.kept ? status.kept : Index(index.value() - 1);
    Outputs none;
    apply_to_parts(index, entry, none);
    parts_->finish_promotion(order);
}

void CampusFollower::apply_order_as_standby(const CampusOrder& order) {
    CampusStatus& status = row_.status;
    const bool last = order.action == CampusAction::kLastChunk;
    if (order.action == CampusAction::kAttach || order.action == CampusAction::kCopy) {
        begin_staging(order);
    } else if (order.at != status.staged) {
        return;
    } else if (order.action == CampusAction::kChunk || last) {
        if (const auto number = check_chunk(order.bytes);
            status.awaits_chunks && number && *number == status.chunks) {
            kv_.put(staged_key(row_.next++), order.bytes);
            ++status.chunks;
            row_.chunks_end = row_.next;
            status.awaits_chunks = !last;
        }
    } else if (order.action == CampusAction::kEntries && !status.awaits_chunks) {
        status.staged.index = Index(status.staged.index.value() + order.value);
        std::string bundle;
        ByteWriter(bundle).varint(status.staged.index.value());
        kv_.put(staged_key(row_.next++), bundle.append(order.bytes));
    }
}

void CampusFollower::begin_staging(const CampusOrder& order) {
    if (replaces_table()) {
        return;
    }
    discard_staged();
    CampusStatus& status = row_.status;
    erase_notes_upto(Index(~std::uint64_t{0} - 1));
    status.kept = status.unnoted = {};
    status.staged = order.at;
    status.staged_from = order.at.index;
    row_.attached = order.action == CampusAction::kAttach;
    status.awaits_chunks = !row_.attached;
    status.holder = row_.attached ? 0 : order.value;
}

void CampusFollower::discard_staged() {
    if (row_.first != row_.next) {
        kv_.drop(staged_key(row_.first), staged_key(row_.next));
    }
    row_.first = row_.chunks_end = row_.next;
    row_.attached = false;
    CampusStatus& status = row_.status;
    status.staged = {};
    status.staged_from = {};
    status.holder = status.chunks = 0;
    status.awaits_chunks = false;
}

void CampusFollower::advance_to_cut(Position cut) {
    const CampusStatus& status = row_.status;
    if (cut.era != status.staged.era || cut.index < status.staged_from ||
        cut.index > status.staged.index || !cut.index || status.awaits_chunks) {
        return;
    }
    if (status.holder != 0 && row_.swap != CampusRow::Swap::kUnpacking) {
        erase_table_slice();
    }
    if (row_.swap == CampusRow::Swap::kUnpacking) {
        unpack_staged_chunks();
    } else if (status.holder == 0) {
        apply_staged_entries(CAUSEWAY_BUG(kPerformPastCut) ? status.staged.index : cut.index);
    }
}

void CampusFollower::erase_table_slice() {
    if (!replaces_table()) {
        parts_->flush();  // Replicas store at different entries, and must find the same rows.
        parts_ = std::make_unique<Machine::Parts>(kv_);
        row_.swap = CampusRow::Swap::kErasing;
        row_.status.performed = {};
    }
    const std::string own = key_of(Table::kCampus);
    const std::string end = row_.cursor < own ? own : "\xff";
    std::vector<std::pair<std::string, std::size_t>> rows;
    std::size_t bytes = 0;
    const auto has_capacity = [&] {
        return rows.size() < kErasedRowsMax && bytes < 8 * kAdvanceBytes;
    };
    kv_.scan(row_.cursor, end, [&](std::string_view key, std::string_view value) {
        rows.emplace_back(key, value.size());
        bytes += value.size();
        return has_capacity();
    });
    for (const auto& [key, size] : rows) {
        kv_.erase_large(key, size);
    }
    if (!has_capacity()) {
        row_.cursor = rows.back().first;
    } else if (end == own) {
        row_.cursor = after_prefix(own);
    } else {
        row_.cursor.clear();
        row_.swap = CampusRow::Swap::kUnpacking;
    }
}

SharedBytes CampusFollower::first_staged_row() const {
    std::string bytes;
    CW_CHECK(kv_.get(staged_key(row_.first), bytes), "what is staged stays until it is used");
    return SharedBytes::take(std::move(bytes));
}

void CampusFollower::unpack_staged_chunks() {
    for (std::size_t bytes = 0; row_.first != row_.chunks_end && bytes < kAdvanceBytes;) {
        const SharedBytes chunk = first_staged_row();
        visit_chunk(chunk.view(), [this](std::string_view key, std::string_view value) {
            if (!is_campus_key(key)) {
                kv_.put(key, value);
            }
        });
        bytes += chunk.size();
        kv_.erase_large(staged_key(row_.first++), chunk.size());
    }
    if (row_.first == row_.chunks_end) {
        CW_CHECK(parts_->load(), "the table of a set that served can be loaded");
        row_.swap = CampusRow::Swap::kNotBegun;
        row_.status.holder = 0;
        row_.status.performed = {row_.status.staged.era, row_.status.staged_from};
    }
}

// Every cut is at the end of a bundle, because the coordinator fetches up to one and no further.
void CampusFollower::apply_staged_entries(Index upto) {
    CampusStatus& status = row_.status;
    for (std::size_t bytes = 0; row_.first != row_.next && bytes < kAdvanceBytes;) {
        const SharedBytes bundle = first_staged_row();
        ByteReader in(bundle.view());
        if (Index(in.varint()) > upto) {
            return;
        }
        if (row_.attached) {
            status.performed = {status.staged.era, status.staged_from};
        }
        while (!in.at_end()) {
            const std::string_view entry = in.string();
            status.performed.index = status.performed.index.next();
            Outputs none;
            apply_to_parts(status.performed.index,
                           entry.empty() ? SharedBytes{} : bundle.slice_of(entry), none);
            if (const auto order =
                    std::exchange(row_.attached, false) ? order_in(entry) : std::nullopt) {
                parts_->finish_promotion(*order);
            }
        }
        bytes += bundle.size();
        kv_.erase_large(staged_key(row_.first++), bundle.size());
    }
}

}  // namespace causeway::state
