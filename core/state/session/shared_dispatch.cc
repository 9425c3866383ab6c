#include "core/state/session/shared_dispatch.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "core/base/hash.h"
#include "core/base/seeded_bug.h"

namespace causeway::state {
namespace {

// Turn::repeats has 32 bits.
constexpr std::uint64_t kRunMax = 1U << 30;

std::size_t times_passed(std::string_view passed, GroupId set) {
    std::size_t times = 0;
    for (ByteReader in(passed); !in.at_end() && !in.failed();) {
        times += in.varint() == set.value() ? 1 : 0;
    }
    return times;
}

}  // namespace

Outgoing outgoing_of(const Item& item, const ItemMessage& message) {
    Outgoing outgoing;
    outgoing.topic = message.topic;
    outgoing.body = message.body;
    outgoing.client_id = message.client_id;
    outgoing.expires_at = message.expires_at;
    outgoing.qos = item.qos;
    outgoing.retain = item.retain;
    outgoing.from_event = item.from_event;
    return outgoing;
}

SharedDispatch::MemberReadiness SharedDispatch::readiness_of_set(
    const Member& member, const SubscriberCriteria& choice) const {
    if (const std::size_t times = times_passed(choice.tried_sets, member.set); times != 0) {
        return {times == 1 && choice.allows_offline_member && !choice.local_sessions_only ? 1 : 0};
    }
    if (choice.local_sessions_only || !member.presence || CAUSEWAY_BUG(kFeedAbsentMembers)) {
        return {choice.local_sessions_only ? 0 : 3};
    }
    const Presence& there = *member.presence;
    if (there.connected != 0) {
        return there.ready != 0 && !peer_channels_.busy(member.set)
                   ? MemberReadiness{3, there.ready}
                   : MemberReadiness{2, there.connected};
    }
    return {choice.allows_offline_member && there.keeping != 0 ? 1 : 0, there.keeping};
}

// 3: takes it at once. 2: when its window opens. 1: when it comes back. 0: not at all.
SharedDispatch::MemberReadiness SharedDispatch::readiness_of(
    const Member& member, const SubscriberCriteria& choice) const {
    if ((choice.skips_full_members && lacks_capacity(member)) ||
        (choice.needs_inbox_space && !has_inbox_space(member, choice.message))) {
        return {};
    }
    if (member.session == nullptr) {
        return readiness_of_set(member, choice);
    }
    const Session& session = *member.session;
    if (&session == choice.excluded_session) {
        return {};
    }
    if (session.connection.attached && command_channels_.alive(session.stream)) {
        const Inbox* inbox = session.inbox.get();
        const bool is_ready =
            inbox == nullptr || (inboxes_.has_push_window_capacity(session) &&
                                 (inbox->cursor == inbox->tail || context_.below_level_22()));
        return {is_ready ? 3 : 2};
    }
    return {choice.allows_offline_member && session.inbox && member.qos != 0 ? 1 : 0};
}

bool SharedDispatch::lacks_capacity(const Member& member) const {
    if (member.session == nullptr) {
        return peer_channels_.busy(member.set) || (member.presence && member.presence->ready == 0);
    }
    const Session& session = *member.session;
    return member.qos == 0 || !session.inbox ? page_is_full(session)
                                             : inbox_store_.is_too_full_for_replay(session);
}

bool SharedDispatch::may_read(const Member& member, const Outgoing& message) const {
    return member.session == nullptr || session_users_.may_read(*member.session, message.topic,
                                                                std::min(member.qos, message.qos));
}

// One turn cannot serve topics that different members may read: with two such topics in
// alternation, some members would never be next. The lot comes from what all replicas know.
const Member* SharedDispatch::choose_at_random(const Group& group,
                                               const SubscriberCriteria& choice) {
    const Counters& counters = context_.counters();
    const std::uint64_t seed = choice.unlogged
                                   ? ++qos0_random_choice_count_
                                   : counters.publishes + counters.inbox.made + counters.peer.made +
                                         counters.peer.accepted + counters.inbox.handed_over;
    context_.spend(group.members.size());
    std::vector<const Member*> readiest;
    int best_readiness = choice.readiness_rank_min;
    for (const Member& member : group.members) {
        const int ready = readiness_of(member, choice).readiness;
        if (ready < best_readiness || !may_read(member, choice.message)) {
            continue;
        }
        if (ready > best_readiness) {
            readiest.clear();
            best_readiness = ready;
        }
        readiest.push_back(&member);
    }
    return readiest.empty() ? nullptr : readiest[hash64(group.filter, seed) % readiest.size()];
}

// Members that are offline are looked at only if none is connected.
SharedDispatch::RankedMember SharedDispatch::find_readiest(Group& group, std::size_t first,
                                                           const SubscriberCriteria& choice) {
    RankedMember best{nullptr, choice.readiness_rank_min - 1};
    const auto weigh = [&](const Member& member) {
        context_.spend(1);
        if (const int ready = readiness_of(member, choice).readiness; ready > best.readiness) {
            best = {&member, ready};
        }
    };
    const std::vector<std::uint32_t>& reachable = subscription_groups_.reachable_members(group);
    const auto start =
        static_cast<std::size_t>(std::ranges::lower_bound(reachable, first) - reachable.begin());
    for (std::size_t i = 0; i < reachable.size() && best.readiness < 3; ++i) {
        weigh(group.members[reachable[(start + i) % reachable.size()]]);
    }
    if (best.readiness < 2 && choice.allows_offline_member && choice.readiness_rank_min < 2) {
        best = {};
        for (std::size_t i = 0; i < group.members.size() && best.member == nullptr; ++i) {
            weigh(group.members[(first + i) % group.members.size()]);
        }
    }
    return best;
}

// This set does not know how full the other's inboxes are, so a run is a small part of one.
bool SharedDispatch::continues_backlog_of(const Member& set, const Turn& turn, int best_readiness,
                                          const SubscriberCriteria& choice) const {
    const StateLimits& limits = context_.meta.limits;
    const std::uint64_t bytes = choice.message.topic.size() + choice.message.body.size() + 1;
    const std::uint64_t fitting =
        std::min(limits.inbox.messages_max,
                 std::min(limits.inbox.bytes_max, limits.all_inboxes_bytes_max) / bytes);
    const int readiness = readiness_of(set, choice).readiness;
    const bool waits_offline = readiness == 1 && set.presence && set.presence->has_backlog;
    return choice.tried_sets.empty() && readiness >= choice.readiness_rank_min &&
           ((readiness == best_readiness && readiness < 3) || waits_offline) &&
           turn.repeats < std::min<std::uint64_t>(
                              fitting / 4 / (context_.layout.others().size() + 1), kRunMax);
}

SharedDispatch::RankedMember SharedDispatch::choose_next_in_turn(Group& group,
                                                                 const SubscriberCriteria& choice) {
    Turns& turns = choice.unlogged ? group.unlogged : group.logged;
    Turn& turn = choice.local_sessions_only && !context_.below_level_12() ? turns.own : turns.all;
    const auto& members = group.members;
    const auto after = std::ranges::upper_bound(members, turn.last, {}, &Member::order);
    const auto first = static_cast<std::size_t>(after - members.begin());
    const Member* last_set =
        first != 0 && members[first - 1].presence && members[first - 1].order() == turn.last
            ? &members[first - 1]
            : nullptr;
    bool repeats =
        last_set != nullptr && turn.repeats + 1 < readiness_of(*last_set, choice).members;
    RankedMember best = find_readiest(group, first - (repeats ? 1 : 0), choice);
    if (last_set != nullptr && choice.needs_inbox_space &&
        continues_backlog_of(*last_set, turn, best.readiness, choice)) {
        best.member = last_set;
        repeats = true;
    }
    if (best.member == nullptr) {
        return {};
    }
    if (may_read(*best.member, choice.message)) {
        turn =
            Turn{best.member->order(), repeats && best.member == last_set ? turn.repeats + 1 : 0};
        return best;
    }
    const Member* reader = choose_at_random(group, choice);
    return {reader, reader == nullptr ? 0 : readiness_of(*reader, choice).readiness};
}

bool SharedDispatch::has_inbox_space(const Member& member, const Outgoing& message) const {
    constexpr std::uint64_t kItemOverheadBytes = 64;
    const Inbox* inbox = member.session == nullptr ? nullptr : member.session->inbox.get();
    const std::uint64_t bytes = 2 * message.topic.size() + message.client_id.size() +
                                message.body.size() + kItemOverheadBytes;
    if (inbox == nullptr || inbox_store_.is_far_from_full(*inbox, bytes)) {
        return true;
    }
    const MessagesAndBytes space = inbox_store_.free_capacity(*member.session);
    return space.messages != 0 && space.bytes >= bytes;
}

const Member* SharedDispatch::find_last_backlog_holder(Group& group,
                                                       const SubscriberCriteria& choice) const {
    const auto& holders = group.backlog.holders;
    const Member* last = holders.empty() ? nullptr : member_of(group, holders.back().session_id);
    return last != nullptr && last->qos != 0 && may_read(*last, choice.message) &&
                   has_inbox_space(*last, choice.message)
               ? last
               : nullptr;
}

const Member* SharedDispatch::choose_member(Group& group, const SubscriberCriteria& choice) {
    const bool is_kept = !choice.unlogged && choice.message.qos != 0 && !context_.below_level_22();
    RankedMember best;
    if (is_kept && !choice.skips_full_members) {
        if (const Member* holder = find_last_backlog_holder(group, choice)) {
            subscription_groups_.mark_for_hand_out(group);
            return holder;
        }
        SubscriberCriteria without_loss = choice;
        without_loss.needs_inbox_space = true;
        best = choose_next_in_turn(group, without_loss);
    }
    best = best.member == nullptr ? choose_next_in_turn(group, choice) : best;
    if (best.member == nullptr || choice.unlogged) {
        return best.member;
    }
    subscription_groups_.mark(group);
    const Session* session = best.member->session;
    if (session == nullptr) {
        return best.member;
    }
    shared_subscriber_counts_.mark_for_recount(group);  // It may have a backlog from now on.
    if (is_kept && best.readiness < 3 && best.member->qos != 0 && session->inbox) {
        subscription_groups_.add_backlog_holder(group, *session);
    } else if (best.readiness == 1) {
        subscription_groups_.mark_stranded(group);
    }
    return best.member;
}

// The other sets cannot tell from this set's presence that its members may not read the message.
void SharedDispatch::add_self_to_tried_sets(const Group& group, const Outgoing& message,
                                            std::string& passed) const {
    SubscriberCriteria choice(message);
    choice.local_sessions_only = true;
    choice.allows_offline_member = message.qos != 0;
    context_.spend(group.members.size());
    bool any_denied = false;
    int readiness = 0;
    for (const Member& member : group.members) {
        if (may_read(member, message)) {
            readiness = std::max(readiness, readiness_of(member, choice).readiness);
        } else {
            any_denied = true;
        }
    }
    const GroupId self = context_.layout.self();
    const std::size_t times = !any_denied || readiness > 1 ? 0 : readiness == 1 ? 1 : 2;
    while (times_passed(passed, self) < times) {
        ByteWriter(passed).varint(self.value());
    }
}

// The sender has chosen this set by what it was told, and that may be old.
const Member* SharedDispatch::choose_for_forwarded_message(Group& group, const Outgoing& message,
                                                           std::string_view passed) {
    SubscriberCriteria choice(message);
    choice.tried_sets = passed;
    choice.allows_offline_member = message.qos != 0;
    if (context_.below_level_12() || CAUSEWAY_BUG(kFeedAbsentMembers)) {
        choice.local_sessions_only = !context_.layout.owns(message.topic);
        return choose_member(group, choice);
    }
    for (const int readiness_rank_min : {2, 1}) {
        choice.readiness_rank_min = readiness_rank_min;
        for (const bool own : {true, false}) {
            choice.local_sessions_only = own;
            if (const Member* member = choose_member(group, choice)) {
                return member;
            }
            if (own && readiness_rank_min == 2) {
                shared_subscriber_counts_.send_counts_now(group);
            }
        }
    }
    return nullptr;
}

Recipient SharedDispatch::recipient_of(const Member& member, std::string_view filter) {
    Recipient to;
    to.session = member.session;
    to.qos = member.qos;  // [MQTT-4.8.2-3]
    to.retain = member.retain_as_published;
    to.shared_filter = filter;
    if (member.identifier != 0) {
        to.subscription_ids.push_back(member.identifier);
    }
    return to;
}

void SharedDispatch::send_to_group_of(GroupId set, std::string_view filter, const Outgoing& message,
                                      std::string_view passed) {
    PeerItem item = peer_item_of(message, PeerItemKind::kGroup, context_.calendar());
    item.passed = passed;
    item.filter = filter;
    peer_channels_.append(set, item);
}

void SharedDispatch::deliver_to_member(const Member& member, std::string_view filter,
                                       const Outgoing& message, bool paced, bool was_passed_on) {
    if (member.session == nullptr) {
        send_to_group_of(member.set, filter, message);
        return;
    }
    Recipient to = recipient_of(member, filter);
    to.qos = std::min(to.qos, message.qos);
    to.retain = to.retain && message.retain;
    to.counts_for_retained_page = paced;
    to.was_passed_on = was_passed_on;
    inboxes_.deliver(message, to);
}

}  // namespace causeway::state
