#include "core/state/session/subscribe.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/message/session_queues.h"
#include "core/message/topic.h"
#include "core/queue/name.h"
#include "core/state/session/tenants.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

constexpr char kQuotaExceededCode = '\x97';
constexpr char kNoSubscriptionExisted = '\x11';

// A session from level 0 may have any filter under the prefix, and any number of them.
SessionQueues queues_of(Session& session) {
    SessionQueues all;
    for (auto at = session.subscriptions.lower_bound(kQueuePrefix);
         at != session.subscriptions.end() && is_queue_filter(at->filter); ++at) {
        const std::string_view name = queue_of_filter(at->filter);
        if (is_queue_name(name) && all.queues.size() < kSessionQueuesMax) {
            all.queues.push_back({name, at->identifier, std::min<std::uint8_t>(at->qos, 1)});
        }
    }
    if (const Inbox* inbox = session.inbox.get()) {
        all.first = inbox->cursor + 1;
        if (!inbox->in_flight.empty()) {
            all.first = std::min(all.first, inbox->in_flight.front().n);
        }
        all.last = inbox->pushed;
    }
    return all;
}

// Sessions without an owner count as one more owner, whose members are their client ids.
std::string waiter_of(const Session& session) {
    return session.holder != nullptr ? device_key_of(session)
                                     : "/" + session.client_id.substr(0, kRecordKeyBytesMax);
}

// A set applies its items in order, so a wait needs only the last.
void keep_last_for_each_set(const PeerItemRefs& newer, PeerItemRefs& kept) {
    for (const PeerItemRef& item : newer) {
        const auto same = std::ranges::find(kept, item.set, &PeerItemRef::set);
        (same == kept.end() ? kept.emplace_back() : *same) = item;
    }
}

}  // namespace

bool Subscriptions::is_queue_subscription(std::string_view filter) const {
    return is_queue_filter(filter) && !context_.below_level_3();
}

void Subscriptions::append_queue_filters(Session& session, std::string& answer) const {
    if (!context_.below_level_3()) {
        encode(queues_of(session), answer);
    }
}

void Subscriptions::append_resumed_subscriptions(Session& session, std::string& answer) const {
    if (context_.below_level_22()) {
        return append_queue_filters(session, answer);
    }
    SessionQueues all = queues_of(session);
    for (auto at = session.subscriptions.lower_bound(std::string_view("$share/"));
         at != session.subscriptions.end() && is_shared_filter(at->filter) &&
         all.shared.size() < kSharedSubscriptionsMax;
         ++at) {
        all.shared.push_back({at->filter, at->qos});
    }
    all.is_gateway = session.login.is_gateway;
    encode(all, answer);
}

bool Subscriptions::load() {
    bool ok = true;
    const std::string prefix = key_of(Table::kSubscription);
    context_.kv.scan(
        prefix, after_prefix(prefix), [&](std::string_view key, std::string_view value) {
            Session* session =
                session_table_.find_including_moved_by_split(ByteReader(key.substr(1)).key_u64());
            Subscription subscription;
            subscription.filter = std::string(key.substr(9));
            ok = session != nullptr && decode(value, subscription);
            if (ok) {
                subscription_index_.add_subscription(*session, subscription);
                filter_folds_.add_subscription(*session, subscription);
                session->subscriptions.insert(std::move(subscription));
            }
            return ok;
        });
    return ok;
}

ResultCode Subscriptions::subscribe(const Subscribe& command, const CommandHeader& header,
                                    std::string& answer) {
    Session* session = session_table_.find_by_connection(command.epoch, header.stream);
    if (session == nullptr) {
        return ResultCode::kStale;
    }
    WaitingSubscribe waiting;
    waiting.session = session->id;
    waiting.nonce = session->nonce;
    waiting.epoch = session->epoch;
    waiting.seq = header.seq;
    PeerItemRefs retained_asks;
    for (const SubscriptionRequest& request : command.filters) {
        const char code = subscribe_to_filter(*session, request, waiting, retained_asks);
        waiting.detail.push_back(code);
    }
    if (std::any_of(
            command.filters.begin(), command.filters.end(),
            [this](const SubscriptionRequest& one) { return is_queue_subscription(one.filter); })) {
        append_queue_filters(*session, waiting.detail);
    }
    answer = waiting.detail;
    const bool awaits_interests = !waiting.filters.empty();
    // What is published after the SUBACK then comes behind the retained messages. Without a filter,
    // this part of the wait refuses nothing when its time is over.
    if (!retained_asks.empty() && !context_.below_level_22() &&
        (awaits_interests || interests_.retained_asks_may_wait())) {
        waiting.filters.push_back(WaitingFilter{0, {}, std::move(retained_asks)});
    }
    if (waiting.filters.empty() || CAUSEWAY_BUG(kSubackBeforeInterest)) {
        return ResultCode::kOk;
    }
    if (!awaits_interests) {
        waiting.id = interests_.next_id();
        waiting.deadline = context_.now() + kRetainedAsksWaitMs;
    } else if (context_.below_level_21()) {
        waiting.deadline = context_.now() + kSubscribeWaitMs;
    } else {
        waiting.deadline = context_.now() + kSubackWaitFirstCheckMs;
        waiting.items_before = kSubackWaitNotStarted;
    }
    interests_.wait(std::move(waiting));
    return ResultCode::kLater;
}

char Subscriptions::subscribe_to_filter(Session& session, const SubscriptionRequest& request,
                                        WaitingSubscribe& waiting, PeerItemRefs& retained_asks) {
    auto& held = session.subscriptions;
    const auto same = held.lower_bound(request.filter);
    const bool is_new = same == held.end() || same->filter != request.filter;
    const bool queue = is_queue_subscription(request.filter);
    const bool full =
        is_new && (held.size() >= context_.meta.limits.subscriptions_per_session_max +
                                      (session.login.is_gateway ? kSubDeviceSubscriptionsMax : 0) ||
                   (queue && queues_of(session).queues.size() >= kSessionQueuesMax));
    const bool across =
        !queue && context_.layout.shared() && !context_.reached(request.filter).empty();
    const bool hinted = context_.layout.shared() && routing_hints_.needs_hint(request.filter);
    if ((across || hinted) && waiting.holder.empty() && !context_.below_level_21()) {
        waiting.holder = waiter_of(session);
    }
    if (full || ((across || hinted) && !interests_.admit(request.filter, hinted, waiting.holder))) {
        return kQuotaExceededCode;
    }
    if (!is_new) {  // [MQTT-3.8.4-3]
        // Not unsubscribe_from_filter(): other sets need not hear of it.
        subscription_index_.remove_subscription(session, request.filter);
        if (request.qos == 0) {
            keep_order_on_qos_downgrade(session, *same);
        }
    }
    Subscription subscription{std::string(request.filter),
                              request.identifier,
                              request.qos,
                              request.no_local,
                              request.retain_as_published,
                              0};
    subscription.folded = !is_new && same->folded;
    if (is_new) {
        filter_folds_.add_subscription(session, subscription);
    }
    const bool shared = is_shared_filter(request.filter);
    // Others get what a member leaves behind, and a wildcard may match more than memory holds.
    const bool needs_inbox = context_.below_level_21() ? shared && !session.connection.direct
                                                       : shared || has_wildcard(request.filter);
    if (needs_inbox && request.qos != 0) {
        inbox_store_.ensure_inbox(session);
    }
    const bool alone = across && !subscription_index_.has_local_subscription(request.filter);
    // In one step with remove_subscription(), so that no message falls between [MQTT-3.8.4-4].
    subscription_index_.add_subscription(session, subscription);
    PeerItemRefs on = announce_interest(session, subscription, across, alone);
    // Retain handling: 0 always, 1 only for a new subscription, 2 never («MQTT 5.0 §3.8.3.1»).
    // [MQTT-3.3.1-9] [MQTT-3.3.1-10] [MQTT-3.3.1-11]
    const bool wanted = request.retain_handling == 0 || (request.retain_handling == 1 && is_new);
    if (wanted && !shared && !queue) {
        const PeerItemRefs asks = ask_peers_for_retained(session, request);
        // Otherwise a message that is retained just after the SUBACK would come twice.
        if (is_new && subscription.folded) {
            on.insert(on.end(), asks.begin(), asks.end());
        }
        keep_last_for_each_set(asks, retained_asks);
    }
    if (!on.empty()) {
        waiting.id = waiting.id == 0 ? interests_.next_id() : waiting.id;
        // A repeat whose wait runs out must not take back what was granted before.
        const bool granted = !is_new && same->waiting == 0 && !context_.below_level_21();
        subscription.waiting = granted ? 0 : waiting.id;
        waiting.filters.push_back(WaitingFilter{static_cast<std::uint32_t>(waiting.detail.size()),
                                                std::string(request.filter), std::move(on)});
    }
    store_subscription_row(session, subscription);
    held.insert(is_new ? same : held.erase(same), std::move(subscription));
    if (shared) {
        shared_subscriptions_.reassign_messages_of_offline_members(request.filter, &session);
    }
    drop_notices_.on_subscribed(session, request.filter);
    rule_events_.emit_subscription_event(EventKind::kSessionSubscribed, session, request.filter,
                                   request.qos);
    return static_cast<char>(request.qos);
}

PeerItemRefs Subscriptions::announce_interest(const Session& session, const Subscription& held,
                                              bool across, bool alone) {
    PeerItemRefs on;
    const auto await = [&on](const PeerItemRefs& more) {
        on.insert(on.end(), more.begin(), more.end());
    };
    if (const Session* other =
            alone ? nullptr : filter_folds_.unfold_other_subscription(held.filter, session)) {
        store_subscription_row(*other, *subscription_of(*other, held.filter));
    }
    if (across) {
        const std::string fold = filter_folds_.fold_and_announce(session, held);
        if (fold.empty()) {
            interests_.add(held.filter, held.qos, alone);
        }
        on = interests_.outstanding(fold.empty() ? held.filter : fold);
    }
    if (across && is_shared_filter(held.filter)) {
        await(shared_subscriptions_.on_subscriber_joined(held.filter));
    }
    if (routing_hints_.needs_hint(held.filter)) {
        const std::string hint = routing_hints_.add_filter(held.filter, held.qos);
        await(CAUSEWAY_BUG(kSubackBeforeHint) ? PeerItemRefs{} : interests_.outstanding(hint));
    }
    return on;
}

void Subscriptions::keep_order_on_qos_downgrade(Session& session, const Subscription& held) {
    if (held.qos != 0 && has_backlog(session) && !context_.below_level_21()) {
        session.lowered = true;
        session_table_.mark_changed(session);
    }
}

void Subscriptions::store_subscription_row(const Session& session,
                                           const Subscription& subscription) {
    std::string value;
    encode(subscription, value);
    context_.kv.put(key_of(Table::kSubscription, session.id, subscription.filter), value);
}

// From this set by the work list; from others by a question behind the interest in their stream, so
// that no message falls between the two.
PeerItemRefs Subscriptions::ask_peers_for_retained(const Session& session,
                                             const SubscriptionRequest& request) {
    work_list_.forget_replay(session.id, request.filter);  // this one begins anew
    WorkItem replay;
    replay.kind = WorkItem::Kind::kReplay;
    replay.id = session.id;
    replay.text = std::string(request.filter);
    replay.identifier = request.identifier;
    replay.options = request.qos;
    const bool in_pages = !context_.below_level_12();
    if (in_pages) {
        requested_replays_.push_back(std::move(replay));
    } else {
        work_list_.add(std::move(replay));
    }
    if (!context_.layout.shared()) {
        return {};
    }
    PeerItem ask;
    ask.kind = in_pages ? PeerItemKind::kPageAsk : PeerItemKind::kRetainedAsk;
    ask.session = session.id;
    ask.filter = request.filter;
    PeerItemRefs asks;
    for (const GroupId set : context_.layout.reached(request.filter)) {
        asks.push_back({set, peer_channels_.append(set, ask)});
    }
    return asks;
}

void Subscriptions::unsubscribe_from_filter(Session& session, SubscriptionSet::iterator at) {
    audiences_.leave(session);
    subscription_index_.remove_subscription(session, at->filter);
    const auto ended = session.subscriptions.extract(at);  // the inbox stays [MQTT-3.10.4-3]
    const std::string& filter = ended.value().filter;
    context_.kv.erase(key_of(Table::kSubscription, session.id, filter));
    work_list_.forget_replay(session.id, filter);
    if (is_shared_filter(filter) && !context_.is_ghost(session.client_id)) {
        shared_subscriptions_.on_subscriber_left(session, filter);
    }
    filter_folds_.remove_subscription(session, ended.value());
    if (interests_.asked() != 0 && !subscription_index_.has_local_subscription(filter)) {
        interests_.drop(filter);
    }
    if (routing_hints_.needs_hint(filter) && !subscription_index_.has_local_subscription(filter)) {
        routing_hints_.remove_filter(filter);
    }
}

ResultCode Subscriptions::unsubscribe(const Unsubscribe& command, StreamId stream,
                                      std::string& answer) {
    Session* session = session_table_.find_by_connection(command.epoch, stream);
    if (session == nullptr) {
        return ResultCode::kStale;
    }
    for (const std::string_view filter : command.filters) {
        answer.push_back(remove_subscription(*session, filter) ? '\0' : kNoSubscriptionExisted);
    }
    return ResultCode::kOk;
}

bool Subscriptions::remove_subscription(Session& session, std::string_view filter) {
    const auto held = session.subscriptions.find(filter);
    if (held == session.subscriptions.end()) {
        return false;
    }
    keep_order_on_qos_downgrade(session, *held);
    unsubscribe_from_filter(session, held);
    rule_events_.emit_subscription_event(EventKind::kSessionUnsubscribed, session, filter, 0);
    return true;
}

void Subscriptions::unsubscribe_all(Session& session) {
    while (!session.subscriptions.empty()) {
        unsubscribe_from_filter(session, std::prev(session.subscriptions.end()));
    }
}

void Subscriptions::confirm_subscription(Session& session, std::string_view filter,
                                         std::uint64_t waiting) {
    const Subscription* held = subscription_of(session, filter);
    if (held != nullptr && held->waiting == waiting) {
        held->waiting = 0;
        store_subscription_row(session, *held);
    }
}

void Subscriptions::roll_back_subscription(Session& session, std::string_view filter,
                                           std::uint64_t waiting) {
    const Subscription* held = subscription_of(session, filter);
    if (held != nullptr && held->waiting == waiting) {
        keep_order_on_qos_downgrade(session, *held);
        unsubscribe_from_filter(session, session.subscriptions.find(filter));
    }
}

void Subscriptions::refresh_interests(const Session& session) {
    for (const Subscription& held : session.subscriptions) {
        const bool was_folded = held.folded;
        if (!is_queue_subscription(held.filter) &&
            filter_folds_.fold_and_announce(session, held).empty()) {
            interests_.fit(held.filter);
        }
        if (held.folded != was_folded) {
            store_subscription_row(session, held);
        }
        if (is_shared_filter(held.filter)) {
            shared_subscriptions_.on_layout_changed(held.filter);
        }
        if (routing_hints_.needs_hint(held.filter) &&
            !(context_.half.child && CAUSEWAY_BUG(kChildLacksHint))) {
            routing_hints_.add_filter(held.filter, held.qos);
        }
    }
}

std::uint32_t Subscriptions::refresh_interests_slice(WorkItem& item, std::uint32_t budget,
                                                     bool& more) {
    std::uint32_t looked_at = 0;
    auto next = session_table_.all().upper_bound(item.after);
    for (; next != session_table_.all().end() && looked_at < budget; ++next) {
        item.after = next->first;
        looked_at += 1 + static_cast<std::uint32_t>(next->second->subscriptions.size());
        if (!context_.is_ghost(next->second->client_id)) {
            refresh_interests(*next->second);
            if (!context_.below_level_22()) {  // The set may have just risen to that level.
                audiences_.join(*next->second);
                shared_subscriptions_.redistribute_inbox(*next->second);
            }
        }
    }
    more = next != session_table_.all().end();
    return looked_at;
}

}  // namespace causeway::state
