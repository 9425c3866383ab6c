#include "core/state/session/deferred_replies.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/message/still_waiting.h"

namespace causeway::state {
namespace {

constexpr char kUnspecifiedError = '\x80';

// During a split, the gateway may know of the child before this set does, or after it.
std::vector<GroupId> sets_for_barrier(const Barrier& command, const Context& context) {
    const std::vector<GroupId>& others = context.layout.others();
    std::vector<GroupId> sets(command.sets.begin(), command.sets.end());
    for (const GroupId set : command.sets) {
        if (context.split.observes_split_of(set)) {
            sets.push_back(context.split.child);
        } else if (!context.below_level_12() && set != context.layout.self() &&
                   !std::ranges::binary_search(others, set)) {
            return others;
        }
    }
    return sets;
}

}  // namespace

ResultCode DeferredReplies::defer_until_wills_applied(const Open& command,
                                                      const CommandHeader& header,
                                                      const std::string& answer) {
    PeerItemRefs awaited_items = peer_channels_.wills_of(command.client_id);
    if (awaited_items.empty() || !interests_.may_wait(false)) {
        return ResultCode::kOk;
    }
    const Session& session = *session_table_.find_by_client_id(command.client_id);
    WaitingSubscribe waiting;
    waiting.id = interests_.next_id();
    waiting.session = session.id;
    waiting.nonce = session.nonce;
    waiting.epoch = session.epoch;
    waiting.seq = header.seq;
    waiting.detail = answer;
    if (!context_.below_level_12() && !CAUSEWAY_BUG(kWillOnlyToItsSet)) {
        // A will for both halves of a split needs a mark to the child, which is the last set.
        if (const SplitRow& split = context_.split;
            awaited_items.back().set != split.child &&
            std::ranges::any_of(awaited_items, [&](const PeerItemRef& will) {
                return split.is_for_both_halves(will.set, will.item_number);
            })) {
            awaited_items.push_back({split.child, split.last_item_for_both_halves + 1});
        }
        const auto same_set = [](const PeerItemRef& a, const PeerItemRef& b) {
            return a.set == b.set;
        };
        // This keeps the last will to each set.
        std::reverse(awaited_items.begin(), awaited_items.end());
        awaited_items.erase(std::unique(awaited_items.begin(), awaited_items.end(), same_set),
                            awaited_items.end());
        for (PeerItemRef& will : awaited_items) {
            will.item_number = send_barrier_to_set(will.set, command.client_id, waiting.id) != 0
                                   ? kUntilPassed
                                   : will.item_number;
        }
    }
    defer_reply(std::move(waiting), std::move(awaited_items));
    return ResultCode::kLater;
}

ResultCode DeferredReplies::apply_barrier(const Barrier& command, const CommandHeader& header) {
    if (context_.below_level_12()) {
        return ResultCode::kInvalid;
    }
    PeerItemRefs awaited_items;
    for (const GroupId set : sets_for_barrier(command, context_)) {
        if (interests_.may_wait(false) &&
            std::ranges::binary_search(context_.layout.others(), set)) {
            if (const std::uint64_t item_number = send_barrier_to_set(set, command.client_id, 0);
                item_number != 0) {
                awaited_items.push_back(PeerItemRef{set, item_number});
            }
        }
    }
    if (awaited_items.empty()) {
        return ResultCode::kOk;
    }
    WaitingSubscribe waiting;
    waiting.session = header.stream;
    waiting.seq = header.seq;
    defer_reply(std::move(waiting), std::move(awaited_items));
    return ResultCode::kLater;
}

ResultCode DeferredReplies::defer_until_owner_has_retained(const Publish& publish,
                                                           const CommandHeader& header) {
    if (!interests_.publish_may_wait() || CAUSEWAY_BUG(kRetainedAnsweredAtHome)) {
        return ResultCode::kOk;
    }
    const GroupId owner = context_.layout.owner(publish.topic);
    const Peer* channel = peer_channels_.find(owner);
    if (channel == nullptr ||
        channel->acked == channel->tail) {  // The owner has this repeated publish already.
        return ResultCode::kOk;
    }
    WaitingSubscribe waiting;
    waiting.session = header.stream;
    waiting.seq = header.seq;
    defer_reply(std::move(waiting), {PeerItemRef{owner, channel->tail}});
    return ResultCode::kLater;
}

std::uint64_t DeferredReplies::send_barrier_to_set(GroupId set, std::string_view client_id,
                                                   std::uint64_t waiting_id) {
    PeerItem item;
    item.kind = PeerItemKind::kMark;
    item.client_id = client_id;
    item.session = waiting_id;
    return peer_channels_.has_room_for_control(set) ? peer_channels_.append(set, item) : 0;
}

void DeferredReplies::defer_reply(WaitingSubscribe waiting, PeerItemRefs awaited_items) {
    waiting.id = waiting.id == 0 ? interests_.next_id() : waiting.id;
    waiting.deadline = context_.now() + kSubscribeWaitMs;
    if (waiting.detail.empty()) {
        waiting.detail.push_back('\0');  // The row needs one byte of detail for each filter.
    }
    waiting.filters.push_back(WaitingFilter{0, {}, std::move(awaited_items)});
    interests_.wait(std::move(waiting));
}

void DeferredReplies::receive_barrier(GroupId from, const PeerItem& mark) {
    if (mark.session == 0) {
        return;
    }
    // A will in the channel back to the asking set precedes the answer anyway, so it is skipped.
    PeerItemRefs awaited_items = peer_channels_.wills_of(mark.client_id);
    awaited_items.erase(std::remove_if(awaited_items.begin(), awaited_items.end(),
                                       [&](const PeerItemRef& one) {
                                           return one.set == from &&
                                                  !context_.split.is_for_both_halves(
                                                      from, one.item_number);
                                       }),
                        awaited_items.end());
    if (awaited_items.empty() || !interests_.may_wait(false)) {
        send_barrier_reply(from, mark.session);
        return;
    }
    WaitingSubscribe waiting;
    waiting.session = mark.session;
    waiting.nonce = from.value();
    defer_reply(std::move(waiting), std::move(awaited_items));
}

void DeferredReplies::send_barrier_reply(GroupId set, std::uint64_t waiting_id) {
    PeerItem item;
    item.kind = PeerItemKind::kMarkPassed;
    item.session = waiting_id;
    if (peer_channels_.has_room_for_control(set)) {
        peer_channels_.append(set, item);
    }
}

void DeferredReplies::receive_barrier_reply(GroupId from, const PeerItem& passed) {
    if (const auto open = interests_.passed(from, passed.session)) {
        send_reply(*open);
    }
}

void DeferredReplies::on_peer_applied(GroupId set, std::uint64_t last_applied) {
    for (const WaitingSubscribe& waiting : interests_.acknowledged(set, last_applied)) {
        send_reply(waiting);
    }
}

bool DeferredReplies::is_still_connected(const WaitingSubscribe& waiting,
                                         const Session& session) const {
    return session.connection.attached && session.epoch == waiting.epoch &&
           command_channels_.alive(session.stream);
}

void DeferredReplies::send_reply(const WaitingSubscribe& waiting) {
    if (waiting.epoch == 0) {
        const auto stream = static_cast<StreamId>(waiting.session);
        if (waiting.nonce != 0) {
            send_barrier_reply(GroupId(static_cast<std::uint32_t>(waiting.nonce)), waiting.session);
        } else if (command_channels_.alive(stream)) {
            context_.out->stream(stream).settled.push_back(Settled{0, 0, waiting.seq, {}});
        }
        return;
    }
    Session* session = session_table_.find(waiting.session);
    if (session == nullptr) {
        return;
    }
    for (const WaitingFilter& filter : waiting.filters) {
        subscriptions_.confirm_subscription(*session, filter.filter, waiting.id);
    }
    if (is_still_connected(waiting, *session)) {
        context_.out->stream(session->stream)
            .settled.push_back(Settled{waiting.nonce, waiting.epoch, waiting.seq, waiting.detail});
    }
}

// A subscription that other sets have still not applied is refused and rolled back. It stays if a
// newer SUBSCRIBE waits for it, or if its connection is gone, as if the answer had been lost.
std::uint32_t DeferredReplies::on_wait_timeout(std::uint64_t id) {
    std::optional<WaitingSubscribe> waiting = interests_.expired(id);
    if (!waiting) {
        return 1;
    }
    Session* session = session_table_.find(waiting->session);
    const bool asks = session != nullptr && is_still_connected(*waiting, *session);
    const std::uint64_t items = interests_.items_before(*waiting);
    // The timeout starts anew while other sets keep applying the peer items ahead of this one, as
    // that shows that they are alive.
    if (waiting->items_before == kSubackWaitNotStarted ||
        (asks && items != 0 && items < waiting->items_before)) {
        if (asks) {
            context_.out->stream(session->stream)
                .settled.push_back(Settled{waiting->nonce, waiting->epoch, waiting->seq,
                                           std::string(kStillWaiting)});
        }
        waiting->items_before = items;
        waiting->deadline = context_.now() + kSubscribeWaitMs;
        interests_.wait(std::move(*waiting));
        // A gateway closes a client that receives nothing for 10 s. So one step renews all waits,
        // or the waits of one client would delay another's for dozens of steps.
        return context_.below_level_21() ? 1 : 0;
    }
    if (asks) {
        for (const WaitingFilter& filter : waiting->filters) {
            if (filter.filter.empty() || interests_.applied(filter)) {
                continue;  // An OPEN is never refused because its wait timed out.
            }
            waiting->detail[filter.at] = kUnspecifiedError;
            ++context_.counters().subscribes_timed_out;
            subscriptions_.roll_back_subscription(*session, filter.filter, id);
        }
    }
    send_reply(*waiting);
    return 1;
}

}  // namespace causeway::state
