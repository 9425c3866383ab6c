#include "core/state/queue/parking.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/queue/parking.h"

namespace causeway::state {
namespace {

// Rules that fail on one message share its body from this size on.
constexpr std::size_t kSharedFailureBytesMin = 1'024;
// After the limit was lowered, one entry evicts at most this much more than it has parked.
constexpr std::uint64_t kEvictedBeyondBytes = 1U << 20;

std::uint64_t share_bytes(const QueuePart& part) {
    return part.counts.bytes + kParkedMessageOverheadBytes * part.counts.messages;
}

}  // namespace

ParkingDiskUsage parking_disk_usage(QueueParts& parts) {
    ParkingDiskUsage use;
    for (auto at = parts.by_name().lower_bound(kParkedPrefix);
         at != parts.by_name().end() && at->first.starts_with(kParkedPrefix); ++at) {
        if (QueuePart& part = at->second; part.is_parking_queue && part.counts.messages != 0) {
            use.bytes += share_bytes(part);
            if (use.largest_queue == nullptr ||
                share_bytes(part) > share_bytes(*use.largest_queue)) {
                use.largest_queue = &part;
            }
        }
    }
    return use;
}

void ParkingQueues::park_sink_delivery(std::string_view sink, const Item& item,
                                       std::string_view reason) {
    const std::string source = std::string(mq::kSinkSource).append(sink);
    StoredMessage stored{queue_message_of(item)};
    stored.message.source = source;
    stored.message.reason = reason;
    queue_messages_.park_message(parking_queue("sink", sink), stored);
    blocks_.write_changes();
}

void ParkingQueues::park_failures(std::string_view outputs, const ItemMessage& message) {
    std::vector<ItemMessage> failed_on{message};  // the message, and then its republishes
    std::vector<RouteOutput> failures;
    std::map<std::uint32_t, std::uint64_t> users;  // how many failures share each body
    ByteReader in(outputs);
    for (RouteOutput output; next_route_output(in, output);) {
        if (output.kind == RouteKind::kRepublish) {
            failed_on.push_back({output.target, message.client_id, output.body});
        } else if (output.kind == RouteKind::kParked && output.tags.empty()) {
            context_.lose(Loss::kParkingFull, parking_queue("rule", output.target), output.delay_s);
        } else if (output.kind == RouteKind::kParked && output.delay_s < failed_on.size()) {
            failures.push_back(output);
            users[output.delay_s] += output.body.empty() ? 1 : 0;
        }
    }
    std::map<std::uint32_t, std::uint64_t> body_ids;
    for (const RouteOutput& failure : failures) {
        const ItemMessage& on = failed_on[failure.delay_s];
        const std::string source = std::string(mq::kRuleSource).append(failure.target);
        StoredMessage stored;
        mq::Message& parked = stored.message;
        parked.body = failure.body.empty() ? on.body : failure.body;
        parked.topic = on.topic;
        parked.client_id = on.client_id;
        parked.reason = failure.key;
        parked.source = source;
        parked.from_event = context_.from_event;
        parked.original = failure.tags;
        if (const std::uint64_t sharing = users[failure.delay_s];
            failure.body.empty() && sharing > 1 && on.body.size() >= kSharedFailureBytesMin) {
            std::uint64_t& id = body_ids[failure.delay_s];
            stored.shared_body_id = id = id != 0 ? id : blocks_.store_shared_body(on.body, sharing);
            parked.body = on.body.substr(0, is_marked(on.body) ? kMarkBytes + 1 : 0);
            stored.shared_body_bytes = on.body.size() - parked.body.size();
        }
        queue_messages_.park_message(parking_queue("rule", failure.target), stored);
    }
    blocks_.write_changes();
}

void ParkingQueues::evict_oldest_beyond_share() {
    const std::uint64_t parked = queue_messages_.take_newly_parked_bytes();
    if (parked == 0 || !context_.parks()) {
        return;
    }
    const std::uint64_t bytes_max = context_.meta.limits.parked_bytes_max;
    ParkingDiskUsage use = parking_disk_usage(queue_parts_);
    const std::uint64_t goal =
        std::max(bytes_max, use.bytes - std::min(use.bytes, parked + kEvictedBeyondBytes));
    for (; use.bytes > goal; use = parking_disk_usage(queue_parts_)) {
        QueuePart& part = *use.largest_queue;
        const std::uint64_t others = use.bytes - share_bytes(part);
        MessageBlock& oldest = blocks_.block_ending_at(
            part, due_lists_.first_row(part.storage_id, DueList::kUnacknowledged).n);
        for (std::size_t i = 0; i < oldest.message_count() && others + share_bytes(part) > goal;
             ++i) {
            if (oldest.delivery_states[i].is_unacknowledged()) {
                queue_messages_.remove_message({part, oldest, i},
                                               QueueMessages::RemovalReason::kPurged);
                context_.lose(Loss::kParkingFull, part.name);
            }
        }
        blocks_.write_changes();
    }
}

}  // namespace causeway::state
