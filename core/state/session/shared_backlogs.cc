#include "core/state/session/shared_backlogs.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <absl/container/flat_hash_map.h>

#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// An entry hands out so much of all backlogs together, and leaves the rest to the work list.
constexpr std::uint32_t kHandOutItemsPerEntryMax = 4'096;
constexpr std::uint64_t kHandOutBytesPerEntryMax = 4U << 20;

bool has_connection(const Member& member) {
    return member.session != nullptr ? member.session->connection.attached
                                     : !member.presence || member.presence->connected != 0;
}

}  // namespace

void SharedBacklogs::offer_inboxes(Group& group, std::span<const Session* const> sessions) {
    absl::flat_hash_map<std::uint64_t, BacklogHolder> offered;
    for (const Session* session : sessions) {
        if (session->inbox && session->inbox->messages != 0) {
            offered[session->id] = {session->id,
                                    uses_.inbox_store.number_before_first_item(*session->inbox),
                                    session->inbox->tail};
        }
    }
    if (offered.empty()) {
        return;
    }
    auto& holders = group.backlog.holders;
    for (BacklogHolder& holder : holders) {
        if (const auto again = offered.extract(holder.session_id)) {
            holder = again.mapped();
        }
    }
    std::vector<BacklogHolder> added;
    for (const Session* session : sessions) {
        if (const auto first = offered.extract(session->id)) {
            added.push_back(first.mapped());
        }
    }
    holders.insert(holders.begin(), added.rbegin(), added.rend());
    uses_.subscription_groups.mark_backlog(group);
    uses_.subscription_groups.mark_for_hand_out(group);
}

void SharedBacklogs::end_entry() {
    std::uint32_t items_left = kHandOutItemsPerEntryMax;
    std::uint64_t bytes_left = kHandOutBytesPerEntryMax;
    for (Group* group : uses_.subscription_groups.take_marked_for_hand_out()) {
        Round round{*group, items_left, bytes_left};
        if (hand_out(round) && !std::exchange(group->backlog.has_work_item, true)) {
            WorkItem rest;
            rest.kind = WorkItem::Kind::kHandOut;
            rest.text = group->filter;
            uses_.work_list.add(std::move(rest));
            uses_.subscription_groups.mark_backlog(*group);
        }
        items_left = round.items_left;
        bytes_left = round.bytes_left;
    }
    // A round has covered what it marked itself, and no mark may outlast the entry.
    static_cast<void>(uses_.subscription_groups.take_marked_for_hand_out());
}

// The end of this entry goes on with the group, and asks for a further step if that is needed.
std::uint32_t SharedBacklogs::hand_out_slice(const WorkItem& item, std::uint32_t budget,
                                             bool& more) {
    if (Group* group = uses_.subscription_groups.find(item.text)) {
        group->backlog.has_work_item = false;
        uses_.subscription_groups.mark_backlog(*group);
        uses_.subscription_groups.mark_for_hand_out(*group);
    }
    more = false;
    return std::min(budget, 16U);
}

bool SharedBacklogs::hand_out(Round& round) {
    Group& group = round.group;
    auto& holders = group.backlog.holders;
    bool can_go_on = true;
    while (can_go_on && !holders.empty() && round.items_left != 0 && round.bytes_left != 0) {
        Session* holder = uses_.session_table.find(holders.front().session_id);
        std::uint64_t& after = holders.front().after;
        if (holder != nullptr && holder->connection.attached && holder->inbox->cursor > after) {
            after = holder->inbox->cursor;
            uses_.subscription_groups.mark_backlog(group);
        }
        if (holder != nullptr && after < holder->inbox->tail) {
            can_go_on = hand_out_batch(round, *holder);
        } else {
            --round.items_left;
            holders.erase(holders.begin());
            uses_.subscription_groups.mark_backlog(group);
        }
    }
    for (const GroupId set : round.fed_sets) {
        uses_.shared_subscriber_counts.ask_for_counts(group, set);
    }
    uses_.shared_subscriber_counts.mark_for_recount(group);
    return can_go_on && !holders.empty();
}

std::uint64_t SharedBacklogs::room_beside(Group& group, const Session& holder) const {
    std::uint64_t room = 0;
    for (const std::uint32_t index : uses_.subscription_groups.reachable_members(group)) {
        const Member& member = group.members[index];
        room += member.session == &holder ? 0 : uses_.shared_subscriber_counts.room_of(member);
    }
    return room;
}

const Member* SharedBacklogs::sole_busy_member(Group& group) const {
    const Member* busy = member_of(group, group.backlog.holders.back().session_id);
    const auto is_other_taker = [&](std::uint32_t index) {
        return &group.members[index] != busy && has_connection(group.members[index]);
    };
    return busy != nullptr && has_connection(*busy) && !uses_.dispatch.lacks_capacity(*busy) &&
                   std::ranges::none_of(uses_.subscription_groups.reachable_members(group),
                                        is_other_taker)
               ? busy
               : nullptr;
}

bool SharedBacklogs::hand_out_batch(Round& round, Session& holder) {
    Group& group = round.group;
    const Inbox& inbox = *holder.inbox;
    // A session that has unsubscribed is rid of the backlog whether or not others have room.
    const bool needs_no_room =
        subscription_of(holder, group.filter) == nullptr ||
        (!holder.connection.attached && group.backlog.holders.front().after < inbox.pushed &&
         sole_busy_member(group) != nullptr);
    const std::uint64_t wanted = needs_no_room ? round.items_left : room_beside(group, holder);
    if (wanted == 0) {
        return false;
    }
    std::vector<std::pair<std::uint64_t, std::string>> found;
    std::uint64_t scanned_up_to = inbox.tail;
    uses_.inbox_store.scan_items(
        holder, group.backlog.holders.front().after,
        [&](std::uint64_t number, std::string_view record) {
            Item item;
            if (decode(record, item) && item.group == group.filter && !item.received &&
                !(item.qos == 2 && number <= inbox.pushed)) {
                found.emplace_back(number, record);
            }
            round.bytes_left -= std::min(round.bytes_left, held_bytes(item, record));
            const bool more =
                --round.items_left != 0 && round.bytes_left != 0 && found.size() < wanted;
            scanned_up_to = more ? inbox.tail : number;
            return more;
        });
    bool can_go_on = true;
    for (const auto& [number, record] : found) {
        const Outcome outcome = hand_out_item(round, holder, number, record);
        if (outcome == Outcome::kMustWait) {
            scanned_up_to = number - 1;
            can_go_on = false;
            break;
        }
        if (outcome == Outcome::kStays) {
            uses_.subscription_groups.mark_stranded(group);
        }
    }
    group.backlog.holders.front().after = scanned_up_to;
    uses_.subscription_groups.mark_backlog(group);
    return can_go_on;
}

const Member* SharedBacklogs::take_credit(Round& round) {
    // Other sets sort behind the sessions.
    for (auto member = round.group.members.rbegin();
         member != round.group.members.rend() && member->session == nullptr; ++member) {
        if (uses_.shared_subscriber_counts.room_of(*member) != 0) {
            if (std::ranges::count(round.fed_sets, member->set) == 0) {
                round.fed_sets.push_back(member->set);
            }
            Presence& told =
                *member->presence;  // NOLINT(bugprone-unchecked-optional-access): it has room
            told.room -= told.room == 0 ? 0 : 1;
            told.ready = std::min(told.ready, told.room);
            return &*member;
        }
    }
    return nullptr;
}

SharedBacklogs::Outcome SharedBacklogs::hand_out_item(Round& round, Session& holder,
                                                      std::uint64_t number,
                                                      std::string_view record) {
    Group& group = round.group;
    Item item;
    ItemMessage stored;
    std::string body;
    if (!decode(record, item) || !uses_.item_store.message_of(item, body, stored)) {
        return Outcome::kStays;
    }
    const Outgoing message = outgoing_of(item, stored);
    const bool may_leave_set =
        !item.was_passed_on || number <= group.backlog.holders.front().retry_up_to;
    SubscriberCriteria choice(message);
    choice.local_sessions_only = true;
    choice.skips_full_members = true;
    choice.excluded_session = &holder;
    choice.readiness_rank_min = 3;
    const Member* member = uses_.dispatch.choose_member(group, choice);
    member = member == nullptr && may_leave_set ? take_credit(round) : member;
    if (member == nullptr && !holder.connection.attached && number <= holder.inbox->pushed) {
        member = sole_busy_member(group);
        member = member != nullptr && uses_.dispatch.may_read(*member, message) ? member : nullptr;
    }
    if (member == nullptr) {
        const bool is_subscribed = subscription_of(holder, group.filter) != nullptr;
        if (is_subscribed && room_beside(group, holder) == 0) {
            return Outcome::kMustWait;
        }
        // Those with room may not read it, and must not wait behind it.
        if (is_subscribed && holder.connection.attached) {
            return Outcome::kStays;
        }
        choice.readiness_rank_min = 2;
        member = uses_.dispatch.choose_member(group, choice);
    }
    if (member == nullptr) {
        const auto will_take_it = [&](const Member& other) {
            return other.session != &holder && has_connection(other) &&
                   (other.session == nullptr ? may_leave_set
                                             : uses_.dispatch.may_read(other, message));
        };
        return std::ranges::any_of(group.members, will_take_it) ? Outcome::kMustWait
                                                                : Outcome::kStays;
    }
    uses_.dispatch.deliver_to_member(*member, group.filter, message, true);
    steps::trace_skipped_copy(context_, message.body, steps::subscriber_copy(holder.client_id),
                              kHandedOver);
    uses_.inboxes.erase_inbox_item(holder, number, item.body_id, held_bytes(item, record));
    mark_active_reader(context_,
                       *holder.inbox);  // A full disk then slows publishers, and drops none.
    ++context_.counters().inbox.handed_over;
    return Outcome::kHandedOut;
}

}  // namespace causeway::state
