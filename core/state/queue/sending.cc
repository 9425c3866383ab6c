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

void Sending::load() {
    for (const auto& [name, part] : parts_.all()) {
        if (part.home_is_full) {
            full_queues_.insert(name);
        }
    }
}

bool Sending::forwards(std::string_view queue, const mq::Message& message) const {
    if (context_.layout.owns(queue)) {
        return false;
    }
    const Part* part = parts_.find(queue);
    return !deduplication_id_of(message).empty() || (part != nullptr && part->settings().ordered);
}

Sending::Amount Sending::capacity_of(const Part* part) const {
    const StateLimits& limits = context_.meta.limits;
    Amount capacity{limits.queue.messages_max, limits.queue.bytes_max};
    if (part != nullptr) {
        const mq::Settings& settings = part->settings();
        const mq::Counts& counts = part->counts;
        capacity.messages = settings.messages_max != 0 ? settings.messages_max : capacity.messages;
        capacity.bytes = settings.bytes_max != 0 ? settings.bytes_max : capacity.bytes;
        capacity.messages -= std::min(capacity.messages, counts.messages + counts.prepared);
        capacity.bytes -= std::min(capacity.bytes, part->held_bytes());
        capacity.bytes = std::min(capacity.bytes, parts_.capacity_of(*part));
    } else {
        capacity.bytes = std::min(capacity.bytes, parts_.capacity_of_new_queue());
    }
    return capacity;
}

bool Sending::has_capacity(std::string_view queue, bool forwarded, Amount amount) const {
    const Part* part = parts_.find(queue);
    if (forwarded) {
        const GroupId home = context_.layout.owner(queue);
        return (part == nullptr || !part->home_is_full) &&
               (amount.cover != 0 ? Covering(context_, peers_).has_capacity(home, amount.bytes)
                                  : peers_.has_room(home, amount.messages, amount.bytes));
    }
    const Amount capacity = capacity_of(part);
    return amount.messages <= capacity.messages && amount.bytes <= capacity.bytes;
}

mq::Fault Sending::check(std::string_view queue, const mq::Message& message, Amount& before,
                         std::string_view tenant) const {
    const Part* part = parts_.find(queue);
    if (part == nullptr && !parts_.has_capacity(context_.holder_of(tenant))) {
        return mq::Fault::kTooMany;
    }
    const std::uint32_t bytes_max = part == nullptr ? 0 : part->settings().message_bytes_max;
    if (bytes_max != 0 && parse_body(message.body).payload.size() > bytes_max) {
        return mq::Fault::kTooLarge;
    }
    ++before.messages;
    before.bytes += message.bytes();
    const bool forwarded = forwards(queue, message);
    if (const std::string_view id = deduplication_id_of(message);
        !id.empty() && !forwarded && part != nullptr &&
        !ids_.has_capacity(DedupWindow::Scope::of(*part), id)) {
        return mq::Fault::kFull;
    }
    const auto fits = [&] { return has_capacity(queue, forwarded, before); };
    const auto borrows = [&] {
        return peers_.reserves().lend(
            {before.cover != 0 ? PeerChannelReserves::kCovers : PeerChannelReserves::kPeerChannels,
             part == nullptr ? owner_in(tenant) : owner_in(part->settings().holder), queue,
             message.bytes()},
            fits);
    };
    return fits() || (forwarded && borrows()) ? mq::Fault::kNone : mq::Fault::kFull;
}

mq::Outcome Sending::put(std::string_view queue, Stored stored, CoverNumber cover,
                         std::string_view tenant) {
    mq::Message& message = stored.message;
    std::string attributes;
    if (context_.late) {
        attributes = message.attributes;
        const DateMs held_on = context_.calendar().date(context_.held_since);
        mq::append({kLateProperty, "Number", std::to_string(held_on)}, attributes);
        message.attributes = attributes;
    }
    if (forwards(queue, message)) {
        message.uid = message.uid != 0 ? message.uid : messages_.new_uid();
        if (cover != 0) {
            return hold_for_home(queue, message, cover);
        }
        send_to(context_.layout.owner(queue), {queue, mq::Send{{message}}});
        steps::forwarded(context_, message.body, context_.layout.owner(queue));
        return {{}, false, 0, message.uid};
    }
    Part& part = parts_.open(queue, tenant);
    const std::string_view id = deduplication_id_of(message);
    if (const auto first = id.empty() ? std::nullopt : ids_.find(part.id, id)) {
        ++part.counts.duplicates;
        steps::spared(context_, message.body, steps::queue(queue), "its deduplication id is known");
        parts_.mark_dirty(part);
        return {{}, true, first->n, first->uid};
    }
    const std::uint64_t n = messages_.stage(part, stored);
    const std::uint64_t uid = message.uid != 0 ? message.uid : messages_.uid_of(part, n);
    if (!id.empty()) {
        ids_.add(DedupWindow::Scope::of(part), id, n, uid);
    }
    return {{}, false, n, uid};
}

// The partner set deduplicates too, because the home will get all held messages at once.
mq::Outcome Sending::hold_for_home(std::string_view queue, const mq::Message& message,
                                   CoverNumber cover) {
    const auto scope = DedupWindow::Scope::of(parts_.open(queue));
    const std::string_view id = deduplication_id_of(message);
    if (const auto first = ids_.find(scope.id, id)) {
        steps::spared(context_, message.body, steps::queue(queue), "its deduplication id is known");
        return {{}, true, 0, first->uid};
    }
    ids_.add(scope, id, 0, message.uid);
    std::string command;
    mq::encode(CommandHeader{}, {queue, mq::Send{{message}}}, command);
    Covering(context_, peers_).hold(cover, context_.layout.owner(queue), command);
    steps::forwarded(context_, message.body, context_.layout.owner(queue));
    return {{}, false, 0, message.uid};
}

void Sending::note_send(Part& part, GroupId by) {
    if (std::exchange(part.sent_by, by) != by) {
        part.other_set_sent_at = part.sent_at;
    }
    part.sent_at = std::max({part.sent_at, context_.now(), context_.held_since});
    parts_.mark_dirty(part);
}

// If the send were forwarded, the app's next one could go straight to the home and overtake it.
bool Sending::needs_home(std::string_view queue, const mq::Send& command) const {
    const Part* part = parts_.find(queue);
    return part == nullptr || !part->settings().spread ||
           std::any_of(command.messages.begin(), command.messages.end(),
                       [&](const mq::Message& message) { return forwards(queue, message); });
}

void Sending::send(std::string_view queue, const mq::Send& command, mq::Answer& answer) {
    Part* known = parts_.find(queue);
    if (!command.creates && known == nullptr) {
        answer.fault = mq::Fault::kNotFound;
        return;
    }
    if (known == nullptr && !context_.holder_of(command.holder).empty()) {
        if (!parts_.has_capacity(command.holder)) {
            answer.outcomes.assign(command.messages.size(), {mq::Fault::kTooMany});
            return;
        }
        known = &parts_.open(queue, command.holder);
    }
    if (command.cover != 0) {
        answer.number = context_.layout.self().value();
    } else if (known != nullptr && known->settings().standby && known->settings().ordered) {
        note_send(*known, context_.layout.self());
    }
    std::set<std::string_view> refused_keys;
    answer.outcomes.reserve(command.messages.size());
    for (const mq::Message& message : command.messages) {
        Amount alone{0, 0, command.cover};
        const mq::Fault fault =
            refused_keys.contains(message.key) ? mq::Fault::kFull : check(queue, message, alone);
        const Part* part = fault == mq::Fault::kNone ? nullptr : parts_.find(queue);
        // A repeated send must succeed, even if the first one has filled the queue.
        if (fault == mq::Fault::kNone ||
            (part != nullptr && ids_.find(part->id, deduplication_id_of(message)))) {
            answer.outcomes.push_back(put(queue, Stored{message}, command.cover));
            continue;
        }
        answer.outcomes.push_back({fault});
        if (fault == mq::Fault::kFull && part != nullptr && part->settings().ordered &&
            !message.key.empty()) {
            refused_keys.insert(message.key);
        }
    }
}

void Sending::receive_forwarded(std::string_view queue, const mq::Send& command) {
    if (context_.half.for_both && context_.is_ghost(queue)) {
        return;
    }
    for (const mq::Message& message : command.messages) {
        steps::note(context_, message.body, steps::Kind::kApplied, {}, "at its queue's home");
        put(queue, Stored{message});
    }
    Part& part = parts_.open(queue);
    if (!part.home_is_full && context_.layout.owns(queue) && !has_capacity(queue, false, {1, 1})) {
        set_home_full(part, true);
        broadcast({queue, mq::Crowded{true}});
    }
}

void Sending::set_home_full(Part& part, bool full) {
    part.home_is_full = full;
    parts_.mark_dirty(part);
    if (full) {
        full_queues_.insert(part.name);
    }
}

// A queue stays "full" until a tenth is free, or every message would cause two notices.
void Sending::end_entry() {
    std::erase_if(full_queues_, [this](const std::string& name) {
        Part* part = parts_.find(name);
        if (part == nullptr || !part->home_is_full) {
            return true;
        }
        if (context_.layout.owns(name) &&
            has_capacity(name, false,
                         {1 + part->counts.messages / 10, 1 + part->counts.bytes / 10})) {
            set_home_full(*part, false);
            broadcast({name, mq::Crowded{false}});
        }
        return !part->home_is_full;
    });
}

void Sending::send_to(GroupId set, const mq::Command& command) {
    std::string bytes;
    mq::encode(command, bytes);
    PeerItem item;
    item.kind = PeerItemKind::kQueue;
    item.body = bytes;
    peers_.append(set, item);
}

void Sending::broadcast(const mq::Command& command) {
    for (const GroupId set : context_.layout.others()) {
        send_to(set, command);
    }
}

bool Sending::can_broadcast() const {
    const std::vector<GroupId>& others = context_.layout.others();
    return std::all_of(others.begin(), others.end(),
                       [this](GroupId set) { return peers_.has_room_for_control(set); });
}

}  // namespace causeway::state
