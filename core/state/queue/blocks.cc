#include "core/state/queue/blocks.h"

#include <algorithm>

#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// All sets share this cache size, since a node may hold a replica of each.
constexpr std::size_t kBlockCacheBytes = 32U << 20;
constexpr std::size_t kBlockCacheBytesMin = 2U << 20;

std::size_t memory_of(const MessageBlock& block) {
    return sizeof(MessageBlock) + block.encoded_row.capacity() +
           block.messages.capacity() * sizeof(StoredMessage) +
           block.message_count() * sizeof(DeliveryState);
}

void list_as_ready(const DeliveryState& delivery, std::string_view tags,
                   MessageBlock::DueListEntries& entries) {
    if (delivery.has_leased_key_successors) {
        entries.emplace_back(DueList::kReadyWithLeasedSuccessors, 0);
        return;
    }
    const std::string_view consumer =
        delivery.is_reserved_for_consumer ? delivery.consumer : std::string_view();
    const std::pair<DueList, SetMs> any(ready_list(consumer, {}), 0);
    if (entries.empty() || entries.back() != any) {
        entries.push_back(any);
    }
    for (ByteReader in(tags); !in.at_end();) {
        entries.emplace_back(ready_list(consumer, in.string()), 0);
    }
}

MessageBlock::DueListEntries due_list_entries_of(const MessageBlock& block) {
    MessageBlock::DueListEntries entries;
    entries.reserve(4);
    SetMs due = 0;
    bool live = false;
    bool kept = false;
    for (std::size_t i = 0; i < block.message_count(); ++i) {
        const DeliveryState& delivery = block.delivery_states[i];
        live = live || delivery.is_unacknowledged();
        kept = kept || delivery.standing == mq::Standing::kKept;
        if (delivery.standing == mq::Standing::kReady) {
            list_as_ready(delivery, block.messages[i].message.tags, entries);
        } else if (delivery.standing != mq::Standing::kBehind) {
            due = earlier(due, delivery.lease_delay_or_keep_ends_at);
        }
    }
    if (live) {
        entries.emplace_back(DueList::kUnacknowledged, block.sent_at);
    }
    if (kept) {
        entries.emplace_back(DueList::kKeptForRewind, block.sent_at);
    }
    if (due != 0) {
        entries.emplace_back(DueList::kDue, due);
    }
    std::sort(entries.begin(), entries.end());
    entries.erase(std::unique(entries.begin(), entries.end()), entries.end());
    return entries;
}

}  // namespace

mq::Message queue_message_of(const Item& item) {
    mq::Message message;
    message.body = item.message.body;
    message.topic = item.message.topic;
    message.client_id = item.message.client_id;
    message.key = item.key;
    message.tags = item.tags;
    message.reason = item.reason;
    message.from_event = item.from_event;
    message.original = item.event;
    return message;
}

std::pair<SetMs, SetMs> sent_time_bounds(const mq::Filter& filter, const Calendar& calendar) {
    std::int64_t least = 0;
    std::int64_t most = 0;
    for (const Calendar::Change& change : calendar.changes) {
        least = std::min(least, static_cast<std::int64_t>(change.offset));
        most = std::max(most, static_cast<std::int64_t>(change.offset));
    }
    return {filter.sent_from - std::min(filter.sent_from, static_cast<SetMs>(most)),
            filter.sent_before == 0 ? 0 : filter.sent_before + static_cast<SetMs>(-least)};
}

bool matches_filter(const mq::Filter& filter, const MessageRef& ref, const Calendar& calendar) {
    const DateMs sent_on = calendar.date(ref.block.sent_at);
    const mq::Message& message = ref.stored().message;
    return (filter.n == 0 || filter.n == ref.number()) && sent_on >= filter.sent_from &&
           (filter.sent_before == 0 || sent_on < filter.sent_before) &&
           (filter.key.empty() || filter.key == message.key) &&
           (filter.tag.empty() || mq::has_tag(message.tags, filter.tag)) &&
           (filter.source.empty() || filter.source == message.source) &&
           message.reason.find(filter.reason) != std::string_view::npos;
}

MessageBlock& Blocks::add_to_cache(std::uint64_t storage_id, std::uint64_t last_number,
                                   std::string row) {
    MessageBlock& block = cached_blocks_.emplace_back();
    block.storage_id = storage_id;
    block.last_number = last_number;
    block.encoded_row = std::move(row);
    ByteReader in(block.encoded_row);
    block.sent_at = in.varint();
    while (!in.at_end()) {
        CW_CHECK(RowCodec<StoredMessage>::read(in, block.messages.emplace_back()));
        block.shared_body_bytes += block.messages.back().shared_body_bytes;
    }
    block.delivery_states.resize(block.message_count());
    cache_by_last_number_[{storage_id, last_number}] = std::prev(cached_blocks_.end());
    cache_bytes_ += memory_of(block);
    return block;
}

MessageBlock& Blocks::load_block(std::uint64_t storage_id, std::uint64_t last_number,
                                 std::string row) {
    MessageBlock& block = add_to_cache(storage_id, last_number, std::move(row));
    block.has_delivery_states_row = get_row<DeliveryStatesRow>(
        context_.kv, key_of(Table::kMarks, storage_id, last_number), block);
    CW_CHECK(block.delivery_states.size() == block.message_count());
    block.due_list_entries = due_list_entries_of(block);
    return block;
}

void Blocks::remove_from_cache(const MessageBlock& block) {
    cache_bytes_ -= memory_of(block);
    const auto found = cache_by_last_number_.find({block.storage_id, block.last_number});
    cached_blocks_.erase(found->second);
    cache_by_last_number_.erase(found);
}

MessageBlock* Blocks::find_cached_block(std::uint64_t storage_id, std::uint64_t number) {
    const auto found = cache_by_last_number_.lower_bound({storage_id, number});
    if (found == cache_by_last_number_.end() || found->first.first != storage_id ||
        found->second->first_number() > number) {
        return nullptr;
    }
    cached_blocks_.splice(cached_blocks_.end(), cached_blocks_, found->second);
    return &*found->second;
}

MessageBlock& Blocks::add_block(QueuePart& part, std::uint64_t last_number, std::string row) {
    context_.kv.put(key_of(Table::kBlock, part.storage_id, last_number), row);
    MessageBlock& block = add_to_cache(part.storage_id, last_number, std::move(row));
    mutable_delivery_state(MessageRef{part, block});
    return block;
}

MessageBlock& Blocks::block_ending_at(const QueuePart& part, std::uint64_t last_number) {
    if (MessageBlock* block = find_cached_block(part.storage_id, last_number)) {
        return *block;
    }
    std::string row;
    CW_CHECK(context_.kv.get(key_of(Table::kBlock, part.storage_id, last_number), row));
    return load_block(part.storage_id, last_number, std::move(row));
}

std::optional<MessageRef> Blocks::find_message(QueuePart& part, std::uint64_t number) {
    if (number == 0 || number > part.newest_message_number) {
        return std::nullopt;
    }
    MessageBlock* block = find_cached_block(part.storage_id, number);
    if (block == nullptr && context_.logged && number > part.last_converted_legacy_number &&
        number <= part.last_legacy_item_number) {
        block = convert_legacy_item(part, number);
    }
    if (block == nullptr) {
        std::uint64_t last_number = 0;
        std::string row;
        context_.kv.scan(key_of(Table::kBlock, part.storage_id, number),
                         key_of(Table::kBlock, part.storage_id, number + kBlockMessagesMax),
                         [&](std::string_view key, std::string_view value) {
                             last_number =
                                 ByteReader(key.substr(key.size() - sizeof(last_number))).key_u64();
                             row = value;
                             return false;
                         });
        // A cached block begins after n, or find_cached_block() would have returned it.
        if (last_number != 0 && !cache_by_last_number_.contains({part.storage_id, last_number})) {
            block = &load_block(part.storage_id, last_number, std::move(row));
        }
    }
    if (block == nullptr || block->first_number() > number) {
        return std::nullopt;
    }
    return MessageRef{part, *block, number - block->first_number()};
}

// An item that was leased or delayed has counted as leased until now.
MessageBlock* Blocks::convert_legacy_item(QueuePart& part, std::uint64_t number) {
    std::string record;
    Item item;
    if (!legacy_items_.get(part.storage_id, number, record, item)) {
        return nullptr;
    }
    std::string row;
    ByteWriter(row).varint(item.sent_at);
    RowCodec<StoredMessage>::write(StoredMessage{queue_message_of(item)}, row);
    MessageBlock& block = add_block(part, number, std::move(row));
    context_.kv.erase_large(key_of(Table::kItem, part.storage_id, number), record.size());
    if (item.visible_at != 0) {
        DueTimeIndex().erase(context_.kv, key_of(Table::kDue, part.storage_id), item.visible_at,
                             number);
        DeliveryState& delivery = block.delivery_states.front();
        delivery.standing = item.lease != 0 ? mq::Standing::kLeased : mq::Standing::kDelayed;
        delivery.lease_number = item.lease;
        delivery.lease_delay_or_keep_ends_at = item.visible_at;
        delivery.leased_or_acknowledged_at = delivery.first_received_at = item.first_received_at;
        delivery.receive_count = item.receive_count;
        if (item.lease == 0) {
            --part.counts.leased;
            ++part.counts.delayed;
        }
    }
    return &block;
}

std::int64_t Blocks::convert_legacy_items(QueuePart& part) {
    constexpr std::size_t kBytesMax = 1U << 20;
    std::vector<std::uint64_t> numbers;
    std::size_t bytes = 0;
    bool all = true;
    legacy_items_.scan(part.storage_id, part.last_converted_legacy_number + 1,
                       part.last_legacy_item_number,
                       [&](std::uint64_t number, std::string_view record) {
                           numbers.push_back(number);
                           bytes += record.size();
                           all = numbers.size() < mq::kReceiveMax && bytes < kBytesMax;
                           return all;
                       });
    std::int64_t cost = 1;
    for (const std::uint64_t number : numbers) {
        const MessageBlock* block = convert_legacy_item(part, number);
        CW_CHECK(block != nullptr);
        cost += block->scan_cost();
    }
    part.last_converted_legacy_number = all ? part.last_legacy_item_number : numbers.back();
    queue_parts_.mark_changed(part);
    write_changes();
    return cost;
}

DeliveryState& Blocks::mutable_delivery_state(const MessageRef& ref) {
    if (!ref.block.has_unwritten_changes) {
        ref.block.has_unwritten_changes = true;
        changed_blocks_.emplace_back(&ref.part, &ref.block);
        changed_blocks_scan_cost_ += ref.block.scan_cost();
        queue_parts_.mark_changed(ref.part);
    }
    return ref.block.delivery_states[ref.index_in_block];
}

void Blocks::write_changes() {
    for (const auto& [part, block] : changed_blocks_) {
        write_block(*part, *block);
    }
    changed_blocks_.clear();
    changed_blocks_scan_cost_ = 0;
    trim_cache();
}

// When to write depends on the changed blocks and not on the cache, so that all replicas write
// alike.
void Blocks::write_changes_if_large() {
    constexpr std::int64_t kCostMax = 2048;
    if (changed_blocks_scan_cost_ >= kCostMax) {
        write_changes();
    } else {
        trim_cache();
    }
}

void Blocks::trim_cache() {
    const std::size_t sets = context_.layout.others().size() + 1;
    const std::size_t bytes_max = std::max(kBlockCacheBytesMin, kBlockCacheBytes / sets);
    for (auto next = cached_blocks_.begin();
         cache_bytes_ > bytes_max && next != cached_blocks_.end();) {
        if (const MessageBlock& block = *next++; !block.has_unwritten_changes) {
            remove_from_cache(block);
        }
    }
}

void Blocks::write_block(QueuePart& part, MessageBlock& block) {
    const MessageBlock::DueListEntries before =
        std::exchange(block.due_list_entries, due_list_entries_of(block));
    for (const auto& entry : before) {
        if (!std::binary_search(block.due_list_entries.begin(), block.due_list_entries.end(),
                                entry)) {
            due_lists_.erase_row(block.storage_id, entry.first, {entry.second, block.last_number});
        }
    }
    for (const auto& entry : block.due_list_entries) {
        if (std::binary_search(before.begin(), before.end(), entry)) {
            continue;
        }
        due_lists_.add_row(block.storage_id, entry.first, {entry.second, block.last_number});
        if (entry.first == DueList::kDue) {
            queue_parts_.schedule_step_at(part, entry.second);
        } else if (entry.first == DueList::kUnacknowledged && part.settings().retention_s != 0) {
            queue_parts_.schedule_step_at(part, block.sent_at + ms_of(part.settings().retention_s));
        }
    }
    block.has_unwritten_changes = false;
    const std::string states_key = key_of(Table::kMarks, block.storage_id, block.last_number);
    const auto changed = [](const DeliveryState& delivery) { return delivery != DeliveryState{}; };
    if (block.due_list_entries.empty()) {
        if (block.has_delivery_states_row) {
            context_.kv.erase(states_key);
        }
        erase_block_row(key_of(Table::kBlock, block.storage_id, block.last_number),
                        block.encoded_row);
        remove_from_cache(block);
    } else if (block.has_delivery_states_row ||
               std::any_of(block.delivery_states.begin(), block.delivery_states.end(), changed)) {
        block.has_delivery_states_row = true;
        put_row<DeliveryStatesRow>(context_.kv, states_key, block);
    }
}

std::uint64_t Blocks::store_shared_body(std::string_view body, std::uint64_t users) {
    const std::uint64_t id = context_.meta.next_body++;
    context_.kv.put(key_of(Table::kSharedBody, id), body);
    put_row(context_.kv, key_of(Table::kBodyUsers, id), users);
    return id;
}

void Blocks::erase_block_row(std::string_view key, std::string_view row) {
    context_.kv.erase_large(key, row.size());
    ByteReader in(row);
    in.varint();
    for (StoredMessage stored; !in.at_end() && RowCodec<StoredMessage>::read(in, stored);) {
        if (stored.shared_body_id == 0) {
            continue;
        }
        const std::string users_key = key_of(Table::kBodyUsers, stored.shared_body_id);
        std::uint64_t users = 0;
        CW_CHECK(get_row(context_.kv, users_key, users));
        if (users > 1) {
            put_row(context_.kv, users_key, users - 1);
        } else {
            context_.kv.erase(users_key);
            context_.kv.erase_large(key_of(Table::kSharedBody, stored.shared_body_id),
                                    stored.shared_body_bytes);
        }
    }
}

}  // namespace causeway::state
