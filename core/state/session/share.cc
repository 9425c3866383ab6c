#include "core/state/session/share.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "core/message/topic.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// Members whose waiting messages a new connection asks for, below level 12.
constexpr std::size_t kWakeMax = 64;

// A set that has told nothing may be.
bool is_connected(const Member& member) {
    return member.session != nullptr ? member.session->connection.attached
                                     : !member.presence || member.presence->connected != 0;
}

}  // namespace

bool has_shared_subscription(const Session& session) {
    return std::any_of(session.subscriptions.begin(), session.subscriptions.end(),
                       [](const Subscription& held) { return is_shared_filter(held.filter); });
}

std::optional<SharedSubscriptions::ChosenSubscriber> SharedSubscriptions::choose_member_for(
    std::uint32_t slot, const Outgoing& message, bool unlogged) {
    Group& group = subscription_groups_.at(slot);
    SubscriberCriteria choice(message);
    choice.unlogged = unlogged;
    choice.allows_offline_member = message.qos != 0;
    const Member* member = dispatch_.choose_member(group, choice);
    if (member == nullptr) {
        return std::nullopt;
    }
    return ChosenSubscriber{*member, group.filter};
}

bool SharedSubscriptions::has_member_in(std::uint32_t slot, GroupId set) const {
    return std::ranges::binary_search(subscription_groups_.at(slot).members,
                                      Member{nullptr, set}.order(), {}, &Member::order);
}

void SharedSubscriptions::deliver_to_group(std::string_view filter, const Outgoing& message,
                               std::string_view passed) {
    const bool here = context_.layout.owns(message.topic);
    Group* group = subscription_groups_.find(filter);
    const Member* member =
        group == nullptr ? nullptr : dispatch_.choose_for_forwarded_message(*group, message, passed);
    if (member != nullptr && member->session != nullptr) {
        dispatch_.deliver_to_member(*member, filter, message, false,
                                    !passed.empty() && !context_.below_level_22());
        return;
    }
    std::string onward(passed);
    if (group != nullptr && session_users_.any_has_read_filter()) {
        dispatch_.add_self_to_tried_sets(*group, message, onward);
    }
    if (member != nullptr) {
        dispatch_.send_to_group_of(member->set, filter, message, onward);
    } else if (!here) {
        // Its last member left while the message was on its way; the topic's set has heard so
        // before it gets this.
        dispatch_.send_to_group_of(context_.layout.owner(message.topic), filter, message, onward);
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
    if (const Member* member = dispatch_.choose_member(*group, choice)) {
        dispatch_.deliver_to_member(*member, filter, message);
        return std::nullopt;
    }
    const std::size_t before = passed.size();
    dispatch_.add_self_to_tried_sets(*group, message, passed);
    if (passed.size() == before) {
        return std::nullopt;
    }
    choice.local_sessions_only = false;
    choice.tried_sets = passed;
    const Member* other = dispatch_.choose_member(*group, choice);
    return other == nullptr ? std::nullopt : std::optional(other->set);
}

void SharedSubscriptions::redistribute_inbox(const Session& session) {
    if (!session.inbox || session.inbox->messages == 0) {
        return;
    }
    if (!context_.below_level_22()) {
        subscription_groups_.for_each_group_of(
            session, [&](Group& group) { backlogs_.offer_inbox(group, session); });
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
        on_room_changed(session, true);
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
    if (session.connection.attached && context_.below_level_22()) {
        redistribute_inbox(session);
    }
    Group* group = subscription_groups_.find(filter);
    if (group == nullptr || context_.below_level_12()) {
        return;
    }
    if (session.connection.attached && !context_.below_level_22()) {
        backlogs_.offer_inbox(*group, session);
    }
    subscription_groups_.mark_for_hand_out(*group);  // its backlog may have waited for this one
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
        subscription_groups_.mark_stranded(*group);
    }
}

void SharedSubscriptions::reassign_messages_of_offline_members(std::string_view filter,
                                                               const Session* session) {
    Group* group = subscription_groups_.find(filter);
    if (group == nullptr) {
        return;
    }
    subscription_groups_.mark_for_hand_out(*group);
    if (!context_.below_level_12()) {
        if (!std::exchange(group->stranded, false)) {
            return;
        }
        subscription_groups_.mark(*group);
    }
    std::vector<const Session*> others;
    std::size_t left = context_.below_level_12() ? kWakeMax : group->members.size();
    for (std::size_t i = 0; i < group->members.size() && left != 0; ++i) {
        const Session* other = group->members[i].session;
        if (other != nullptr && other != session && !context_.below_level_22()) {
            others.push_back(other);
        } else if (other != nullptr && other != session && !other->connection.attached) {
            redistribute_inbox(*other);
            --left;
        }
    }
    backlogs_.offer_inboxes(*group, others);
}

void SharedSubscriptions::reassign_offline_backlog_to_session(const Session& session) {
    for (const Subscription& held : session.subscriptions) {
        if (is_shared_filter(held.filter)) {
            reassign_messages_of_offline_members(held.filter, &session);
        }
    }
}

void SharedSubscriptions::on_room_changed(const Session& session, bool has_come_or_gone) {
    subscription_groups_.for_each_group_of(session, [&](Group& group) {
        group.are_reachable_known = group.are_reachable_known && !has_come_or_gone;
        shared_subscriber_counts_.mark_for_recount(group);
        subscription_groups_.mark_for_hand_out(group);
    });
}

void SharedSubscriptions::receive_counts(GroupId from, std::string_view filter,
                                         const Presence& counts) {
    Group* group = subscription_groups_.find(filter);
    Member* member = subscription_groups_.find_member(filter, Member{nullptr, from}.order());
    if (member == nullptr) {
        return;
    }
    const Presence before = member->presence.value_or(Presence{});
    subscription_groups_.store_presence(*group, *member, counts);
    subscription_groups_.mark_for_hand_out(*group);
    if (context_.below_level_22() ? counts.ready != 0 && before.ready == 0
                                  : counts.connected > before.connected) {
        reassign_messages_of_offline_members(filter, nullptr);
    }
}

void SharedSubscriptions::on_attached(const Session& session) {
    on_room_changed(session, true);
    reassign_offline_backlog_to_session(session);
}

void SharedSubscriptions::end_entry() {
    for (const std::uint64_t id : inboxes_.take_caught_up_sessions()) {
        const bool matters =
            !context_.below_level_12() && subscription_groups_.after({}) != nullptr;
        const Session* session = matters ? session_table_.find(id) : nullptr;
        if (session != nullptr && context_.below_level_22()) {
            on_attached(*session);
        } else if (session != nullptr) {
            on_room_changed(*session, false);
        }
    }
    backlogs_.end_entry();
    shared_subscriber_counts_.end_entry();
}

const Member* SharedSubscriptions::find_full_connected_member(const Group& group) const {
    const Member* slow = nullptr;
    for (const Member& member : group.members) {
        if (is_connected(member) && dispatch_.lacks_capacity(member)) {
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
    const Outgoing outgoing = outgoing_of(item, message);
    const bool here = context_.layout.owns(message.topic);
    const bool one_broker = !context_.below_level_12();
    SubscriberCriteria choice(outgoing);
    choice.local_sessions_only = !here && !one_broker;
    choice.skips_full_members = one_broker && from != nullptr;
    choice.allows_offline_member = from == nullptr;
    choice.readiness_rank_min = from == nullptr ? 1 : 2;
    choice.excluded_session = from;
    Group* group = subscription_groups_.find(item.group);
    const Member* member = group == nullptr ? nullptr : dispatch_.choose_member(*group, choice);
    if (member != nullptr) {
        dispatch_.deliver_to_member(*member, item.group, outgoing, choice.skips_full_members);
        return true;
    }
    if (from == nullptr && !here) {
        dispatch_.send_to_group_of(context_.layout.owner(message.topic), item.group, outgoing);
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
    if (!context_.below_level_22()) {  // The work is from before the rise.
        redistribute_inbox(*session);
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
            subscription_groups_.mark_stranded(*group);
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
