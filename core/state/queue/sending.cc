#include "core/state/queue/sending.h"

#include <algorithm>
#include <utility>

#include "core/message/body.h"
#include "core/queue/attributes.h"
#include "core/state/queue/steps.h"

namespace causeway::state {
namespace {

// Returns the id to deduplicate by. A message from another queue or topic was checked there.
std::string_view deduplication_id_of(const mq::Message& message) {
    return message.first_sent_at == 0 ? message.deduplication_id : std::string_view();
}

}  // namespace

void Enqueuer::load_full_queue_names() {
    for (const auto& [name, part] : queue_parts_.by_name()) {
        if (part.home_is_full) {
            queues_announced_as_full_.insert(name);
        }
    }
}

bool Enqueuer::must_forward_to_home(std::string_view queue, const mq::Message& message) const {
    if (context_.layout.owns(queue)) {
        return false;
    }
    const QueuePart* part = queue_parts_.find_part(queue);
    return !deduplication_id_of(message).empty() || (part != nullptr && part->settings().ordered);
}

Enqueuer::SendVolume Enqueuer::free_capacity_of(const QueuePart* part) const {
    const StateLimits& limits = context_.meta.limits;
    SendVolume capacity{limits.queue.messages_max, limits.queue.bytes_max};
    if (part != nullptr) {
        const mq::Settings& settings = part->settings();
        const mq::Counts& counts = part->counts;
        capacity.messages = settings.messages_max != 0 ? settings.messages_max : capacity.messages;
        capacity.bytes = settings.bytes_max != 0 ? settings.bytes_max : capacity.bytes;
        capacity.messages -= std::min(capacity.messages, counts.messages + counts.prepared);
        capacity.bytes -= std::min(capacity.bytes, part->occupied_bytes());
        capacity.bytes = std::min(capacity.bytes, queue_parts_.bytes_left_in_tenant_budget(*part));
    } else {
        capacity.bytes = std::min(capacity.bytes, queue_parts_.free_bytes_of_new_queue());
    }
    return capacity;
}

bool Enqueuer::has_capacity(std::string_view queue, bool forwarded, SendVolume amount) const {
    const QueuePart* part = queue_parts_.find_part(queue);
    if (forwarded) {
        const GroupId home = context_.layout.owner(queue);
        return (part == nullptr || !part->home_is_full) &&
               (amount.cover != 0
                    ? HintedHandoffHolder(context_, peers_).has_capacity(home, amount.bytes)
                    : peers_.has_room(home, amount.messages, amount.bytes));
    }
    const SendVolume capacity = free_capacity_of(part);
    return amount.messages <= capacity.messages && amount.bytes <= capacity.bytes;
}

mq::Fault Enqueuer::check_send_limits(std::string_view queue, const mq::Message& message,
                                      SendVolume& before, std::string_view tenant) const {
    const QueuePart* part = queue_parts_.find_part(queue);
    if (part == nullptr && !queue_parts_.may_create_queue(context_.holder_of(tenant))) {
        return mq::Fault::kTooMany;
    }
    const std::uint32_t bytes_max = part == nullptr ? 0 : part->settings().message_bytes_max;
    if (bytes_max != 0 && parse_body(message.body).payload.size() > bytes_max) {
        return mq::Fault::kTooLarge;
    }
    ++before.messages;
    before.bytes += message.bytes();
    const bool forwarded = must_forward_to_home(queue, message);
    if (const std::string_view id = deduplication_id_of(message);
        !id.empty() && !forwarded && part != nullptr &&
        !deduplication_ids_.fits_tenant_budget(DedupWindow::Scope::of(*part), id)) {
        return mq::Fault::kFull;
    }
    const auto fits = [&] { return has_capacity(queue, forwarded, before); };
    const auto borrows = [&] {
        return peers_.reserves().try_lend(
            {before.cover != 0 ? PeerChannelReserves::kCovers : PeerChannelReserves::kPeerChannels,
             part == nullptr ? owner_in(tenant) : owner_in(part->settings().holder), queue,
             message.bytes()},
            fits);
    };
    return fits() || (forwarded && borrows()) ? mq::Fault::kNone : mq::Fault::kFull;
}

mq::Outcome Enqueuer::store_or_forward(std::string_view queue, StoredMessage stored,
                                       CoverNumber cover, std::string_view tenant) {
    mq::Message& message = stored.message;
    std::string attributes;
    if (context_.late) {
        attributes = message.attributes;
        const DateMs held_on = context_.calendar().date(context_.held_since);
        mq::append({kLateProperty, "Number", std::to_string(held_on)}, attributes);
        message.attributes = attributes;
    }
    if (must_forward_to_home(queue, message)) {
        message.uid = message.uid != 0 ? message.uid : queue_messages_.new_uid();
        if (cover != 0) {
            return hold_for_leaderless_home(queue, message, cover);
        }
        send_to_set(context_.layout.owner(queue), {queue, mq::Send{{message}}});
        steps::trace_forwarded(context_, message.body, context_.layout.owner(queue));
        return {{}, false, 0, message.uid};
    }
    QueuePart& part = queue_parts_.find_or_create_part(queue, tenant);
    const std::string_view id = deduplication_id_of(message);
    if (const auto first = id.empty() ? std::nullopt : deduplication_ids_.find_id(part.id, id)) {
        ++part.counts.duplicates;
        steps::trace_skipped_copy(context_, message.body, steps::queue_copy(queue),
                                  "its deduplication id is known");
        queue_parts_.mark_changed(part);
        return {{}, true, first->message_number, first->uid};
    }
    const std::uint64_t n = queue_messages_.stage_message(part, stored);
    const std::uint64_t uid = message.uid != 0 ? message.uid : queue_messages_.uid_of(part, n);
    if (!id.empty()) {
        deduplication_ids_.remember_id(DedupWindow::Scope::of(part), id, n, uid);
    }
    return {{}, false, n, uid};
}

// The partner set deduplicates too, because the home will get all held messages at once.
mq::Outcome Enqueuer::hold_for_leaderless_home(std::string_view queue, const mq::Message& message,
                                               CoverNumber cover) {
    const auto scope = DedupWindow::Scope::of(queue_parts_.find_or_create_part(queue));
    const std::string_view id = deduplication_id_of(message);
    if (const auto first = deduplication_ids_.find_id(scope.id, id)) {
        steps::trace_skipped_copy(context_, message.body, steps::queue_copy(queue),
                                  "its deduplication id is known");
        return {{}, true, 0, first->uid};
    }
    deduplication_ids_.remember_id(scope, id, 0, message.uid);
    std::string command;
    mq::encode(CommandHeader{}, {queue, mq::Send{{message}}}, command);
    HintedHandoffHolder(context_, peers_)
        .hold_command(cover, context_.layout.owner(queue), command);
    steps::trace_forwarded(context_, message.body, context_.layout.owner(queue));
    return {{}, false, 0, message.uid};
}

void Enqueuer::record_send_time_and_set(QueuePart& part, GroupId accepted_by) {
    if (std::exchange(part.last_send_accepting_set, accepted_by) != accepted_by) {
        part.last_send_via_other_set_at = part.last_send_at;
    }
    part.last_send_at = std::max({part.last_send_at, context_.now(), context_.held_since});
    queue_parts_.mark_changed(part);
}

// If the send were forwarded, the app's next one could go straight to the queue's home set and
// arrive first.
bool Enqueuer::must_redirect_send_to_home(std::string_view queue, const mq::Send& command) const {
    const QueuePart* part = queue_parts_.find_part(queue);
    return part == nullptr || !part->settings().spread ||
           std::any_of(
               command.messages.begin(), command.messages.end(),
               [&](const mq::Message& message) { return must_forward_to_home(queue, message); });
}

void Enqueuer::apply_send(std::string_view queue, const mq::Send& command, mq::Answer& answer) {
    QueuePart* known = queue_parts_.find_part(queue);
    if (!command.creates && known == nullptr) {
        answer.fault = mq::Fault::kNotFound;
        return;
    }
    if (known == nullptr && !context_.holder_of(command.holder).empty()) {
        if (!queue_parts_.may_create_queue(command.holder)) {
            answer.outcomes.assign(command.messages.size(), {mq::Fault::kTooMany});
            return;
        }
        known = &queue_parts_.find_or_create_part(queue, command.holder);
    }
    if (command.cover != 0) {
        answer.number = context_.layout.self().value();
    } else if (known != nullptr && known->settings().standby && known->settings().ordered) {
        record_send_time_and_set(*known, context_.layout.self());
    }
    std::set<std::string_view> refused_keys;
    answer.outcomes.reserve(command.messages.size());
    for (const mq::Message& message : command.messages) {
        SendVolume alone{0, 0, command.cover};
        const mq::Fault fault = refused_keys.contains(message.key)
                                    ? mq::Fault::kFull
                                    : check_send_limits(queue, message, alone);
        const QueuePart* part = fault == mq::Fault::kNone ? nullptr : queue_parts_.find_part(queue);
        // A repeated send must succeed, even if the first one has filled the queue.
        if (fault == mq::Fault::kNone ||
            (part != nullptr &&
             deduplication_ids_.find_id(part->id, deduplication_id_of(message)))) {
            answer.outcomes.push_back(
                store_or_forward(queue, StoredMessage{message}, command.cover));
            continue;
        }
        answer.outcomes.push_back({fault});
        if (fault == mq::Fault::kFull && part != nullptr && part->settings().ordered &&
            !message.key.empty()) {
            refused_keys.insert(message.key);
        }
    }
}

void Enqueuer::receive_forwarded(std::string_view queue, const mq::Send& command) {
    if (context_.half.for_both && context_.is_ghost(queue)) {
        return;
    }
    for (const mq::Message& message : command.messages) {
        steps::trace_step(context_, message.body, steps::Kind::kApplied, {}, "at its queue's home");
        store_or_forward(queue, StoredMessage{message});
    }
    QueuePart& part = queue_parts_.find_or_create_part(queue);
    if (!part.home_is_full && context_.layout.owns(queue) && !has_capacity(queue, false, {1, 1})) {
        set_home_full(part, true);
        send_to_other_sets({queue, mq::Crowded{true}});
    }
}

void Enqueuer::set_home_full(QueuePart& part, bool full) {
    part.home_is_full = full;
    queue_parts_.mark_changed(part);
    if (full) {
        queues_announced_as_full_.insert(part.name);
    }
}

// A queue stays "full" until a tenth is free, or every message would cause two notices.
void Enqueuer::announce_queues_no_longer_full() {
    std::erase_if(queues_announced_as_full_, [this](const std::string& name) {
        QueuePart* part = queue_parts_.find_part(name);
        if (part == nullptr || !part->home_is_full) {
            return true;
        }
        if (context_.layout.owns(name) &&
            has_capacity(name, false,
                         {1 + part->counts.messages / 10, 1 + part->counts.bytes / 10})) {
            set_home_full(*part, false);
            send_to_other_sets({name, mq::Crowded{false}});
        }
        return !part->home_is_full;
    });
}

void Enqueuer::send_to_set(GroupId set, const mq::Command& command) {
    std::string bytes;
    mq::encode(command, bytes);
    PeerItem item;
    item.kind = PeerItemKind::kQueue;
    item.body = bytes;
    peers_.append(set, item);
}

void Enqueuer::send_to_other_sets(const mq::Command& command) {
    for (const GroupId set : context_.layout.others()) {
        send_to_set(set, command);
    }
}

bool Enqueuer::can_send_to_other_sets() const {
    return std::ranges::all_of(context_.layout.others(),
                               [this](GroupId set) { return peers_.has_room_for_control(set); });
}

}  // namespace causeway::state
