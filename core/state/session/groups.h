// The groups of shared subscriptions (MQTT 5.0 §4.8.2): who belongs to each and whose turn it is. A
// member is a session of this set, or another set that has members of its own. Members are sorted,
// and the turn is the last member chosen, so that a replica that was restarted chooses alike. The
// choice itself is made by SharedDispatch (shared_dispatch.h). Apply thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_set.h>
#include <absl/functional/function_ref.h>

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
    SharedBacklogRow backlog;              // from level 22 on
    std::vector<std::uint32_t> reachable;  // see Groups::reachable_members()
    bool are_reachable_known = false;
    bool dirty = false;
    bool is_backlog_dirty = false;
    bool awaits_hand_out = false;
    bool touched = false;  // SharedSubscriberCounts counts it when the entry ends
};

// Returns the member with this order(), or null.
[[nodiscard]] Member* member_of(Group& group, std::uint64_t order);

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
    // Calls `visit` with each group that the session is a member of.
    void for_each_group_of(const Session& session, absl::FunctionRef<void(Group&)> visit);
    // Returns the indexes of the members that are other sets, or sessions with a connection.
    const std::vector<std::uint32_t>& reachable_members(Group& group);
    // Stores what another set has told of its members.
    void store_presence(const Group& group, Member& member, const Presence& presence);

    // Sets Group::stranded.
    void mark_stranded(Group& group);
    // Call when Group::backlog has changed.
    void mark_backlog(Group& group);
    // Makes what is next appended to the session's inbox the newest of the group's backlog.
    void add_backlog_holder(Group& group, const Session& session);
    // Call when a group's backlog, if it has one, may have grown or a member may have room.
    void mark_for_hand_out(Group& group);
    // Returns the groups that were marked so, sorted by their filters.
    [[nodiscard]] std::vector<Group*> take_marked_for_hand_out();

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
    absl::btree_map<std::string, SharedBacklogRow, std::less<>> loaded_backlogs_;  // the same
    std::vector<std::string> dirty_;
    std::vector<std::string> filters_to_hand_out_;
    absl::flat_hash_set<std::uint64_t> epochs_;  // of connections that are or were members
};

}  // namespace causeway::state
