#include "core/state/table/item.h"

#include <algorithm>

#include "core/state/table/rows.h"
#include "core/state/table/tables.h"

namespace causeway::state {

void Items::put(std::uint64_t queue, std::uint64_t n, const Item& item) {
    // The item's views may point into a record the caller holds, never into scratch_.
    scratch_.clear();
    encode(item, scratch_);
    context_.kv.put(ItemKey(queue, n).view(), scratch_);
}

void Items::append(std::uint64_t queue, std::uint64_t n, const Item& item) {
    scratch_.clear();
    encode(item, scratch_);
    context_.kv.append(ItemKey(queue, n).view(), scratch_);
}

bool Items::get(std::uint64_t queue, std::uint64_t n, std::string& record, Item& item) const {
    return context_.kv.get(ItemKey(queue, n).view(), record) && decode(record, item);
}

void Items::erase(std::uint64_t queue, std::uint64_t n) {
    context_.kv.erase(ItemKey(queue, n).view());
}

void Items::scan(std::uint64_t queue, std::uint64_t from, std::uint64_t to, Visitor visitor) const {
    if (from > to) {
        return;
    }
    const std::string begin = key_of(Table::kItem, queue, from);
    std::string end = key_of(Table::kItem, queue, to);
    end.push_back('\0');
    context_.kv.scan(begin, end, [&](std::string_view key, std::string_view value) {
        ByteReader reader(key.substr(9));
        return visitor(reader.key_u64(), value);
    });
}

std::uint64_t Items::put_body(const ItemMessage& message, std::uint32_t references,
                              std::uint64_t copies) {
    if (references_.size() >= bodies_max_ && !context_.below_level_3()) {
        return 0;
    }
    if (references_.size() >= kSmallBodiesMax && !context_.below_level_21() &&
        message.bytes() * references <= kSmallCopiesBytes) {
        return 0;
    }
    const std::uint64_t id =
        context_.meta.next_body++ | (is_marked(message.body) ? kTracedBody : 0);
    scratch_.clear();
    encode(message, scratch_);
    context_.kv.put(key_of(Table::kBody, id), scratch_);
    const auto bytes = static_cast<std::uint32_t>(message.bytes());
    copies = std::max<std::uint64_t>(copies, references);
    const auto charge = static_cast<std::uint32_t>(
        context_.below_level_22() ? bytes : (bytes + copies - 1) / copies);
    references_[id] = {references, bytes, charge};
    unclaimed_bytes_ += bytes - std::int64_t{references} * charge;
    return id;
}

std::uint32_t Items::share_of(std::uint64_t body_id) const {
    const auto found = references_.find(body_id);
    return found != references_.end() && !context_.below_level_22() ? found->second.charge : 0;
}

void Items::count_body(const Item& item) {
    Body& body = references_[item.body_id];
    if (body.references++ == 0) {
        body.bytes = item.body_bytes;
        body.charge = item.body_bytes - uncharged_bytes(item);
        unclaimed_bytes_ += body.bytes;
    }
    unclaimed_bytes_ -= body.charge;
}

bool Items::message_of(const Item& item, std::string& record, ItemMessage& message) const {
    if (item.body_id == 0) {
        message = item.message;
        return true;
    }
    if (!context_.kv.get(key_of(Table::kBody, item.body_id), record)) {
        return false;
    }
    return decode(record, message);
}

std::uint32_t Items::release_body(std::uint64_t body_id) {
    const auto found = references_.find(body_id);
    if (found == references_.end()) {
        return 0;
    }
    const Body body = found->second;
    unclaimed_bytes_ += body.charge;
    if (--found->second.references == 0) {
        unclaimed_bytes_ -= body.bytes;
        references_.erase(found);
        context_.kv.erase(key_of(Table::kBody, body_id));
    }
    return body.bytes - body.charge;
}

}  // namespace causeway::state
