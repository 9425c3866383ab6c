// Indexes the plain subscriptions that match more than their sessions may read. Each is held by the
// parts of its filter that the session's permissions allow, so that a publish does not look at the
// sessions that may not read it. Rules that deny, and rules about QoS, are left to the check at
// delivery. It is a part of SubscriptionIndex. Apply thread only.
//
// This index changes only what a publish costs, so replicas may differ in it at any format level.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "core/message/trie.h"
#include "core/state/session/wide_filters.h"
#include "core/state/table/session.h"

namespace causeway::state {

struct MatchTarget {
    Session* session = nullptr;  // This is null for another set or a group.
    // This is the subscription identifier, the other set's id, or the group's slot.
    std::uint32_t identifier = 0;
    std::uint8_t qos = 0;  // Another set has QoS 0 or 2.
    bool no_local = false;
    bool retain_as_published = false;
    bool is_shared_subscription = false;
};

// Returns the filter of exactly the topics that both valid filters match, or "" if none does.
[[nodiscard]] std::string intersect_filters(std::string_view a, std::string_view b);

class PermittedFilterIndex {
public:
    // `read_filter` is the session's read filter (core/message/read_filter.h). Returns false, and
    // adds nothing, if one rule allows the whole filter or the session has used up its memory here.
    bool try_add_subscription(std::string_view filter, const MatchTarget& target,
                              std::string_view read_filter);
    // Returns false if the subscription is not held here.
    bool remove_subscription(std::string_view filter, const Session& session);
    [[nodiscard]] bool has_filter(std::string_view filter) const {
        return subscribers_by_filter_.contains(filter);
    }
    // Returns another session that has this filter here, or null.
    [[nodiscard]] const Session* other_subscriber(std::string_view filter,
                                                  const Session& session) const;

    // Appends each matching subscription once if its session may be allowed to read the topic. Of
    // the others it appends enough to tell that the topic has subscribers, or all if `also_denied`.
    void match(std::string_view topic, bool also_denied, std::vector<MatchTarget>& out);

    FiltersWithManySubscribers& filters_with_many_subscribers() {
        return filters_with_many_subscribers_;
    }
    [[nodiscard]] std::size_t memory_bytes() const {
        return subscription_memory_bytes_ + subscribed_filter_trie_.memory_bytes() +
               permitted_filter_trie_.memory_bytes();
    }

private:
    struct PermittedFilter {
        std::string filter;
        std::uint32_t trie_position = 0;
    };
    struct IndexedSubscription {
        MatchTarget target;
        std::vector<PermittedFilter> permitted_filters{};
        std::size_t memory_bytes = 0;
        std::uint64_t last_returned_by_match_call = 0;
    };
    struct FilterSubscribers {
        std::map<std::uint64_t, IndexedSubscription> by_session_id;
        std::uint32_t trie_position = 0;
    };

    std::map<std::string, FilterSubscribers, std::less<>> subscribers_by_filter_;
    TopicTrie<FilterSubscribers*> subscribed_filter_trie_;
    TopicTrie<IndexedSubscription*> permitted_filter_trie_;
    FiltersWithManySubscribers filters_with_many_subscribers_;
    absl::flat_hash_map<std::uint64_t, std::size_t> memory_bytes_by_session_id_;
    std::size_t subscription_memory_bytes_ = 0;
    std::uint64_t match_count_ = 0;
};

}  // namespace causeway::state
