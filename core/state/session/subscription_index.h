// Finds who wants a topic. One trie holds the subscriptions of this set's sessions, the groups of
// shared subscriptions and the interests of other sets. Apply thread only.
//
// Invariants:
// - A plain subscription or interest is one target in the trie. A shared one is a member of its
//   group, and the group is one target for as long as it has members.
// - A plain subscription that matches more than its session may read is in the NarrowedIndex
//   instead, by the read filter that the session has now.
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

#include "core/message/trie.h"
#include "core/state/session/fold_index.h"
#include "core/state/session/groups.h"
#include "core/state/session/narrowed_index.h"
#include "core/state/session/users.h"
#include "core/state/session/wide_filters.h"
#include "core/state/table/context.h"

namespace causeway::state {

class SubscriptionIndex {
public:
    SubscriptionIndex(Context& context, Groups& groups, const Users& users)
        : context_(context), groups_(groups), users_(users) {}

    void load_interests();

    // Indexes the subscription and sets its `place`. Precondition: it is not indexed yet.
    void link(Session& session, Subscription& subscription);
    // Removes the subscription from the index. Precondition: it is there, and the session has it.
    void unlink(Session& session, std::string_view filter);
    // Call it when the session's read filter has changed.
    void reindex(Session& session);
    // These two note that another set has subscriptions to the filter, or no longer has any.
    void add_interest(GroupId set, std::string_view filter, bool qos0_only = false);
    void drop_interest(GroupId set, std::string_view filter);
    // Stores the presence in the interest's row. Returns true if `set` newly has ready members.
    bool set_presence(GroupId set, std::string_view filter, const Presence& presence);

    // Replaces the group's orphaned sessions by the other half of the split, as one member.
    void replace_orphaned_members(Group& group);
    // Scans `count` interests from `cursor` on, and erases those in topics that a split gave to the
    // other half. Returns true if they were the last.
    bool erase_orphaned_interests(std::string& cursor, std::size_t count);
    // Makes the child of a split that this set observes a member of every group of the parent.
    void copy_memberships(GroupId parent, GroupId child);

    // Calls `visit` with each Target whose filter matches. `visit` must neither change the index
    // nor call match(). A repeat of the last topic needs no lookup. Sessions that may not read the
    // topic are mostly left out, unless `also_denied` is set.
    template <typename Visit>
    void match(std::string_view topic, Visit&& visit, bool also_denied = false) {
        // Only the other half of a split knows what an orphaned session may read by now.
        also_denied = also_denied || context_.half.other;
        if (topic != matched_topic_ || topic.empty() || also_denied != matched_denied_) {
            look_up(topic, also_denied);
        }
        context_.spend(matched_.size());
        for (const Target& target : matched_) {
            visit(target);
        }
    }
    // Returns the highest QoS at which a plain subscription of any set may want a topic under a
    // listed prefix. Returns nullopt if none does.
    [[nodiscard]] std::optional<std::uint8_t> plain_qos(std::string_view topic);
    // Returns whether a session of this set subscribes to exactly this filter.
    [[nodiscard]] bool has_own_subscription(std::string_view filter);
    // Returns any other session with exactly this plain filter, or null.
    [[nodiscard]] const Session* other_subscriber(std::string_view filter, const Session& session);

    // Returns how the numbers of subscriptions of wide filters have changed, or `all` of them.
    [[nodiscard]] WidthChanges take_width_changes(bool all);

    [[nodiscard]] std::size_t subscriptions() const { return subscription_count_; }
    [[nodiscard]] std::size_t held_interests() const { return held_interests_ + folds_.size(); }
    // These two functions return estimates of heap memory.
    [[nodiscard]] std::size_t subscriptions_bytes() const {
        return subscription_count_ * sizeof(Subscription) + filter_bytes_;
    }
    [[nodiscard]] std::size_t trie_bytes() const {
        return trie_.memory_bytes() + narrowed_.memory_bytes();
    }

private:
    void look_up(std::string_view topic, bool also_denied);
    void link_plain(Session& session, const Subscription& subscription);
    void unlink_plain(const Session& session, const Subscription& subscription);
    // insert() and erase() are for targets of sessions and groups, which count in WideFilters.
    std::uint32_t insert(std::string_view filter, const Target& target);
    void erase(std::string_view filter, std::uint32_t place);
    // Returns the trie for a change, and forgets the cached match.
    TopicTrie<Target>& trie_for_update() {
        matched_topic_.clear();
        return trie_;
    }
    // Returns the trie of a plain interest or a hint for a change, and makes `interest` its filter.
    TopicTrie<Target>& trie_for_update(std::string_view& interest);
    // Returns false if the interest is held already, at that QoS.
    bool link_interest(GroupId set, std::string_view filter, bool qos0_only);
    void join(std::string_view filter, const Member& member);
    // Returns false if the group had no such member.
    bool leave(std::string_view filter, std::uint64_t order);

    Context& context_;
    Groups& groups_;
    const Users& users_;
    TopicTrie<Target> trie_;
    TopicTrie<Target> hints_;  // of other sets
    FoldIndex folds_{context_};
    NarrowedIndex narrowed_;
    WideFilters wide_;
    bool matched_denied_ = false;
    std::string matched_topic_;  // the last topic looked up; empty: the trie has changed since
    std::vector<Target> matched_;
    std::vector<std::uint32_t> group_places_;  // in the trie, by slot
    std::size_t held_interests_ = 0;           // without folds
    std::size_t subscription_count_ = 0;
    std::size_t filter_bytes_ = 0;  // of subscriptions, on the heap
};

}  // namespace causeway::state
