#include "core/state/session/subscription_index.h"

#include <algorithm>
#include <utility>

#include "core/message/topic.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// This is the row of a plain interest that is wanted only at QoS 0. Any other has an empty row.
constexpr std::string_view kQos0OnlyRow = "0";

bool is_remote_set(const MatchTarget& target) {
    return target.session == nullptr && !target.is_shared_subscription;
}

Member as_member(Session& session, const Subscription& subscription) {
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
        index_interest(set, key.substr(9), row == kQos0OnlyRow);
        Member* member =
            subscription_groups_.find_member(key.substr(9), Member{nullptr, set}.order());
        if (Presence presence; member != nullptr && !row.empty() && decode(row, presence)) {
            member->presence = presence;
        }
        return true;
    });
}

void SubscriptionIndex::refresh_match_cache(std::string_view topic, bool also_denied) {
    cache_includes_denied_ = also_denied;
    cached_topic_.clear();
    cached_topic_ += topic;  // Assigning is slower, since it allows for overlap.
    cached_targets_.clear();
    target_trie_.match(topic,
                       [this](const MatchTarget& target) { cached_targets_.push_back(target); });
    permitted_filters_.match(topic, also_denied, cached_targets_);
    if (remote_folds_.size() != 0 && remote_folds_.match(topic, cached_targets_)) {
        cached_topic_.clear();  // A split may change the result before the next call.
    }
}

void SubscriptionIndex::add_subscription(Session& session, Subscription& subscription) {
    ++subscription_count_;
    filter_heap_bytes_ += heap_bytes(subscription.filter);
    if (parse_shared_filter(subscription.filter)) {
        if (!context_.is_ghost(session.client_id)) {
            join_group(subscription.filter, as_member(session, subscription));
        }
        return;
    }
    add_plain_subscription(session, subscription);
}

void SubscriptionIndex::remove_subscription(Session& session, std::string_view filter) {
    --subscription_count_;
    filter_heap_bytes_ -= heap_bytes(filter);
    if (parse_shared_filter(filter)) {
        leave_group(filter, session.id);
        return;
    }
    remove_plain_subscription(session, *subscription_of(session, filter));
}

void SubscriptionIndex::reindex_session(Session& session) {
    for (const Subscription& subscription : session.subscriptions) {
        if (!parse_shared_filter(subscription.filter)) {
            remove_plain_subscription(session, subscription);
            add_plain_subscription(session, subscription);
        }
    }
}

void SubscriptionIndex::add_plain_subscription(Session& session, const Subscription& subscription) {
    const MatchTarget target{&session,
                             subscription.identifier,
                             subscription.qos,
                             subscription.no_local,
                             subscription.retain_as_published,
                             false};
    cached_topic_.clear();
    if (!session.rows.filtered ||
        !permitted_filters_.try_add_subscription(subscription.filter, target,
                                                 session_users_.read_filter_of(session))) {
        subscription.place = insert_target(subscription.filter, target);
    }
}

void SubscriptionIndex::remove_plain_subscription(const Session& session,
                                                  const Subscription& subscription) {
    cached_topic_.clear();
    if (!permitted_filters_.remove_subscription(subscription.filter, session)) {
        erase_target(subscription.filter, subscription.place);
    }
}

std::uint32_t SubscriptionIndex::insert_target(std::string_view filter, const MatchTarget& target) {
    const std::uint32_t place = trie_for_update().insert(filter, target);
    filters_with_many_subscribers_.on_subscription_added(
        target_trie_, filter, [](const MatchTarget& other) { return !is_remote_set(other); });
    return place;
}

void SubscriptionIndex::erase_target(std::string_view filter, std::uint32_t place) {
    trie_for_update().erase_at(filter, place);
    filters_with_many_subscribers_.on_subscription_removed(filter);
}

SubscriberCountChanges SubscriptionIndex::take_subscriber_count_changes(bool all) {
    SubscriberCountChanges changes;
    filters_with_many_subscribers_.take_count_changes(all, changes);
    permitted_filters_.filters_with_many_subscribers().take_count_changes(all, changes);
    return changes;
}

void SubscriptionIndex::join_group(std::string_view filter, const Member& member) {
    if (subscription_groups_.join(filter, member)) {
        MatchTarget target;
        target.identifier = subscription_groups_.slot_of(filter);
        target.is_shared_subscription = true;
        trie_position_by_shared_subscription_.resize(std::max<std::size_t>(
            trie_position_by_shared_subscription_.size(), target.identifier + 1));
        trie_position_by_shared_subscription_[target.identifier] =
            insert_target(parse_shared_filter(filter)->filter, target);
    }
}

bool SubscriptionIndex::leave_group(std::string_view filter, std::uint64_t member_order) {
    if (subscription_groups_.find_member(filter, member_order) == nullptr) {
        return false;
    }
    const std::uint32_t slot = subscription_groups_.slot_of(filter);
    if (subscription_groups_.leave(filter, member_order)) {
        erase_target(parse_shared_filter(filter)->filter,
                     trie_position_by_shared_subscription_[slot]);
    }
    return true;
}

bool SubscriptionIndex::has_local_subscription(std::string_view filter) {
    if (!parse_shared_filter(filter)) {
        return permitted_filters_.has_filter(filter) ||
               any_subscriber_of(filter, [](const MatchTarget&) { return true; });
    }
    const Group* group = subscription_groups_.find(filter);
    // Among the members of a shared subscription, local sessions sort before other sets.
    return group != nullptr && group->members.front().session != nullptr;
}

bool SubscriptionIndex::any_subscriber_of(std::string_view filter,
                                          absl::FunctionRef<bool(const MatchTarget&)> is_wanted) {
    return target_trie_.find(filter, [is_wanted](const MatchTarget& target) {
        return target.session != nullptr && is_wanted(target);
    }) != nullptr;
}

const Session* SubscriptionIndex::other_subscriber(std::string_view filter,
                                                   const Session& session) {
    const MatchTarget* found = target_trie_.find(filter, [&session](const MatchTarget& target) {
        return target.session != nullptr && target.session != &session;
    });
    return found != nullptr ? found->session : permitted_filters_.other_subscriber(filter, session);
}

std::optional<std::uint8_t> SubscriptionIndex::highest_plain_qos(std::string_view topic) {
    std::optional<std::uint8_t> highest;
    const auto add = [&highest](const MatchTarget& target) {
        if (!target.is_shared_subscription) {
            highest = std::max(highest.value_or(0), target.qos);
        }
    };
    match(topic, add);
    remote_hint_trie_.match(topic, add);
    return highest;
}

TopicTrie<MatchTarget>& SubscriptionIndex::trie_for_update(std::string_view& interest) {
    if (!is_hint(interest)) {
        return trie_for_update();
    }
    interest.remove_prefix(1);
    return remote_hint_trie_;
}

bool SubscriptionIndex::index_interest(GroupId set, std::string_view filter, bool qos0_only) {
    if (const std::optional<Fold> fold = parse_fold(filter)) {
        cached_topic_.clear();
        return remote_folds_.add_fold(set, *fold, qos0_only);
    }
    if (parse_shared_filter(filter)) {
        const Member member{nullptr, set};
        if (subscription_groups_.find_member(filter, member.order()) != nullptr) {
            return false;
        }
        join_group(filter, member);
    } else {
        const auto same = [&](const MatchTarget& target) {
            return is_remote_set(target) && target.identifier == set.value();
        };
        MatchTarget target;
        target.qos = qos0_only ? 0 : 2;
        TopicTrie<MatchTarget>& trie = trie_for_update(filter);
        if (MatchTarget* held = trie.find(filter, same)) {
            return std::exchange(held->qos, target.qos) != target.qos;
        }
        target.identifier = set.value();
        trie.insert(filter, target);
    }
    ++unfolded_interest_count_;
    return true;
}

void SubscriptionIndex::add_interest(GroupId set, std::string_view filter, bool qos0_only) {
    if (!index_interest(set, filter, qos0_only)) {
        return;
    }
    context_.kv.put(key_of(Table::kInterest, set.value(), filter), qos0_only ? kQos0OnlyRow : "");
}

void SubscriptionIndex::drop_interest(GroupId set, std::string_view filter) {
    if (const std::optional<Fold> fold = parse_fold(filter)) {
        remote_folds_.remove_fold(set, *fold);
    } else if (parse_shared_filter(filter)) {
        unfolded_interest_count_ -= leave_group(filter, Member{nullptr, set}.order()) ? 1 : 0;
    } else {
        std::string_view plain = filter;
        TopicTrie<MatchTarget>& trie = trie_for_update(plain);
        unfolded_interest_count_ -= trie.erase(plain, [&](const MatchTarget& target) {
            return is_remote_set(target) && target.identifier == set.value();
        });
    }
    context_.kv.erase(key_of(Table::kInterest, set.value(), filter));
}

void SubscriptionIndex::replace_members_moved_by_split(Group& group) {
    const auto is_ghost = [this](const Member& member) {
        return member.session != nullptr && context_.is_ghost(member.session->client_id);
    };
    if (std::erase_if(group.members, is_ghost) != 0) {
        group.are_reachable_known = false;
        add_interest(context_.half.other, group.filter);
    }
}

bool SubscriptionIndex::erase_interests_moved_by_split(std::string& cursor, std::size_t count) {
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

void SubscriptionIndex::copy_shared_subscriptions_to_child(GroupId parent, GroupId child) {
    for (Group* group = subscription_groups_.after({}); group != nullptr;
         group = subscription_groups_.after(group->filter)) {
        if (const Member* member =
                subscription_groups_.find_member(group->filter, Member{nullptr, parent}.order())) {
            const std::optional<Presence> presence = member->presence;
            add_interest(child, group->filter);
            if (presence) {
                subscription_groups_.store_presence(
                    *group, *member_of(*group, Member{nullptr, child}.order()), *presence);
            }
        }
    }
}

}  // namespace causeway::state
