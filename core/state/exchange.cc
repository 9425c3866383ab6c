#include "core/state/exchange.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/message/side_records.h"
#include "core/state/table/hinted_handoff_holder.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// Acknowledged items removed with the command itself; the rest goes to the work list.
constexpr std::uint32_t kTrimAtOnce = 1024;
// From level 21 on, a whole window of the sender is removed besides.
constexpr std::uint64_t kWindowItems = 32 * kBatchItemsMax;

}  // namespace

ResultCode Exchange::set_layout(const SetLayout& command) {
    // Every new leader proposes the layout that the cluster was founded with.
    if (!context_.split.child && context_.layout.set(command, context_.kv)) {
        fit();
    }
    return ResultCode::kOk;
}

void Exchange::fit() {
    if (sessions_.table.size() != 0) {
        WorkItem item;
        item.kind = WorkItem::Kind::kFit;
        work_.add(std::move(item));
    }
}

// A deletion is never refused, so it leaves out a set whose channel has no room even for this.
void Exchange::on_device_deleted(std::string_view device) {
    shadows_.erase_device_rows(device);
    if (context_.below_level_22() || device.empty() || is_side_record(device)) {
        return;
    }
    sessions_.wills.cancel_wills_of_device(device);
    PeerItem item;
    item.kind = PeerItemKind::kDeviceDeleted;
    item.body = device;
    for (const GroupId set : context_.layout.others()) {
        if (peers_.has_room_for_control(set)) {
            peers_.append(set, item);
        }
    }
}

ResultCode Exchange::accept(const PeerItems& command, std::string& answer) {
    Peer* peer = command.from == context_.layout.self() ? nullptr : peers_.open(command.from);
    if (peer == nullptr) {
        return ResultCode::kInvalid;
    }
    ResultCode code = ResultCode::kOk;
    if (command.first > peer->accepted + 1 &&
        !(peer->accepted == 0 && CAUSEWAY_BUG(kChildOvertakesMark))) {
        code = ResultCode::kResync;
    } else {
        ByteReader in(command.items);
        std::uint64_t n = 0;
        std::string_view item;
        ApplyCostMeter* meter = context_.out->meter;
        const std::uint64_t spent_before = meter == nullptr ? 0 : meter->total_cost;
        std::uint64_t count = 0;
        while (next_peer_item(in, n, item)) {
            if (n > peer->accepted) {
                ++count;
                peer->accepted = n;
                ++context_.counters().peer.accepted;
                apply(command.from, item);
            }
        }
        if (meter != nullptr && count != 0) {
            meter->item_costs[command.from] = (meter->total_cost - spent_before) / count;
        }
        code = in.failed() ? ResultCode::kInvalid : code;
        peers_.mark(*peer);
    }
    ByteWriter(answer).varint(splitting_.last_peer_item_to_acknowledge(*peer));
    return code;
}

void Exchange::apply(GroupId from, std::string_view bytes) {
    PeerItem item;
    Counters& counters = context_.counters();
    if (!decode(bytes, item)) {
        ++counters.peer.invalid;
        context_.lose(Loss::kUnreadable, std::to_string(from.value()));
        return;
    }
    if (context_.has_expired(context_.calendar().time_of(item.expires_at))) {
        ++counters.peer.expired;
        context_.note_expiry(ExpiryCause::kMessage, item.topic, item.qos == 0 ? 0 : 1);
        steps::trace_step(context_, item.body, steps::Kind::kExpired, {},
                          "on the way between two sets");
        // Even one that is over replaces the retained message before it.
        if (item.served.groups && item.retain && context_.layout.owns(item.topic)) {
            publisher_.peer_publish(outgoing_of(item, context_.calendar(), context_.now()), true);
        }
        return;
    }
    ++counters.peer.done;
    splitting_.note_item_from_split_peer(from, item.kind);
    if (item.kind == PeerItemKind::kShortage) {
        shortages_.receive_shortage(from, item.body);
    } else if (item.kind == PeerItemKind::kSpread) {
        spreading_.receive_notice(from, item.body);
    } else if (!is_for_other_half(item)) {
        steps::trace_arrived(context_, item.body, from);
        perform(from, item);
    }
    context_.half.for_both = false;
}

bool Exchange::is_for_other_half(const PeerItem& item) const {
    if (!context_.half.for_both) {
        return false;
    }
    if (item.kind == PeerItemKind::kGroup && !CAUSEWAY_BUG(kBothTakeShared)) {
        return context_.half.child != (context_.layout.owner(item.topic) == context_.split.child);
    }
    return item.kind == PeerItemKind::kPublish && context_.is_ghost(item.topic);
}

void Exchange::perform(GroupId from, const PeerItem& item) {
    Outgoing message = outgoing_of(item, context_.calendar(), context_.now());
    message.will = item.will && !context_.below_level_12();
    switch (item.kind) {
        case PeerItemKind::kMessage:
            sessions_.fanout.deliver_locally(message);
            break;
        case PeerItemKind::kPublish:
            publisher_.peer_publish(message, item.served.all);
            break;
        case PeerItemKind::kInterestAdd:
            sessions_.subscription_index.add_interest(from, item.filter, item.qos0_only);
            break;
        case PeerItemKind::kInterestDrop:
            sessions_.subscription_index.drop_interest(from, item.filter);
            break;
        case PeerItemKind::kRetainedAsk:
        case PeerItemKind::kPageAsk:
            replays_.receive_page_request(from, item);
            break;
        case PeerItemKind::kPage:
            replays_.receive_page(from, item);
            break;
        case PeerItemKind::kMark:
            sessions_.deferred_replies.receive_barrier(from, item);
            break;
        case PeerItemKind::kMarkPassed:
            sessions_.deferred_replies.receive_barrier_reply(from, item);
            break;
        case PeerItemKind::kPresenceAsk:
            if (Group* group = sessions_.subscription_groups.find(item.filter)) {
                sessions_.shared_subscriber_counts.force_resend(*group);
            }
            break;
        case PeerItemKind::kPresence:
            sessions_.shared_subscriptions.receive_counts(from, item.filter, item.presence);
            break;
        case PeerItemKind::kQueue:
            queues_.receive_from_peer(item.body);
            break;
        case PeerItemKind::kStreaming:
            streams_.receive_from_peer(from, item.body);
            break;
        case PeerItemKind::kObservation:
            keys_.apply_observation(item.body, item.from_event);
            break;
        case PeerItemKind::kShadow:
            shadows_.receive_from_peer(item.body, item.from_event);
            break;
        case PeerItemKind::kDeviceDeleted:
            sessions_.wills.cancel_wills_of_device(item.body);
            break;
        case PeerItemKind::kGroup:
            sessions_.shared_subscriptions.deliver_to_group(item.filter, message, item.passed);
            break;
        case PeerItemKind::kRetained:
            sessions_.inboxes.deliver_retained_from_peer(item.session, item.filter, message);
            break;
        case PeerItemKind::kSplit:
            shortages_.copy_shortage_to_child(from,
                                              GroupId(static_cast<std::uint32_t>(item.session)));
            split_observer_.receive_split_mark(from,
                                               GroupId(static_cast<std::uint32_t>(item.session)));
            break;
        case PeerItemKind::kSplitReady:
            split_observer_.receive_split_interests_complete(from);
            break;
        case PeerItemKind::kOutboxClear:
            outboxes_.take_clear(from, item.body);
            break;
        case PeerItemKind::kCovered:
            hand_back_.receive_held_command(from, item.body);
            break;
        case PeerItemKind::kCoverEnd:
            hand_back_.receive_cover_end(from, item.session);
            break;
        default:  // apply() has done all that there is to do
            break;
    }
}

ResultCode Exchange::acknowledged(const PeerAcked& command, std::string& answer) {
    if (peers_.find(command.set) == nullptr) {
        return ResultCode::kNotFound;
    }
    Peer& peer = *peers_.open(command.set);
    if (command.upto > peer.tail) {
        return ResultCode::kInvalid;
    }
    if (split_observer_.is_half_of_observed_split(command.set)) {
        advance(*peers_.open(context_.split.parent),
                split_observer_.on_split_half_acknowledged(command));
    }
    if (!context_.split.observes_split_of(command.set)) {
        advance(peer, command.upto);
    }
    ByteWriter(answer).varint(peer.acked);
    return ResultCode::kOk;
}

void Exchange::advance(Peer& peer, std::uint64_t upto) {
    if (upto <= peer.acked) {
        return;
    }
    const bool trimming = peer.trimmed < peer.acked;
    const auto newly = static_cast<std::uint32_t>(std::min(upto - peer.acked, kWindowItems));
    peers_.acknowledge(peer, upto);
    bool more = false;
    if (!context_.below_level_21()) {
        peers_.trim(peer, kTrimAtOnce + newly, more);
    } else if (!trimming) {
        peers_.trim(peer, kTrimAtOnce, more);
    }
    if (more && !trimming) {
        WorkItem trim;
        trim.kind = WorkItem::Kind::kTrim;
        trim.set = peer.set;
        work_.add(std::move(trim));
    }
    sessions_.deferred_replies.on_peer_applied(peer.set, upto);
    if (HintedHandoffHolder::should_end_cover(peer)) {
        spreading_.send_newest_refusals(peer.set);
        HintedHandoffHolder(context_, peers_).end_cover(peer);
    }
    wake(peer.set);
}

std::uint32_t Exchange::trim_slice(const WorkItem& item, std::uint32_t budget, bool& more) {
    more = false;
    if (peers_.find(item.set) == nullptr) {
        return 1;
    }
    const std::uint32_t done = peers_.trim(*peers_.open(item.set), budget, more);
    wake(item.set);
    return done;
}

// What waited for room in the stream goes on.
void Exchange::wake(GroupId set) {
    if (!peers_.crowded(set)) {
        work_.wake(set);
    }
}

}  // namespace causeway::state
