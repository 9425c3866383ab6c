#include "core/state/partition/intake.h"

#include <algorithm>
#include <deque>

#include <absl/strings/str_cat.h>

#include "core/base/seeded_bug.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// The batches for one set are flushed at this size, so that batches and items stay small.
constexpr std::size_t kGatheredBytesMax = 256U << 10;

std::uint32_t partition_for(const streaming::Definition& stream,
                            const streaming::MqttRecord& record) {
    const std::uint32_t count = stream.settings.partitions;
    const streaming::PartitionBy by = stream.settings.partition_by;
    if (!record.key.empty()) {
        return streaming::partition_of_key(record.key, count);
    }
    if (by == streaming::PartitionBy::kPublisher && !record.client_id.empty()) {
        return streaming::partition_of_topic(record.client_id, count);
    }
    return by == streaming::PartitionBy::kUnset || by == streaming::PartitionBy::kPrefix
               ? streaming::partition_of_topic(record.topic, count)
               : streaming::partition_of_key(record.topic, count);
}

std::uint64_t pending_bytes_of(const streaming::MqttRecord& record) {
    constexpr std::uint64_t kOfRow = 128;
    return kOfRow + record.key.size() + record.topic.size() + record.client_id.size() +
           record.body.size();
}

}  // namespace

bool Intake::load() {
    return load_table<PendingRecordRow>(
        context_.kv, Table::kUnplaced, [this](ByteReader key, const PendingRecordRow& row) {
            PendingRecords& of_stream = pending_[std::string(row.stream)];
            of_stream.rows.push_back(key.key_u64());
            of_stream.bytes += pending_bytes_of(row.record);
            pending_bytes_ += pending_bytes_of(row.record);
        });
}

bool Intake::is_full(GroupId set, const streaming::Definition& stream) const {
    if (set == context_.layout.self()) {
        return is_full_for_all(0) || !bytes_.has_capacity(stream);
    }
    const Shortage& there = context_.shortages.of(set);
    return std::ranges::binary_search(totals_.full_sets, set.value()) ||
           (!there.shares.empty() && there.refuses(Budget::kStreamBytes, ledger_key_of(stream)));
}

// From level 21 on each stream is judged by its share, unless the leader's disk is nearly full.
bool Intake::is_full_for_all(std::uint64_t margin) const {
    const StateLimits& limits = context_.meta.limits;
    return (context_.below_level_21() || limits.disk_low) &&
           totals_.records.bytes >= limits.streams_bytes_max - margin;
}

// A stream's part of the reserve does not depend on how far the others are beyond the limit, since
// the records of wills and events can take them any distance.
bool Intake::has_pending_capacity(std::string_view stream) const {
    if (pending_bytes_ < kPendingBytesMax) {
        return true;
    }
    const auto found = pending_.find(stream);
    return !context_.below_level_21() &&
           (found == pending_.end() ||
            found->second.bytes < kPendingBytesMax / kReserveParts / pending_.size());
}

std::string Intake::rejection_reason(std::string_view stream,
                                     const streaming::MqttRecord& record) const {
    const streaming::Definition* known = definitions_.find(stream);
    if (known == nullptr) {
        const std::size_t wanted = pending_.size() + 1;
        if (!pending_.contains(stream) &&
            !definitions_.has_capacity(wanted, wanted * streaming::Settings{}.partitions, {})) {
            return "the table of streams";
        }
        return has_pending_capacity(stream) || context_.layout.owns(stream)
                   ? ""
                   : "the room for records that wait for their stream's definition";
    }
    const GroupId set = context_.layout.owner(known->slots[partition_for(*known, record)]);
    if (is_full(set, *known)) {
        return "the room of the stream " + known->name;
    }
    // Where peer channels evict, records may fill only half, to spare the subscribers' copies.
    const bool full = context_.below_level_21() ? peers_.crowded(set) : !peers_.has_room(set, 1, 0);
    return full ? absl::StrCat("the way to set ", set.value()) : "";
}

bool Intake::has_capacity(std::string_view stream) const {
    const streaming::Definition* known = definitions_.find(stream);
    if (known == nullptr) {
        return rejection_reason(stream, {}).empty();
    }
    return std::ranges::all_of(known->slots, [&](Slot slot) {
        const GroupId set = context_.layout.owner(slot);
        return !is_full(set, *known) && peers_.has_room(set, 1, 0);
    });
}

void Intake::add(const streaming::Definition& stream, const streaming::MqttRecord& record) {
    const std::uint32_t index = partition_for(stream, record);
    const GroupId set = context_.layout.owner(stream.slots[index]);
    SetBatches& gathered = open_[set];
    OpenBatch& open = gathered.partitions[{stream.id, index}];
    open.name = stream.name;
    if (is_marked(record.body)) {
        open.traced.push_back(
            {open.batch.count(), std::string(record.body.substr(0, kMarkBytes)) + '\0'});
    }
    const std::size_t before = open.batch.size();
    streaming::add_message(record, open.batch);
    gathered.bytes += open.batch.size() - before;
    if (gathered.bytes >= kGatheredBytesMax) {
        flush_batches(set, gathered);
        open_.erase(set);
    }
}

bool Intake::hold_pending(std::string_view stream, const streaming::MqttRecord& record) {
    PendingRecords& of_stream = pending_[std::string(stream)];
    std::vector<std::uint64_t>& rows = of_stream.rows;
    rows.push_back(context_.meta.next_id++);
    put_row(context_.kv, key_of(Table::kUnplaced, rows.back()), PendingRecordRow{stream, record});
    of_stream.bytes += pending_bytes_of(record);
    pending_bytes_ += pending_bytes_of(record);
    ++totals_.waiting;
    return rows.size() == 1;
}

void Intake::release_pending(const streaming::Definition& stream) {
    const auto waiting = pending_.extract(stream.name);
    if (!waiting) {
        return;
    }
    std::string bytes;
    for (const std::uint64_t number : waiting.mapped().rows) {
        const std::string key = key_of(Table::kUnplaced, number);
        PendingRecordRow row;
        CW_CHECK(context_.kv.get(key, bytes) && read_row(bytes, row));
        context_.kv.erase(key);
        pending_bytes_ -= pending_bytes_of(row.record);
        --totals_.waiting;
        add(stream, row.record);
    }
}

std::vector<std::string> Intake::awaited_streams() const {
    std::vector<std::string> names;
    names.reserve(pending_.size());
    for (const auto& [name, of_stream] : pending_) {
        names.push_back(name);
    }
    return names;
}

void Intake::flush_batches() {
    for (auto& [set, gathered] : open_) {
        flush_batches(set, gathered);
    }
    open_.clear();
}

void Intake::flush_batches(GroupId set, SetBatches& gathered) {
    std::deque<std::string> bytes;
    streaming::Forwarded forwarded;
    for (auto& [id, open] : gathered.partitions) {
        const std::uint32_t count = open.batch.count();
        streaming::Forwarded::Batch batch{id, open.name, bytes.emplace_back(open.batch.finish()),
                                          std::move(open.traced)};
        if (set == context_.layout.self()) {
            (append(batch, *streaming::head_of(batch.bytes)) ? totals_.routed : totals_.dropped) +=
                count;
            continue;
        }
        for (const streaming::Forwarded::Traced& traced : batch.traced) {
            steps::note(context_, traced.mark, steps::Kind::kForwarded,
                        {trace::Branch::kStream, batch.name}, absl::StrCat("to set ", set.value()));
        }
        totals_.forwarded += count;
        forwarded.batches.push_back(std::move(batch));
    }
    if (!forwarded.batches.empty() &&
        !(CAUSEWAY_BUG(kForwardedRecordEvicted) &&
          !peers_.has_room(set, context_.meta.limits.peer.messages_max / 2 + 1, 0))) {
        send_to(set, std::move(forwarded));
    }
}

bool Intake::append(const streaming::Forwarded::Batch& batch, const streaming::BatchHead& head) {
    streaming::PartitionId id = batch.partition;
    if (CAUSEWAY_BUG(kRecordIntoNamesake) && definitions_.find(batch.name) != nullptr) {
        id.stream = definitions_.find(batch.name)->id;
    }
    const trace::Copy copy{trace::Branch::kStream, batch.name};
    if (definitions_.was_deleted(id.stream)) {
        for (const streaming::Forwarded::Traced& traced : batch.traced) {
            steps::dropped(context_, traced.mark, copy, "the stream was deleted");
        }
        return false;
    }
    const streaming::Offset base =
        partitions_.append(partitions_.open(id), head, batch.bytes, false);
    for (const streaming::Forwarded::Traced& traced : batch.traced) {
        steps::note(context_, traced.mark, steps::Kind::kAppended, copy,
                    absl::StrCat("partition ", id.index, ", offset ", base + traced.record));
    }
    return true;
}

void Intake::receive_forwarded(const streaming::Forwarded& forwarded) {
    for (const streaming::Forwarded::Batch& batch : forwarded.batches) {
        if (const auto head = streaming::head_of(batch.bytes);
            head && head->size == batch.bytes.size()) {
            receive_forwarded(batch, *head);
        }
    }
}

// The halves of a split may know different things about the stream. So the parent counts a batch
// that goes to both, as if it had come just before the split.
void Intake::receive_forwarded(const streaming::Forwarded::Batch& batch,
                               const streaming::BatchHead& head) {
    const Half& half = context_.half;
    const std::uint32_t counted = half.for_both && half.child ? 0 : head.count;
    totals_.arrived += counted;
    if (const GroupId owner = definitions_.remote_set_of(batch.partition); !owner) {
        (append(batch, head) ? totals_.routed : totals_.dropped) += counted;
    } else if (half.for_both) {
        totals_.routed += counted;
        totals_.records.appended += counted;
        totals_.moved += counted;
    } else {  // Only a recovery leaves such an item.
        totals_.forwarded += counted;
        send_to(owner, streaming::Forwarded{{batch}});
    }
}

bool Intake::hand_over(std::uint64_t number, PendingRecords& of_stream) {
    const std::string key = key_of(Table::kUnplaced, number);
    std::string bytes;
    PendingRecordRow row;
    CW_CHECK(context_.kv.get(key, bytes) && read_row(bytes, row));
    const bool at_home =
        !row.record.client_id.empty() && context_.spread.spread.covers(row.record.topic);
    const std::string_view name = at_home ? row.record.client_id : row.record.topic;
    if (context_.half.child ? context_.layout.owns(name) : !context_.is_ghost(name)) {
        return false;
    }
    context_.kv.erase(key);
    of_stream.bytes -= pending_bytes_of(row.record);
    pending_bytes_ -= pending_bytes_of(row.record);
    return true;
}

void Intake::apply_split() {
    const Half& half = context_.half;
    std::uint64_t kept = 0;
    for (auto at = pending_.begin(); at != pending_.end();) {
        std::vector<std::uint64_t>& rows = at->second.rows;
        std::erase_if(rows, [&](std::uint64_t number) { return hand_over(number, at->second); });
        kept += rows.size();
        at = rows.empty() ? pending_.erase(at) : std::next(at);
    }
    if (half.child) {
        totals_.arrived = kept;
    } else {
        totals_.forwarded += totals_.waiting - kept;
    }
    totals_.waiting = kept;

    // A cluster's only set has the id 0 in this list.
    const GroupId self = context_.layout.self();
    const std::uint32_t parent = (half.child ? half.other : self).value();
    if (std::erase_if(totals_.full_sets,
                      [parent](auto set) { return set == parent || set == 0; }) != 0) {
        set_full(self, is_full_for_all(0));
        broadcast(streaming::Crowded{is_full_for_all(0)});
    }
}

// The set stays "full" until a hundredth is free, or every batch would cause a notice.
void Intake::end_entry() {
    flush_batches();
    const GroupId self = context_.layout.self();
    const std::uint64_t limit = context_.meta.limits.streams_bytes_max;
    const bool announced = std::ranges::binary_search(totals_.full_sets, self.value());
    const bool full = is_full_for_all(announced ? limit / 100 : 0);
    if (full != announced) {
        set_full(self, full);
        broadcast(streaming::Crowded{full});
    }
}

void Intake::set_full(GroupId set, bool full) {
    std::vector<std::uint32_t>& sets = totals_.full_sets;
    std::erase(sets, set.value());
    if (full) {
        sets.insert(std::ranges::lower_bound(sets, set.value()), set.value());
    }
}

void Intake::send_to(GroupId set, const streaming::Notice& notice) {
    std::string bytes;
    streaming::encode(notice, bytes);
    PeerItem item;
    item.kind = PeerItemKind::kStreaming;
    item.body = bytes;
    peers_.append(set, item);
}

void Intake::broadcast(const streaming::Notice& notice) {
    for (const GroupId set : context_.layout.others()) {
        send_to(set, notice);
    }
}

}  // namespace causeway::state
