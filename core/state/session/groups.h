// The groups of shared subscriptions (MQTT 5.0 §4.8.2): who belongs to each and whose turn it is. A
// member is a session of this set, or another set that has members of its own. Members are sorted,
// and the turn is the last member chosen, so that a replica that was restarted chooses alike. The
// choice itself is made by SharedSubscriptions (share.h). Apply thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_set.h>

#include "core/state/table/context.h"
#include "core/state/table/rows.h"
#include "core/state/table/session.h"

namespace causeway::state {

struct Member {
    Session* session = nullptr;  // null: another set
    GroupId set;
    std::uint32_t identifier = 0;
    std::uint8_t qos = 0;
    bool retain_as_published = false;
    std::optional<Presence> presence{};  // of another set; nothing: it has not told

    // Sessions by id, then sets by number.
    [[nodiscard]] std::uint64_t order() const {
        return session != nullptr ? session->id : std::uint64_t{1} << 63 | set.value();
    }
};

// Another set is chosen as often in a row as it has members.
struct Turn {
    std::uint64_t last = 0;     // order() of the last one chosen
    std::uint32_t repeats = 0;  // how often it was chosen again
};

// If one turn served both kinds of choice, each would make the other skip members.
struct Turns {
    Turn all;
    Turn own;  // among this set's sessions, for what another set has sent; from level 12 on
};

struct Group {
    std::string filter;  // "$share/name/filter"
    std::vector<Member> members;
    Turns logged;
    Turns unlogged;                // QoS 0, which is not replicated
    std::optional<Presence> told;  // to the other sets; nothing: they are to be told
    // From level 12 on: messages of it may wait for a member that is away, and no work is under
    // way to hand them over.
    bool stranded = false;
    bool dirty = false;
    bool touched = false;  // SharedSubscriberCounts counts it when the entry ends
};

class Groups {
public:
    explicit Groups(Context& context) : context_(context) {}
    // Whose turn it was; before the members join again.
    bool load();
    void flush();

    // Effect: adds the member, or replaces it. True: it is the first one.
    bool join(std::string_view filter, const Member& member);
    // Effect: removes the member with this order(). True: it was the last one, and the group is
    // gone.
    bool leave(std::string_view filter, std::uint64_t order);
    // The number a group has while it exists, for the trie. Precondition: it exists.
    [[nodiscard]] std::uint32_t slot_of(std::string_view filter) const;
    [[nodiscard]] Group& at(std::uint32_t slot) { return *slots_[slot]; }
    [[nodiscard]] Group* find(std::string_view filter);
    [[nodiscard]] std::size_t size() const { return by_filter_.size(); }
    // The first group behind this filter; null: there is none.
    [[nodiscard]] Group* after(std::string_view filter);
    // Null: it is no member.
    [[nodiscard]] Member* find_member(std::string_view filter, std::uint64_t order);
    // Effect: its row is written with the next commit.
    void mark(Group& group);

    // Call when a member gets a connection, and when any connection ends.
    void connected(std::uint64_t epoch) { epochs_.insert(epoch); }
    void disconnected(std::uint64_t epoch) { epochs_.erase(epoch); }
    // False: this connection is no member's. True may differ between replicas, so check it.
    [[nodiscard]] bool may_have(std::uint64_t epoch) const { return epochs_.contains(epoch); }

private:
    Context& context_;
    absl::btree_map<std::string, std::uint32_t, std::less<>> by_filter_;
    std::vector<std::unique_ptr<Group>> slots_;
    std::vector<std::uint32_t> free_;
    absl::btree_map<std::string, SharedSubscriptionTurnRow, std::less<>>
        loaded_;  // until they join
    std::vector<std::string> dirty_;
    absl::flat_hash_set<std::uint64_t> epochs_;  // of connections that are or were members
};

}  // namespace causeway::state
