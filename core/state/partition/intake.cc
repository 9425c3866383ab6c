#include "core/state/partition/intake.h"

#include <algorithm>
#include <deque>

#include <absl/strings/str_cat.h>

#include "core/base/seeded_bug.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// What is gathered for one set is sealed at this, so that batches and items stay small.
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

std::uint64_t unplaced_weight(const streaming::MqttRecord& record) {
    constexpr std::uint64_t kOfRow = 128;
    return kOfRow + record.key.size() + record.topic.size() + record.client_id.size() +
           record.body.size();
}

}  // namespace

bool Intake::load() {
    return load_table<UnplacedRow>(context_.kv, Table::kUnplaced,
                                   [this](ByteReader key, const UnplacedRow& row) {
                                       Unplaced& of_stream = unplaced_[std::string(row.stream)];
                                       of_stream.rows.push_back(key.key_u64());
                                       of_stream.bytes += unplaced_weight(row.record);
                                       unplaced_bytes_ += unplaced_weight(row.record);
                                   });
}

bool Intake::is_full(GroupId set, const streaming::Definition& stream) const {
    if (set == context_.layout.self()) {
        return is_full_for_all(0) || !bytes_.has_room(stream);
    }
    const Shortage& there = context_.shortages.of(set);
    return std::ranges::binary_search(totals_.full_sets, set.value()) ||
           (!there.shares.empty() && there.refuses(Budget::kStreamBytes, holder_of(stream)));
}

// From level 17 on each stream is judged by its share, unless the leader's disk is nearly full.
bool Intake::is_full_for_all(std::uint64_t margin) const {
    const StateLimits& limits = context_.meta.limits;
    return (!context_.since(kLevelOfOwners) || limits.disk_low) &&
           totals_.records.bytes >= limits.streams_bytes_max - margin;
}

// A stream's part of the reserve does not depend on how far the others are beyond the limit, since
// the records of wills and events can take them any distance.
bool Intake::has_room_to_wait(std::string_view stream) const {
    if (unplaced_bytes_ < kUnplacedBytesMax) {
        return true;
    }
    const auto found = unplaced_.find(stream);
    return context_.since(kLevelOfFairWaits) &&
           (found == unplaced_.end() ||
            found->second.bytes < kUnplacedBytesMax / kReserveParts / unplaced_.size());
}

std::string Intake::lack(std::string_view stream, const streaming::MqttRecord& record) const {
    const streaming::Definition* known = definitions_.find(stream);
    if (known == nullptr) {
        const std::size_t wanted = unplaced_.size() + 1;
        if (!unplaced_.contains(stream) &&
            !definitions_.has_room(wanted, wanted * streaming::Settings{}.partitions, {})) {
            return "the table of streams";
        }
        return has_room_to_wait(stream) || context_.layout.owns(stream)
                   ? ""
                   : "the room for records that wait for their stream's definition";
    }
    const GroupId set = context_.layout.owner(known->slots[partition_for(*known, record)]);
    if (is_full(set, *known)) {
        return "the room of the stream " + known->name;
    }
    // Where ways evict, records take only half, or they would push out the copies for subscribers.
    const bool full =
        context_.since(kLevelOfBackpressure) ? !peers_.has_room(set, 1, 0) : peers_.crowded(set);
    return full ? absl::StrCat("the way to set ", set.value()) : "";
}

bool Intake::has_room(std::string_view stream) const {
    const streaming::Definition* known = definitions_.find(stream);
    if (known == nullptr) {
        return lack(stream, {}).empty();
    }
    return std::ranges::all_of(known->slots, [&](Slot slot) {
        const GroupId set = context_.layout.owner(slot);
        return !is_full(set, *known) && peers_.has_room(set, 1, 0);
    });
}

void Intake::add(const streaming::Definition& stream, const streaming::MqttRecord& record) {
    const std::uint32_t index = partition_for(stream, record);
    const GroupId set = context_.layout.owner(stream.slots[index]);
    Gathered& gathered = open_[set];
    Open& open = gathered.partitions[{stream.id, index}];
    open.name = stream.name;
    if (is_marked(record.body)) {
        open.traced.push_back(
            {open.batch.count(), std::string(record.body.substr(0, kMarkBytes)) + '\0'});
    }
    const std::size_t before = open.batch.size();
    streaming::add_message(record, open.batch);
    gathered.bytes += open.batch.size() - before;
    if (gathered.bytes >= kGatheredBytesMax) {
        seal(set, gathered);
        open_.erase(set);
    }
}

bool Intake::hold(std::string_view stream, const streaming::MqttRecord& record) {
    Unplaced& of_stream = unplaced_[std::string(stream)];
    std::vector<std::uint64_t>& rows = of_stream.rows;
    rows.push_back(context_.meta.next_id++);
    put_row(context_.kv, key_of(Table::kUnplaced, rows.back()), UnplacedRow{stream, record});
    of_stream.bytes += unplaced_weight(record);
    unplaced_bytes_ += unplaced_weight(record);
    ++totals_.waiting;
    return rows.size() == 1;
}

void Intake::release(const streaming::Definition& stream) {
    const auto waiting = unplaced_.extract(stream.name);
    if (!waiting) {
        return;
    }
    std::string bytes;
    for (const std::uint64_t number : waiting.mapped().rows) {
        const std::string key = key_of(Table::kUnplaced, number);
        UnplacedRow row;
        CW_CHECK(context_.kv.get(key, bytes) && read_row(bytes, row));
        context_.kv.erase(key);
        unplaced_bytes_ -= unplaced_weight(row.record);
        --totals_.waiting;
        add(stream, row.record);
    }
}

std::vector<std::string> Intake::awaited() const {
    std::vector<std::string> names;
    names.reserve(unplaced_.size());
    for (const auto& [name, of_stream] : unplaced_) {
        names.push_back(name);
    }
    return names;
}

void Intake::seal() {
    for (auto& [set, gathered] : open_) {
        seal(set, gathered);
    }
    open_.clear();
}

void Intake::seal(GroupId set, Gathered& gathered) {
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
        tell(set, std::move(forwarded));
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

void Intake::take(const streaming::Forwarded& forwarded) {
    for (const streaming::Forwarded::Batch& batch : forwarded.batches) {
        if (const auto head = streaming::head_of(batch.bytes);
            head && head->size == batch.bytes.size()) {
            take(batch, *head);
        }
    }
}

// The halves may differ in what they know of the stream. So of what goes to both, the parent counts
// all, as if it had come just before the split.
void Intake::take(const streaming::Forwarded::Batch& batch, const streaming::BatchHead& head) {
    const Half& half = context_.half;
    const std::uint32_t counted = half.for_both && half.child ? 0 : head.count;
    totals_.arrived += counted;
    if (const GroupId owner = definitions_.elsewhere(batch.partition); !owner) {
        (append(batch, head) ? totals_.routed : totals_.dropped) += counted;
    } else if (half.for_both) {
        totals_.routed += counted;
        totals_.records.appended += counted;
        totals_.moved += counted;
    } else {  // Only a recovery leaves such an item.
        totals_.forwarded += counted;
        tell(owner, streaming::Forwarded{{batch}});
    }
}

bool Intake::give_away(std::uint64_t number, Unplaced& of_stream) {
    const std::string key = key_of(Table::kUnplaced, number);
    std::string bytes;
    UnplacedRow row;
    CW_CHECK(context_.kv.get(key, bytes) && read_row(bytes, row));
    const bool at_home =
        !row.record.client_id.empty() && context_.spread.spread.covers(row.record.topic);
    const std::string_view name = at_home ? row.record.client_id : row.record.topic;
    if (context_.half.child ? context_.layout.owns(name) : !context_.is_ghost(name)) {
        return false;
    }
    context_.kv.erase(key);
    of_stream.bytes -= unplaced_weight(row.record);
    unplaced_bytes_ -= unplaced_weight(row.record);
    return true;
}

void Intake::divide() {
    const Half& half = context_.half;
    std::uint64_t kept = 0;
    for (auto at = unplaced_.begin(); at != unplaced_.end();) {
        std::vector<std::uint64_t>& rows = at->second.rows;
        std::erase_if(rows, [&](std::uint64_t number) { return give_away(number, at->second); });
        kept += rows.size();
        at = rows.empty() ? unplaced_.erase(at) : std::next(at);
    }
    if (half.child) {
        totals_.arrived = kept;
    } else {
        totals_.forwarded += totals_.waiting - kept;
    }
    totals_.waiting = kept;

    // A set that was alone has called itself 0.
    const GroupId self = context_.layout.self();
    const std::uint32_t parent = (half.child ? half.other : self).value();
    if (std::erase_if(totals_.full_sets,
                      [parent](auto set) { return set == parent || set == 0; }) != 0) {
        set_full(self, is_full_for_all(0));
        tell_others(streaming::Crowded{is_full_for_all(0)});
    }
}

// The others hear of room only when a hundredth is free, or they would be told with every batch.
void Intake::end_entry() {
    seal();
    const GroupId self = context_.layout.self();
    const std::uint64_t limit = context_.meta.limits.streams_bytes_max;
    const bool told = std::ranges::binary_search(totals_.full_sets, self.value());
    const bool full = is_full_for_all(told ? limit / 100 : 0);
    if (full != told) {
        set_full(self, full);
        tell_others(streaming::Crowded{full});
    }
}

void Intake::set_full(GroupId set, bool full) {
    std::vector<std::uint32_t>& sets = totals_.full_sets;
    std::erase(sets, set.value());
    if (full) {
        sets.insert(std::ranges::lower_bound(sets, set.value()), set.value());
    }
}

void Intake::tell(GroupId set, const streaming::Notice& notice) {
    std::string bytes;
    streaming::encode(notice, bytes);
    PeerItem item;
    item.kind = PeerItemKind::kStreaming;
    item.body = bytes;
    peers_.append(set, item);
}

void Intake::tell_others(const streaming::Notice& notice) {
    for (const GroupId set : context_.layout.others()) {
        tell(set, notice);
    }
}

}  // namespace causeway::state
