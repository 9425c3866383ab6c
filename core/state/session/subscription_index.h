// Finds who wants a topic. One trie holds the subscriptions of this set's sessions, the groups of
// shared subscriptions and the interests of other sets. Apply thread only.
//
// Invariants:
// - A plain subscription or interest is one target in the trie. A shared one is a member of its
//   group, and the group is one target for as long as it has members.
// - A plain subscription that matches more than its session may read is in the PermittedFilterIndex
//   instead, by the read filter that the session has now.
// - What an audience subscribes to is one target for all its members (audiences.h).
// - A fold of another set is in the FoldIndex, and matches as an interest of that set does.
// - Only this part lets members join and leave groups.
// - An interest of another set is held once, however often it is added, and has one row.
// - The order of matches may differ between replicas, because it depends on when each was loaded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "core/message/trie.h"
#include "core/state/session/fold_index.h"
#include "core/state/session/groups.h"
#include "core/state/session/permitted_filter_index.h"
#include "core/state/session/users.h"
#include "core/state/session/wide_filters.h"
#include "core/state/table/context.h"

namespace causeway::state {

class SubscriptionIndex {
public:
    SubscriptionIndex(Context& context, Groups& groups, const SessionUsers& users)
        : context_(context), subscription_groups_(groups), session_users_(users) {}

    void load_interests();

    // Indexes the subscription and sets its `place`. Precondition: it is not indexed yet.
    void add_subscription(Session& session, Subscription& subscription);
    // Removes the subscription from the index. Precondition: it is there, and the session has it.
    void remove_subscription(Session& session, std::string_view filter);
    // These two only place a plain subscription, for audiences, and do not count it.
    void add_plain_subscription(Session& session, const Subscription& subscription);
    void remove_plain_subscription(const Session& session, const Subscription& subscription);
    // Call it when the session's read filter has changed.
    void reindex_session(Session& session);
    // These two note that another set has subscriptions to the filter, or no longer has any.
    void add_interest(GroupId set, std::string_view filter, bool qos0_only = false);
    void drop_interest(GroupId set, std::string_view filter);

    // Replaces the subscribers that a split has moved by one member that stands for their set.
    void replace_members_moved_by_split(Group& group);
    // Scans `count` interests from `cursor` on, and erases those in topics that a split gave to the
    // other half. Returns true if they were the last.
    bool erase_interests_moved_by_split(std::string& cursor, std::size_t count);
    // Makes the child of a split that this set observes a member of every shared subscription that
    // the parent is in.
    void copy_shared_subscriptions_to_child(GroupId parent, GroupId child);

    // Calls `visit` with each target whose filter matches. `visit` must neither change the index
    // nor call match(). A repeat of the last topic needs no lookup. Sessions that may not read the
    // topic are mostly left out, unless `also_denied` is set.
    template <typename Visit>
    void match(std::string_view topic, Visit&& visit, bool also_denied = false) {
        // Only the other half of a split knows what an orphaned session may read by now.
        also_denied = also_denied || context_.half.other;
        if (topic != cached_topic_ || topic.empty() || also_denied != cache_includes_denied_) {
            refresh_match_cache(topic, also_denied);
        }
        context_.spend(cached_targets_.size());
        for (const MatchTarget& target : cached_targets_) {
            visit(target);
        }
    }
    // Returns the highest QoS at which a plain subscription of any set may want a topic under a
    // listed prefix. Returns nullopt if none does.
    [[nodiscard]] std::optional<std::uint8_t> highest_plain_qos(std::string_view topic);
    [[nodiscard]] bool has_local_subscription(std::string_view filter);
    // Returns whether `is_wanted` is true of a plain subscription in the trie with this filter.
    [[nodiscard]] bool any_subscriber_of(std::string_view filter,
                                         absl::FunctionRef<bool(const MatchTarget&)> is_wanted);
    // Returns any other session with exactly this plain filter, or null.
    [[nodiscard]] const Session* other_subscriber(std::string_view filter, const Session& session);

    // Returns how the subscriber counts of filters with many subscribers have changed since the
    // last call, or with `all` the whole counts.
    [[nodiscard]] SubscriberCountChanges take_subscriber_count_changes(bool all);

    [[nodiscard]] std::size_t subscription_count() const { return subscription_count_; }
    [[nodiscard]] std::size_t remote_interest_count() const {
        return unfolded_interest_count_ + remote_folds_.size();
    }
    // These two functions return estimates of heap memory.
    [[nodiscard]] std::size_t subscription_memory_bytes() const {
        return subscription_count_ * sizeof(Subscription) + filter_heap_bytes_;
    }
    [[nodiscard]] std::size_t trie_memory_bytes() const {
        return target_trie_.memory_bytes() + permitted_filters_.memory_bytes();
    }

private:
    void refresh_match_cache(std::string_view topic, bool also_denied);
    // These two functions are for the targets of sessions and groups, which count in
    // FiltersWithManySubscribers.
    std::uint32_t insert_target(std::string_view filter, const MatchTarget& target);
    void erase_target(std::string_view filter, std::uint32_t place);
    // Returns the trie for a change, and forgets the cached match.
    TopicTrie<MatchTarget>& trie_for_update() {
        cached_topic_.clear();
        return target_trie_;
    }
    // Returns the trie of a plain interest or a hint for a change, and makes `interest` its filter.
    TopicTrie<MatchTarget>& trie_for_update(std::string_view& interest);
    // Returns false if the interest is held already, at that QoS.
    bool index_interest(GroupId set, std::string_view filter, bool qos0_only);
    void join_group(std::string_view filter, const Member& member);
    // Returns false if the group had no such member.
    bool leave_group(std::string_view filter, std::uint64_t member_order);

    Context& context_;
    Groups& subscription_groups_;
    const SessionUsers& session_users_;
    TopicTrie<MatchTarget> target_trie_;
    TopicTrie<MatchTarget> remote_hint_trie_;
    FoldIndex remote_folds_{context_};
    PermittedFilterIndex permitted_filters_;
    FiltersWithManySubscribers filters_with_many_subscribers_;
    bool cache_includes_denied_ = false;
    std::string cached_topic_;  // This is empty if a trie has changed since the last lookup.
    std::vector<MatchTarget> cached_targets_;
    std::vector<std::uint32_t> trie_position_by_shared_subscription_;
    std::size_t unfolded_interest_count_ = 0;
    std::size_t subscription_count_ = 0;
    std::size_t filter_heap_bytes_ = 0;
};

}  // namespace causeway::state
