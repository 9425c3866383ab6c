#include "core/state/session/share.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/base/seeded_bug.h"
#include "core/message/topic.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// Members whose waiting messages a new connection asks for, below level 12.
constexpr std::size_t kWakeMax = 64;
constexpr std::string_view kHandedOver = "handed to another member of the shared subscription";

// A set that has told nothing may be.
bool is_connected(const Member& member) {
    return member.session != nullptr ? member.session->connection.attached
                                     : !member.presence || member.presence->connected != 0;
}

std::size_t times_passed(std::string_view passed, GroupId set) {
    std::size_t times = 0;
    for (ByteReader in(passed); !in.at_end() && !in.failed();) {
        times += in.varint() == set.value() ? 1 : 0;
    }
    return times;
}

}  // namespace

bool has_shared_subscription(const Session& session) {
    return std::any_of(session.subscriptions.begin(), session.subscriptions.end(),
                       [](const Subscription& held) { return is_shared_filter(held.filter); });
}

// 3: takes it at once. 2: when its window opens. 1: when it comes back. 0: not at all.
SharedSubscriptions::MemberReadiness SharedSubscriptions::readiness_of(
    const Member& member, const SubscriberCriteria& choice) const {
    if (choice.skips_full_members && lacks_capacity(member)) {
        return {};
    }
    if (member.session == nullptr) {
        if (const std::size_t times = times_passed(choice.tried_sets, member.set); times != 0) {
            return {times == 1 && choice.allows_offline_member && !choice.local_sessions_only ? 1
                                                                                            : 0};
        }
        if (choice.local_sessions_only || !member.presence || CAUSEWAY_BUG(kFeedAbsentMembers)) {
            return {choice.local_sessions_only ? 0 : 3};
        }
        const Presence& there = *member.presence;
        if (there.connected != 0) {
            return there.ready != 0 && !peer_channels_.busy(member.set) ? MemberReadiness{3, there.ready}
                                                                : MemberReadiness{2, there.connected};
        }
        return {choice.allows_offline_member && there.keeping != 0 ? 1 : 0, there.keeping};
    }
    const Session& session = *member.session;
    if (&session == choice.excluded_session) {
        return {};
    }
    if (session.connection.attached && command_channels_.alive(session.stream)) {
        return {!session.inbox || inboxes_.has_push_window_capacity(session) ? 3 : 2};
    }
    return {choice.allows_offline_member && session.inbox && member.qos != 0 ? 1 : 0};
}

bool SharedSubscriptions::lacks_capacity(const Member& member) const {
    if (member.session == nullptr) {
        return peer_channels_.busy(member.set) || (member.presence && member.presence->ready == 0);
    }
    const Session& session = *member.session;
    return member.qos == 0 || !session.inbox ? page_is_full(session)
                                             : inbox_store_.is_too_full_for_replay(session);
}

bool SharedSubscriptions::may_read(const Member& member, const Outgoing& message) const {
    return member.session == nullptr || session_users_.may_read(*member.session, message.topic,
                                                                std::min(member.qos, message.qos));
}

// One turn cannot serve topics that different members may read: with two such topics in
// alternation, some members would never be next. The lot comes from what all replicas know.
const Member* SharedSubscriptions::choose_at_random(const Group& group,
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

const Member* SharedSubscriptions::choose_next_in_turn(Group& group,
                                                       const SubscriberCriteria& choice) {
    Turns& turns = choice.unlogged ? group.unlogged : group.logged;
    Turn& turn = choice.local_sessions_only && !context_.below_level_12() ? turns.own : turns.all;
    const auto& members = group.members;
    const auto after = std::ranges::upper_bound(members, turn.last, {}, &Member::order);
    auto first = static_cast<std::size_t>(after - members.begin());
    const Member* again = first == 0 ? nullptr : &members[first - 1];
    if (again != nullptr && again->presence && again->order() == turn.last &&
        turn.repeats + 1 < readiness_of(*again, choice).members) {
        --first;
    } else {
        again = nullptr;
    }
    const Member* best = nullptr;
    int best_readiness = choice.readiness_rank_min - 1;
    for (std::size_t i = 0; i < members.size() && best_readiness < 3; ++i) {
        const Member& member = members[(first + i) % members.size()];
        context_.spend(1);
        if (const int ready = readiness_of(member, choice).readiness; ready > best_readiness) {
            best = &member;
            best_readiness = ready;
        }
    }
    if (best == nullptr) {
        return nullptr;
    }
    if (may_read(*best, choice.message)) {
        turn = Turn{best->order(), best == again ? turn.repeats + 1 : 0};
    } else if (best = choose_at_random(group, choice); best != nullptr) {
        best_readiness = readiness_of(*best, choice).readiness;
    } else {
        return nullptr;
    }
    if (!choice.unlogged) {
        subscription_groups_.mark(group);
        if (best->session != nullptr) {
            shared_subscriber_counts_.mark_for_recount(group);  // it may have a backlog from now on
        }
        if (best->session != nullptr && best_readiness == 1) {
            mark_backlog_at_offline_member(group);
        }
    }
    return best;
}

// The other sets cannot tell from this set's presence that its members may not read the message.
void SharedSubscriptions::add_self_to_tried_sets(const Group& group, const Outgoing& message,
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
const Member* SharedSubscriptions::choose_for_forwarded_message(Group& group,
                                                                const Outgoing& message,
                                                                std::string_view passed) {
    SubscriberCriteria choice(message);
    choice.tried_sets = passed;
    choice.allows_offline_member = message.qos != 0;
    if (context_.below_level_12() || CAUSEWAY_BUG(kFeedAbsentMembers)) {
        choice.local_sessions_only = !context_.layout.owns(message.topic);
        return choose_next_in_turn(group, choice);
    }
    for (const int readiness_rank_min : {2, 1}) {
        choice.readiness_rank_min = readiness_rank_min;
        for (const bool own : {true, false}) {
            choice.local_sessions_only = own;
            if (const Member* member = choose_next_in_turn(group, choice)) {
                return member;
            }
            if (own && readiness_rank_min == 2) {
                shared_subscriber_counts_.send_counts_now(group);
            }
        }
    }
    return nullptr;
}

std::optional<SharedSubscriptions::ChosenSubscriber> SharedSubscriptions::choose_member_for(
    std::uint32_t slot, const Outgoing& message, bool unlogged) {
    Group& group = subscription_groups_.at(slot);
    SubscriberCriteria choice(message);
    choice.unlogged = unlogged;
    choice.allows_offline_member = message.qos != 0;
    const Member* member = choose_next_in_turn(group, choice);
    if (member == nullptr) {
        return std::nullopt;
    }
    return ChosenSubscriber{*member, group.filter};
}

bool SharedSubscriptions::has_member_in(std::uint32_t slot, GroupId set) const {
    return std::ranges::binary_search(subscription_groups_.at(slot).members,
                                      Member{nullptr, set}.order(), {}, &Member::order);
}

Recipient SharedSubscriptions::recipient_of(const Member& member, std::string_view filter) {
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

void SharedSubscriptions::send_to_group_of(GroupId set, std::string_view filter,
                                           const Outgoing& message, std::string_view passed) {
    PeerItem item = peer_item_of(message, PeerItemKind::kGroup, context_.calendar());
    item.passed = passed;
    item.filter = filter;
    peer_channels_.append(set, item);
}

void SharedSubscriptions::deliver_to_member(const Member& member, std::string_view filter,
                                const Outgoing& message, bool paced) {
    if (member.session == nullptr) {
        send_to_group_of(member.set, filter, message);
        return;
    }
    Recipient to = recipient_of(member, filter);
    to.qos = std::min(to.qos, message.qos);
    to.retain = to.retain && message.retain;
    to.counts_for_retained_page = paced;
    inboxes_.deliver(message, to);
}

void SharedSubscriptions::deliver_to_group(std::string_view filter, const Outgoing& message,
                               std::string_view passed) {
    const bool here = context_.layout.owns(message.topic);
    Group* group = subscription_groups_.find(filter);
    const Member* member =
        group == nullptr ? nullptr : choose_for_forwarded_message(*group, message, passed);
    if (member != nullptr && member->session != nullptr) {
        deliver_to_member(*member, filter, message);
        return;
    }
    std::string onward(passed);
    if (group != nullptr && session_users_.any_has_read_filter()) {
        add_self_to_tried_sets(*group, message, onward);
    }
    if (member != nullptr) {
        send_to_group_of(member->set, filter, message, onward);
    } else if (!here) {
        // Its last member left while the message was on its way; the topic's set has heard so
        // before it gets this.
        send_to_group_of(context_.layout.owner(message.topic), filter, message, onward);
    } else {
        steps::trace_dropped(context_, message.body, steps::subscriber_copy(filter),
                       onward.empty() ? "no member is left" : "no member may receive this");
    }
}

std::optional<GroupId> SharedSubscriptions::deliver_unlogged_to_group(std::string_view filter,
                                                          const Outgoing& message,
                                                          std::string& passed) {
    Group* group = subscription_groups_.find(filter);
    if (group == nullptr) {
        return std::nullopt;
    }
    SubscriberCriteria choice(message);
    choice.local_sessions_only = true;
    choice.unlogged = true;
    if (const Member* member = choose_next_in_turn(*group, choice)) {
        deliver_to_member(*member, filter, message);
        return std::nullopt;
    }
    const std::size_t before = passed.size();
    add_self_to_tried_sets(*group, message, passed);
    if (passed.size() == before) {
        return std::nullopt;
    }
    choice.local_sessions_only = false;
    choice.tried_sets = passed;
    const Member* other = choose_next_in_turn(*group, choice);
    return other == nullptr ? std::nullopt : std::optional(other->set);
}

void SharedSubscriptions::redistribute_inbox(const Session& session) {
    if (!session.inbox || session.inbox->messages == 0) {
        return;
    }
    WorkItem work;
    work.kind = WorkItem::Kind::kRegroup;
    work.id = session.id;
    work.after = inbox_store_.number_before_first_item(*session.inbox);
    // What no member of another set may read comes back, and must not be handed over for ever.
    if (!context_.below_level_12()) {
        ByteWriter(work.after_text).varint(session.inbox->tail);
    }
    work_list_.add(std::move(work));
}

void SharedSubscriptions::on_detached(const Session& session) {
    if (has_shared_subscription(session)) {
        shared_subscriber_counts_.mark_for_recount(session);
        redistribute_inbox(session);
        if (!context_.below_level_12() &&
            (page_is_full(session) || inbox_store_.is_too_full_for_replay(session))) {
            reassign_offline_backlog_to_session(
                session);  // a backlog may have waited for this one alone
        }
    }
}

PeerItemRefs SharedSubscriptions::on_subscriber_joined(std::string_view filter) {
    Group& group = *subscription_groups_.find(filter);
    shared_subscriber_counts_.mark_for_recount(group);
    return group.told && group.told->connected != 0
               ? PeerItemRefs{}
               : shared_subscriber_counts_.send_counts_now(group);
}

void SharedSubscriptions::on_subscriber_left(const Session& session, std::string_view filter) {
    if (session.connection.attached) {
        redistribute_inbox(session);
    }
    Group* group = subscription_groups_.find(filter);
    if (group == nullptr || context_.below_level_12()) {
        return;
    }
    if (group->members.front().session == nullptr) {  // sessions come first
        shared_subscriber_counts_.force_resend(*group);
    }
    shared_subscriber_counts_.mark_for_recount(*group);
    if (session.connection.attached) {
        reassign_messages_of_offline_members(filter, &session);
    }
}

void SharedSubscriptions::on_layout_changed(std::string_view filter) {
    if (Group* group = subscription_groups_.find(filter)) {
        shared_subscriber_counts_.force_resend(*group);
        mark_backlog_at_offline_member(*group);
    }
}

void SharedSubscriptions::mark_backlog_at_offline_member(Group& group) {
    if (!group.stranded && !context_.below_level_12()) {
        group.stranded = true;
        subscription_groups_.mark(group);
    }
}

void SharedSubscriptions::reassign_messages_of_offline_members(std::string_view filter,
                                                               const Session* session) {
    Group* group = subscription_groups_.find(filter);
    if (group == nullptr) {
        return;
    }
    if (!context_.below_level_12()) {
        if (!std::exchange(group->stranded, false)) {
            return;
        }
        subscription_groups_.mark(*group);
    }
    std::size_t left = context_.below_level_12() ? kWakeMax : group->members.size();
    for (std::size_t i = 0; i < group->members.size() && left != 0; ++i) {
        const Session* other = group->members[i].session;
        if (other != nullptr && other != session && !other->connection.attached) {
            redistribute_inbox(*other);
            --left;
        }
    }
}

void SharedSubscriptions::reassign_offline_backlog_to_session(const Session& session) {
    for (const Subscription& held : session.subscriptions) {
        if (is_shared_filter(held.filter)) {
            reassign_messages_of_offline_members(held.filter, &session);
        }
    }
}

void SharedSubscriptions::on_attached(const Session& session) {
    shared_subscriber_counts_.mark_for_recount(session);
    reassign_offline_backlog_to_session(session);
}

void SharedSubscriptions::end_entry() {
    for (const std::uint64_t id : inboxes_.take_caught_up_sessions()) {
        const bool matters =
            !context_.below_level_12() && subscription_groups_.after({}) != nullptr;
        if (const Session* session = matters ? session_table_.find(id) : nullptr) {
            on_attached(*session);
        }
    }
    shared_subscriber_counts_.end_entry();
}

const Member* SharedSubscriptions::find_full_connected_member(const Group& group) const {
    const Member* slow = nullptr;
    for (const Member& member : group.members) {
        if (is_connected(member) && lacks_capacity(member)) {
            slow = &member;
            if (member.session == nullptr && peer_channels_.busy(member.set)) {
                break;
            }
        }
    }
    return slow;
}

// `from` keeps what nobody else can take at once; null: the session has ended.
bool SharedSubscriptions::reassign_item_to_other_member(const Item& item, const ItemMessage& message,
                                              const Session* from) {
    Outgoing outgoing;
    outgoing.topic = message.topic;
    outgoing.body = message.body;
    outgoing.client_id = message.client_id;
    outgoing.expires_at = message.expires_at;
    outgoing.qos = item.qos;
    outgoing.retain = item.retain;
    outgoing.from_event = item.from_event;
    const bool here = context_.layout.owns(message.topic);
    const bool one_broker = !context_.below_level_12();
    SubscriberCriteria choice(outgoing);
    choice.local_sessions_only = !here && !one_broker;
    choice.skips_full_members = one_broker && from != nullptr;
    choice.allows_offline_member = from == nullptr;
    choice.readiness_rank_min = from == nullptr ? 1 : 2;
    choice.excluded_session = from;
    Group* group = subscription_groups_.find(item.group);
    const Member* member = group == nullptr ? nullptr : choose_next_in_turn(*group, choice);
    if (member != nullptr) {
        deliver_to_member(*member, item.group, outgoing, choice.skips_full_members);
        return true;
    }
    if (from == nullptr && !here) {
        send_to_group_of(context_.layout.owner(message.topic), item.group, outgoing);
        return true;
    }
    return false;
}

void SharedSubscriptions::reassign_messages_denied_to_client(const Ack& command, StreamId stream) {
    if (!session_users_.any_has_read_filter()) {
        return;
    }
    for (const AckRange& range : command.ranges) {
        const Session* session = session_table_.find_by_connection(range.epoch, stream);
        const std::uint64_t last =
            session == nullptr
                ? 0
                : std::min(range.last, session_users_.last_item_under_old_read_filter(*session));
        if (last == 0 || last < range.first || !session->inbox) {
            continue;
        }
        std::vector<std::uint64_t> numbers;
        for (const InFlight& sent : session->inbox->in_flight) {
            if (sent.n >= range.first && sent.n <= last && !sent.received) {
                numbers.push_back(sent.n);
            }
        }
        for (const std::uint64_t n : numbers) {
            std::string record;
            std::string body;
            Item item;
            ItemMessage message;
            if (item_store_.get(session->id, n, record, item) && !item.group.empty() &&
                item_store_.message_of(item, body, message) &&
                !session_users_.may_read(*session, message.topic, item.qos)) {
                reassign_item_to_other_member(item, message, nullptr);
            }
        }
    }
}

std::uint32_t SharedSubscriptions::redistribute_slice(WorkItem& work, std::uint32_t budget,
                                                      bool& more) {
    Session* session = session_table_.find(work.id);
    more = false;
    work.set = GroupId();
    if (session == nullptr || !session->inbox) {
        return 1;
    }
    const Inbox& inbox = *session->inbox;
    std::vector<std::pair<std::uint64_t, std::string>> found;
    std::uint32_t looked_at = 0;
    const std::uint64_t last =
        work.after_text.empty() ? inbox.tail : ByteReader(work.after_text).varint();
    inbox_store_.scan_items(*session, work.after, [&](std::uint64_t n, std::string_view record) {
        if (n > last) {
            return false;
        }
        Item item;
        // Begun at QoS 2, or with a client that is there: finished where it was begun
        // [MQTT-4.8.2-4].
        const bool under_way = session->connection.attached && n <= inbox.cursor;
        const bool sent_before =
            n <= inbox.pushed && (!session->connection.attached || !context_.below_level_3());
        if (decode(record, item) && !item.group.empty() && !item.received && !under_way &&
            !(sent_before && item.qos == 2)) {
            found.emplace_back(n, record);
            context_.count_replay(held_bytes(item, record));
        }
        work.after = n;
        more = ++looked_at == budget || context_.replay_left == 0;
        return !more;
    });
    for (const auto& [n, record] : found) {
        Item item;
        ItemMessage message;
        std::string body;
        decode(record, item);
        const bool stays =
            session->connection.attached && subscription_of(*session, item.group) != nullptr;
        if (stays || !item_store_.message_of(item, body, message)) {
            continue;
        }
        if (!reassign_item_to_other_member(item, message, session)) {
            Group* group =
                context_.below_level_12() ? nullptr : subscription_groups_.find(item.group);
            if (group == nullptr) {
                continue;
            }
            mark_backlog_at_offline_member(*group);
            const Member* slow = find_full_connected_member(*group);
            if (slow == nullptr) {
                continue;
            }
            // A member that has room again wakes the group, but a stream only what is parked.
            more = slow->session == nullptr && peer_channels_.busy(slow->set);
            work.after = n - 1;
            work.set = slow->set;
            break;
        }
        steps::trace_skipped_copy(context_, message.body,
                                  steps::subscriber_copy(session->client_id), kHandedOver);
        inboxes_.erase_inbox_item(*session, n, item.body_id, held_bytes(item, record));
        ++context_.counters().inbox.handed_over;
    }
    return looked_at + 1;
}

std::uint32_t SharedSubscriptions::purge_slice(WorkItem& work, std::uint32_t budget, bool& more) {
    ByteReader text(work.text);
    text.varint();
    const std::string_view client_id = text.rest();
    return inbox_store_.purge_slice(work, budget, more, [&](const Item& item, bool begun) {
        ItemMessage message;
        std::string body;
        // [MQTT-4.8.2-5]
        if (!item.group.empty() && !item.received && !(begun && item.qos == 2) &&
            item_store_.message_of(item, body, message) &&
            reassign_item_to_other_member(item, message, nullptr)) {
            steps::trace_skipped_copy(context_, message.body, steps::subscriber_copy(client_id),
                                      kHandedOver);
        } else {
            steps::trace_removed_from_inbox(context_, item_store_, client_id, item,
                                            "its session ended");
        }
    });
}

}  // namespace causeway::state
