// The plain subscriptions that match more than their sessions may read. Each is indexed by the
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

struct Target {
    Session* session = nullptr;    // null: another set, or a group
    std::uint32_t identifier = 0;  // the subscription identifier, other set, or group's slot
    std::uint8_t qos = 0;          // of another set: 0 or 2
    bool no_local = false;
    bool retain_as_published = false;
    bool shared = false;  // the target is a shared subscription's group
};

// Returns the filter of exactly the topics that both valid filters match, or "" if none does.
[[nodiscard]] std::string common_filter(std::string_view a, std::string_view b);

class NarrowedIndex {
public:
    // `readable` is the session's read filter (core/message/read_filter.h). Returns false, and adds
    // nothing, if one rule allows the whole filter or the session has used up its memory here.
    bool add(std::string_view filter, const Target& target, std::string_view readable);
    // Returns false if the subscription is not held here.
    bool remove(std::string_view filter, const Session& session);
    [[nodiscard]] bool contains(std::string_view filter) const { return filters_.contains(filter); }
    // Returns another session that has this filter here, or null.
    [[nodiscard]] const Session* other_subscriber(std::string_view filter,
                                                  const Session& session) const;

    // Appends each matching subscription once if its session may be allowed to read the topic. Of
    // the others it appends enough to tell whether the topic has subscribers, or `all`.
    void match(std::string_view topic, bool all, std::vector<Target>& out);

    WideFilters& wide_filters() { return wide_; }
    [[nodiscard]] std::size_t memory_bytes() const {
        return bytes_ + by_filter_.memory_bytes() + by_part_.memory_bytes();
    }

private:
    struct Part {
        std::string filter;
        std::uint32_t place = 0;  // in by_part_
    };
    struct Narrowed {
        Target target;
        std::vector<Part> parts{};
        std::size_t bytes = 0;
        std::uint64_t matched_in = 0;  // The number of the last match() that has appended it.
    };
    struct Subscribers {
        std::map<std::uint64_t, Narrowed> by_session;
        std::uint32_t place = 0;  // in by_filter_
    };

    std::map<std::string, Subscribers, std::less<>> filters_;
    TopicTrie<Subscribers*> by_filter_;
    TopicTrie<Narrowed*> by_part_;
    WideFilters wide_;
    absl::flat_hash_map<std::uint64_t, std::size_t> bytes_of_sessions_;
    std::size_t bytes_ = 0;
    std::uint64_t matches_ = 0;
};

}  // namespace causeway::state
