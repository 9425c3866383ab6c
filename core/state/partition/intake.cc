#include "core/state/partition/intake.h"

#include <algorithm>
#include <deque>

#include <absl/strings/str_cat.h>

#include "core/base/seeded_bug.h"
#include "core/state/steps.h"

namespace causeway::state {
namespace {

// What is gathered for one set is sealed at this, so that batches and items stay small.
constexpr std::size_t kGatheredBytesMax = 256U << 10;

std::uint32_t partition_for(const streaming::Definition& stream,
                            const streaming::MqttRecord& record) {
    const std::uint32_t count = stream.settings.partitions;
    return record.key.empty() ? streaming::partition_of_topic(record.topic, count)
                              : streaming::partition_of_key(record.key, count);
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
                                       unplaced_[std::string(row.stream)].push_back(key.key_u64());
                                       unplaced_bytes_ += unplaced_weight(row.record);
                                   });
}

bool Intake::is_full(GroupId set) const {
    return set == context_.layout.self()
               ? totals_.records.bytes >= context_.meta.limits.streams_bytes_max
               : std::ranges::binary_search(totals_.full_sets, set.value());
}

std::string Intake::lack(std::string_view stream, const streaming::MqttRecord& record) const {
    const streaming::Definition* known = definitions_.find(stream);
    if (known == nullptr) {
        const std::size_t wanted = unplaced_.size() + 1;
        if (!unplaced_.contains(stream) &&
            !definitions_.has_room(wanted, wanted * streaming::Settings{}.partitions)) {
            return "the table of streams";
        }
        return unplaced_bytes_ < kUnplacedBytesMax || context_.layout.owns(stream)
                   ? ""
                   : "the room for records that wait for their stream's definition";
    }
    const GroupId set = context_.layout.owner(known->slots[partition_for(*known, record)]);
    if (is_full(set)) {
        return "the room of the stream " + known->name;
    }
    // Records take only half of the way, or they would push out the copies for subscribers.
    return peers_.crowded(set) ? absl::StrCat("the way to set ", set.value()) : "";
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
    std::vector<std::uint64_t>& rows = unplaced_[std::string(stream)];
    rows.push_back(context_.meta.next_id++);
    put_row(context_.kv, key_of(Table::kUnplaced, rows.back()), UnplacedRow{stream, record});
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
    for (const std::uint64_t number : waiting.mapped()) {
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
    for (const auto& [name, rows] : unplaced_) {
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
            append(batch);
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
          !peers_.has_room(set, context_.meta.limits.peer_messages_max / 2 + 1, 0))) {
        tell(set, std::move(forwarded));
    }
}

std::uint32_t Intake::append(const streaming::Forwarded::Batch& batch) {
    const auto head = streaming::head_of(batch.bytes);
    if (!head || head->size != batch.bytes.size()) {
        return 0;
    }
    streaming::PartitionId id = batch.partition;
    if (CAUSEWAY_BUG(kRecordIntoNamesake) && definitions_.find(batch.name) != nullptr) {
        id.stream = definitions_.find(batch.name)->id;
    }
    const trace::Copy copy{trace::Branch::kStream, batch.name};
    if (definitions_.was_deleted(id.stream)) {
        totals_.dropped += head->count;
        for (const streaming::Forwarded::Traced& traced : batch.traced) {
            steps::dropped(context_, traced.mark, copy, "the stream was deleted");
        }
        return head->count;
    }
    const streaming::Offset base =
        partitions_.append(partitions_.open(id), *head, batch.bytes, false);
    totals_.routed += head->count;
    for (const streaming::Forwarded::Traced& traced : batch.traced) {
        steps::note(context_, traced.mark, steps::Kind::kAppended, copy,
                    absl::StrCat("partition ", id.index, ", offset ", base + traced.record));
    }
    return head->count;
}

void Intake::take(const streaming::Forwarded& forwarded) {
    for (const streaming::Forwarded::Batch& batch : forwarded.batches) {
        totals_.arrived += append(batch);
    }
}

// The others hear of room only when a hundredth is free, or they would be told with every batch.
void Intake::end_entry() {
    seal();
    const GroupId self = context_.layout.self();
    const std::uint64_t limit = context_.meta.limits.streams_bytes_max;
    const bool told = std::ranges::binary_search(totals_.full_sets, self.value());
    const bool full = totals_.records.bytes >= limit - (told ? limit / 100 : 0);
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
