#include "core/state/session/subscription_index.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/message/topic.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// This is the row of a plain interest that is wanted only at QoS 0. Any other has an empty row.
constexpr std::string_view kQos0OnlyRow = "0";

bool is_set(const Target& target) { return target.session == nullptr && !target.shared; }

Member member_of(Session& session, const Subscription& subscription) {
    Member member;
    member.session = &session;
    member.identifier = subscription.identifier;
    member.qos = subscription.qos;
    member.retain_as_published = subscription.retain_as_published;
    return member;
}

}  // namespace

void SubscriptionIndex::load_interests() {
    const std::string prefix = key_of(Table::kInterest);
    context_.kv.scan(prefix, after_prefix(prefix), [&](std::string_view key, std::string_view row) {
        const GroupId set(static_cast<std::uint32_t>(ByteReader(key.substr(1)).key_u64()));
        link_interest(set, key.substr(9), row == kQos0OnlyRow);
        Member* member = groups_.find_member(key.substr(9), Member{nullptr, set}.order());
        if (Presence presence; member != nullptr && !row.empty() && decode(row, presence)) {
            member->presence = presence;
        }
        return true;
    });
}

void SubscriptionIndex::look_up(std::string_view topic, bool also_denied) {
    matched_denied_ = also_denied;
    matched_topic_.clear();
    matched_topic_ += topic;  // Assigning is slower, since it allows for overlap.
    matched_.clear();
    trie_.match(topic, [this](const Target& target) { matched_.push_back(target); });
    narrowed_.match(topic, also_denied, matched_);
    if (folds_.size() != 0 && folds_.match(topic, matched_)) {
        matched_topic_.clear();  // A split may change the result before the next call.
    }
}

void SubscriptionIndex::link(Session& session, Subscription& subscription) {
    ++subscription_count_;
    filter_bytes_ += heap_bytes(subscription.filter);
    if (parse_shared_filter(subscription.filter)) {
        if (!context_.is_ghost(session.client_id)) {
            join(subscription.filter, member_of(session, subscription));
        }
        return;
    }
    link_plain(session, subscription);
}

void SubscriptionIndex::unlink(Session& session, std::string_view filter) {
    --subscription_count_;
    filter_bytes_ -= heap_bytes(filter);
    if (parse_shared_filter(filter)) {
        leave(filter, session.id);
        return;
    }
    unlink_plain(session, *subscription_of(session, filter));
}

void SubscriptionIndex::reindex(Session& session) {
    for (const Subscription& subscription : session.subscriptions) {
        if (!parse_shared_filter(subscription.filter)) {
            unlink_plain(session, subscription);
            link_plain(session, subscription);
        }
    }
}

void SubscriptionIndex::link_plain(Session& session, const Subscription& subscription) {
    const Target target{&session,
                        subscription.identifier,
                        subscription.qos,
                        subscription.no_local,
                        subscription.retain_as_published,
                        false};
    matched_topic_.clear();
    if (!session.rows.filtered ||
        !narrowed_.add(subscription.filter, target, users_.read_filter_of(session))) {
        subscription.place = insert(subscription.filter, target);
    }
}

void SubscriptionIndex::unlink_plain(const Session& session, const Subscription& subscription) {
    matched_topic_.clear();
    if (!narrowed_.remove(subscription.filter, session)) {
        erase(subscription.filter, subscription.place);
    }
}

std::uint32_t SubscriptionIndex::insert(std::string_view filter, const Target& target) {
    const std::uint32_t place = trie_for_update().insert(filter, target);
    wide_.added(trie_, filter, [](const Target& other) { return !is_set(other); });
    return place;
}

void SubscriptionIndex::erase(std::string_view filter, std::uint32_t place) {
    trie_for_update().erase_at(filter, place);
    wide_.removed(filter);
}

WidthChanges SubscriptionIndex::take_width_changes(bool all) {
    WidthChanges changes;
    wide_.take_changes(all, changes);
    narrowed_.wide_filters().take_changes(all, changes);
    return changes;
}

void SubscriptionIndex::join(std::string_view filter, const Member& member) {
    if (groups_.join(filter, member)) {
        Target target;
        target.identifier = groups_.slot_of(filter);
        target.shared = true;
        group_places_.resize(std::max<std::size_t>(group_places_.size(), target.identifier + 1));
        group_places_[target.identifier] = insert(parse_shared_filter(filter)->filter, target);
    }
}

bool SubscriptionIndex::leave(std::string_view filter, std::uint64_t order) {
    const Group* group = groups_.find(filter);
    if (group == nullptr ||
        !std::ranges::binary_search(group->members, order, {}, &Member::order)) {
        return false;
    }
    const std::uint32_t slot = groups_.slot_of(filter);
    if (groups_.leave(filter, order)) {
        erase(parse_shared_filter(filter)->filter, group_places_[slot]);
    }
    return true;
}

bool SubscriptionIndex::has_own_subscription(std::string_view filter) {
    if (!parse_shared_filter(filter)) {
        return narrowed_.contains(filter) || trie_.find(filter, [](const Target& target) {
            return target.session != nullptr;
        }) != nullptr;
    }
    const Group* group = groups_.find(filter);
    return group != nullptr && group->members.front().session != nullptr;  // sessions come first
}

const Session* SubscriptionIndex::other_subscriber(std::string_view filter,
                                                   const Session& session) {
    const Target* found = trie_.find(filter, [&session](const Target& target) {
        return target.session != nullptr && target.session != &session;
    });
    return found != nullptr ? found->session : narrowed_.other_subscriber(filter, session);
}

std::optional<std::uint8_t> SubscriptionIndex::plain_qos(std::string_view topic) {
    std::optional<std::uint8_t> highest;
    const auto add = [&highest](const Target& target) {
        if (!target.shared) {
            highest = std::max(highest.value_or(0), target.qos);
        }
    };
    match(topic, add);
    hints_.match(topic, add);
    return highest;
}

TopicTrie<Target>& SubscriptionIndex::trie_for_update(std::string_view& interest) {
    if (!is_hint(interest)) {
        return trie_for_update();
    }
    interest.remove_prefix(1);
    return hints_;
}

bool SubscriptionIndex::link_interest(GroupId set, std::string_view filter, bool qos0_only) {
    if (const std::optional<Fold> fold = parse_fold(filter)) {
        matched_topic_.clear();
        return folds_.add(set, *fold, qos0_only);
    }
    if (parse_shared_filter(filter)) {
        Member member;
        member.set = set;
        const Group* group = groups_.find(filter);
        if (group != nullptr &&
            std::any_of(group->members.begin(), group->members.end(),
                        [&](const Member& other) { return other.order() == member.order(); })) {
            return false;
        }
        join(filter, member);
    } else {
        const auto same = [&](const Target& target) {
            return is_set(target) && target.identifier == set.value();
        };
        Target target;
        target.qos = qos0_only ? 0 : 2;
        TopicTrie<Target>& trie = trie_for_update(filter);
        if (Target* held = trie.find(filter, same)) {
            return std::exchange(held->qos, target.qos) != target.qos;
        }
        target.identifier = set.value();
        trie.insert(filter, target);
    }
    ++held_interests_;
    return true;
}

void SubscriptionIndex::add_interest(GroupId set, std::string_view filter, bool qos0_only) {
    if (!link_interest(set, filter, qos0_only)) {
        return;
    }
    context_.kv.put(key_of(Table::kInterest, set.value(), filter), qos0_only ? kQos0OnlyRow : "");
}

bool SubscriptionIndex::set_presence(GroupId set, std::string_view filter,
                                     const Presence& presence) {
    Member* member = groups_.find_member(filter, Member{nullptr, set}.order());
    if (member == nullptr) {
        return false;
    }
    std::string row;
    encode(presence, row);
    context_.kv.put(key_of(Table::kInterest, set.value(), filter), row);
    const Presence before = std::exchange(member->presence, presence).value_or(Presence{});
    return presence.ready != 0 && before.ready == 0;
}

void SubscriptionIndex::drop_interest(GroupId set, std::string_view filter) {
    if (const std::optional<Fold> fold = parse_fold(filter)) {
        folds_.drop(set, *fold);
    } else if (parse_shared_filter(filter)) {
        Member member;
        member.set = set;
        held_interests_ -= leave(filter, member.order()) ? 1 : 0;
    } else {
        std::string_view plain = filter;
        TopicTrie<Target>& trie = trie_for_update(plain);
        held_interests_ -= trie.erase(plain, [&](const Target& target) {
            return is_set(target) && target.identifier == set.value();
        });
    }
    context_.kv.erase(key_of(Table::kInterest, set.value(), filter));
}

void SubscriptionIndex::replace_orphaned_members(Group& group) {
    const auto is_ghost = [this](const Member& member) {
        return member.session != nullptr && context_.is_ghost(member.session->client_id);
    };
    if (std::erase_if(group.members, is_ghost) != 0) {
        add_interest(context_.half.other, group.filter);
    }
}

bool SubscriptionIndex::erase_orphaned_interests(std::string& cursor, std::size_t count) {
    const std::string prefix = key_of(Table::kInterest);
    std::vector<std::string> keys;
    context_.kv.scan(std::max(prefix, cursor), after_prefix(prefix),
                     [&](std::string_view key, std::string_view) {
                         keys.emplace_back(key);
                         return keys.size() < count;
                     });
    for (const std::string_view key : keys) {
        const std::string_view filter = without_fold_head(key.substr(9));
        if (!is_shared_filter(filter) && !is_hint(filter) && !has_wildcard(device_key(filter)) &&
            context_.is_ghost(filter)) {
            const auto set = static_cast<std::uint32_t>(ByteReader(key.substr(1)).key_u64());
            drop_interest(GroupId(set), key.substr(9));
        }
        cursor = key;
    }
    return keys.size() < count;
}

void SubscriptionIndex::copy_memberships(GroupId parent, GroupId child) {
    for (const Group* group = groups_.after({}); group != nullptr;
         group = groups_.after(group->filter)) {
        if (const Member* member =
                groups_.find_member(group->filter, Member{nullptr, parent}.order())) {
            const std::optional<Presence> presence = member->presence;
            add_interest(child, group->filter);
            if (presence) {
                set_presence(child, group->filter, *presence);
            }
        }
    }
}

}  // namespace causeway::state
