#include "core/state/queue/blocks.h"

#include <algorithm>

#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// All sets share this cache size, since a node may hold a replica of each.
constexpr std::size_t kBlockCacheBytes = 32U << 20;
constexpr std::size_t kBlockCacheBytesMin = 2U << 20;

std::size_t memory_of(const Block& block) {
    return sizeof(Block) + block.row.capacity() + block.messages.capacity() * sizeof(Stored) +
           block.size() * sizeof(Mark);
}

void list_as_ready(const Mark& mark, std::string_view tags, Block::Listings& listings) {
    if (mark.ahead) {
        listings.emplace_back(DueList::kAhead, 0);
        return;
    }
    const std::string_view consumer = mark.reserved ? mark.consumer : std::string_view();
    const std::pair<DueList, SetMs> any(ready_list(consumer, {}), 0);
    if (listings.empty() || listings.back() != any) {
        listings.push_back(any);
    }
    for (ByteReader in(tags); !in.at_end();) {
        listings.emplace_back(ready_list(consumer, in.string()), 0);
    }
}

Block::Listings listings_of(const Block& block) {
    Block::Listings listings;
    listings.reserve(4);
    SetMs due = 0;
    bool live = false;
    bool kept = false;
    for (std::size_t i = 0; i < block.size(); ++i) {
        const Mark& mark = block.marks[i];
        live = live || mark.live();
        kept = kept || mark.standing == mq::Standing::kKept;
        if (mark.standing == mq::Standing::kReady) {
            list_as_ready(mark, block.messages[i].message.tags, listings);
        } else if (mark.standing != mq::Standing::kBehind) {
            due = earlier(due, mark.until);
        }
    }
    if (live) {
        listings.emplace_back(DueList::kLive, block.sent_at);
    }
    if (kept) {
        listings.emplace_back(DueList::kKept, block.sent_at);
    }
    if (due != 0) {
        listings.emplace_back(DueList::kDue, due);
    }
    std::sort(listings.begin(), listings.end());
    listings.erase(std::unique(listings.begin(), listings.end()), listings.end());
    return listings;
}

}  // namespace

mq::Message message_of(const Item& item) {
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

bool matches_filter(const mq::Filter& filter, const MessageRef& place, const Calendar& calendar) {
    const DateMs sent_on = calendar.date(place.block.sent_at);
    const mq::Message& message = place.stored().message;
    return (filter.n == 0 || filter.n == place.n()) && sent_on >= filter.sent_from &&
           (filter.sent_before == 0 || sent_on < filter.sent_before) &&
           (filter.key.empty() || filter.key == message.key) &&
           (filter.tag.empty() || mq::has_tag(message.tags, filter.tag)) &&
           (filter.source.empty() || filter.source == message.source) &&
           message.reason.find(filter.reason) != std::string_view::npos;
}

Block& Blocks::add_to_cache(std::uint64_t storage, std::uint64_t last, std::string row) {
    Block& block = cache_.emplace_back();
    block.storage = storage;
    block.last = last;
    block.row = std::move(row);
    ByteReader in(block.row);
    block.sent_at = in.varint();
    while (!in.at_end()) {
        CW_CHECK(RowCodec<Stored>::read(in, block.messages.emplace_back()));
        block.shared_bytes += block.messages.back().body_bytes;
    }
    block.marks.resize(block.size());
    by_number_[{storage, last}] = std::prev(cache_.end());
    cache_bytes_ += memory_of(block);
    return block;
}

Block& Blocks::load(std::uint64_t storage, std::uint64_t last, std::string row) {
    Block& block = add_to_cache(storage, last, std::move(row));
    block.has_marks_row =
        get_row<MarksRow>(context_.kv, key_of(Table::kMarks, storage, last), block);
    CW_CHECK(block.marks.size() == block.size());
    block.listed = listings_of(block);
    return block;
}

void Blocks::remove_from_cache(const Block& block) {
    cache_bytes_ -= memory_of(block);
    const auto found = by_number_.find({block.storage, block.last});
    cache_.erase(found->second);
    by_number_.erase(found);
}

Block* Blocks::find_cached(std::uint64_t storage, std::uint64_t n) {
    const auto found = by_number_.lower_bound({storage, n});
    if (found == by_number_.end() || found->first.first != storage || found->second->first() > n) {
        return nullptr;
    }
    cache_.splice(cache_.end(), cache_, found->second);
    return &*found->second;
}

Block& Blocks::add(Part& part, std::uint64_t last, std::string row) {
    context_.kv.put(key_of(Table::kBlock, part.storage, last), row);
    Block& block = add_to_cache(part.storage, last, std::move(row));
    mutable_mark(MessageRef{part, block});
    return block;
}

Block& Blocks::at(const Part& part, std::uint64_t last) {
    if (Block* block = find_cached(part.storage, last)) {
        return *block;
    }
    std::string row;
    CW_CHECK(context_.kv.get(key_of(Table::kBlock, part.storage, last), row));
    return load(part.storage, last, std::move(row));
}

std::optional<MessageRef> Blocks::find(Part& part, std::uint64_t n) {
    if (n == 0 || n > part.tail) {
        return std::nullopt;
    }
    Block* block = find_cached(part.storage, n);
    if (block == nullptr && context_.logged && n > part.converted_upto && n <= part.legacy_upto) {
        block = convert_legacy(part, n);
    }
    if (block == nullptr) {
        std::uint64_t last = 0;
        std::string row;
        context_.kv.scan(key_of(Table::kBlock, part.storage, n),
                         key_of(Table::kBlock, part.storage, n + kBlockMessagesMax),
                         [&](std::string_view key, std::string_view value) {
                             last = ByteReader(key.substr(key.size() - sizeof(last))).key_u64();
                             row = value;
                             return false;
                         });
        // A cached block begins after n, or find_cached() would have returned it.
        if (last != 0 && !by_number_.contains({part.storage, last})) {
            block = &load(part.storage, last, std::move(row));
        }
    }
    if (block == nullptr || block->first() > n) {
        return std::nullopt;
    }
    return MessageRef{part, *block, n - block->first()};
}

// An item that was leased or delayed has counted as leased until now.
Block* Blocks::convert_legacy(Part& part, std::uint64_t n) {
    std::string record;
    Item item;
    if (!items_.get(part.storage, n, record, item)) {
        return nullptr;
    }
    std::string row;
    ByteWriter(row).varint(item.sent_at);
    RowCodec<Stored>::write(Stored{message_of(item)}, row);
    Block& block = add(part, n, std::move(row));
    context_.kv.erase_large(key_of(Table::kItem, part.storage, n), record.size());
    if (item.visible_at != 0) {
        DueRows().erase(context_.kv, key_of(Table::kDue, part.storage), item.visible_at, n);
        Mark& mark = block.marks.front();
        mark.standing = item.lease != 0 ? mq::Standing::kLeased : mq::Standing::kDelayed;
        mark.lease = item.lease;
        mark.until = item.visible_at;
        mark.at = mark.first_received_at = item.first_received_at;
        mark.receive_count = item.receive_count;
        if (item.lease == 0) {
            --part.counts.leased;
            ++part.counts.delayed;
        }
    }
    return &block;
}

std::int64_t Blocks::convert_legacy_items(Part& part) {
    constexpr std::size_t kBytesMax = 1U << 20;
    std::vector<std::uint64_t> numbers;
    std::size_t bytes = 0;
    bool all = true;
    items_.scan(part.storage, part.converted_upto + 1, part.legacy_upto,
                [&](std::uint64_t n, std::string_view record) {
                    numbers.push_back(n);
                    bytes += record.size();
                    all = numbers.size() < mq::kReceiveMax && bytes < kBytesMax;
                    return all;
                });
    std::int64_t cost = 1;
    for (const std::uint64_t n : numbers) {
        const Block* block = convert_legacy(part, n);
        CW_CHECK(block != nullptr);
        cost += block->cost();
    }
    part.converted_upto = all ? part.legacy_upto : numbers.back();
    parts_.mark_dirty(part);
    write();
    return cost;
}

Mark& Blocks::mutable_mark(const MessageRef& place) {
    if (!place.block.touched) {
        place.block.touched = true;
        touched_.emplace_back(&place.part, &place.block);
        touched_cost_ += place.block.cost();
        parts_.mark_dirty(place.part);
    }
    return place.block.marks[place.index];
}

void Blocks::write() {
    for (const auto& [part, block] : touched_) {
        write(*part, *block);
    }
    touched_.clear();
    touched_cost_ = 0;
    trim_cache();
}

// The decision depends on the changes and not on the cache, so that all replicas write alike.
void Blocks::write_if_large() {
    constexpr std::int64_t kCostMax = 2048;
    if (touched_cost_ >= kCostMax) {
        write();
    } else {
        trim_cache();
    }
}

void Blocks::trim_cache() {
    const std::size_t sets = context_.layout.others().size() + 1;
    const std::size_t bytes_max = std::max(kBlockCacheBytesMin, kBlockCacheBytes / sets);
    for (auto next = cache_.begin(); cache_bytes_ > bytes_max && next != cache_.end();) {
        if (const Block& block = *next++; !block.touched) {
            remove_from_cache(block);
        }
    }
}

void Blocks::write(Part& part, Block& block) {
    const Block::Listings before = std::exchange(block.listed, listings_of(block));
    for (const auto& listing : before) {
        if (!std::binary_search(block.listed.begin(), block.listed.end(), listing)) {
            due_lists_.erase(block.storage, listing.first, {listing.second, block.last});
        }
    }
    for (const auto& listing : block.listed) {
        if (std::binary_search(before.begin(), before.end(), listing)) {
            continue;
        }
        due_lists_.put(block.storage, listing.first, {listing.second, block.last});
        if (listing.first == DueList::kDue) {
            parts_.wake_at(part, listing.second);
        } else if (listing.first == DueList::kLive && part.settings().retention_s != 0) {
            parts_.wake_at(part, block.sent_at + ms_of(part.settings().retention_s));
        }
    }
    block.touched = false;
    const std::string marks_key = key_of(Table::kMarks, block.storage, block.last);
    const auto changed = [](const Mark& mark) { return mark != Mark{}; };
    if (block.listed.empty()) {
        if (block.has_marks_row) {
            context_.kv.erase(marks_key);
        }
        erase_row(key_of(Table::kBlock, block.storage, block.last), block.row);
        remove_from_cache(block);
    } else if (block.has_marks_row ||
               std::any_of(block.marks.begin(), block.marks.end(), changed)) {
        block.has_marks_row = true;
        put_row<MarksRow>(context_.kv, marks_key, block);
    }
}

std::uint64_t Blocks::share_body(std::string_view body, std::uint64_t users) {
    const std::uint64_t id = context_.meta.next_body++;
    context_.kv.put(key_of(Table::kSharedBody, id), body);
    put_row(context_.kv, key_of(Table::kBodyUsers, id), users);
    return id;
}

void Blocks::erase_row(std::string_view key, std::string_view row) {
    context_.kv.erase_large(key, row.size());
    ByteReader in(row);
    in.varint();
    for (Stored stored; !in.at_end() && RowCodec<Stored>::read(in, stored);) {
        if (stored.body_id == 0) {
            continue;
        }
        const std::string users_key = key_of(Table::kBodyUsers, stored.body_id);
        std::uint64_t users = 0;
        CW_CHECK(get_row(context_.kv, users_key, users));
        if (users > 1) {
            put_row(context_.kv, users_key, users - 1);
        } else {
            context_.kv.erase(users_key);
            context_.kv.erase_large(key_of(Table::kSharedBody, stored.body_id), stored.body_bytes);
        }
    }
}

}  // namespace causeway::state
