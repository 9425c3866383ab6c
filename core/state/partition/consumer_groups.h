// The consumer groups of a set, with their offsets, timers, limits and rows. All of it is also in
// memory. docs/formats/consumer-groups.md describes the commands. Apply thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/state/partition/membership.h"
#include "core/state/table/context.h"

namespace causeway::state {

class Readers;

struct ConsumerGroupRow {
    std::uint64_t id = 0;  // part of the keys of the group's other rows
    Membership membership{};
    ServedMs due = 0;      // never later than membership.due()
    SetMs used_at = 0;     // when the group last had members
    SetMs review_at = 0;   // when old offsets are next looked for
    std::string holder{};  // the owner that has made it; from level 17 on
};

struct ServedClockRow {
    SetMs read_at = 0;
    ServedMs served = 0;
    ServedMs grace_until = 0;  // after an outage, members get until then to reconnect
};

class ConsumerGroups {
public:
    using HasStream = std::function<bool(streaming::Id stream)>;

    ConsumerGroups(Context& context, Readers& readers, HasStream has_stream)
        : context_(context), readers_(readers), has_stream_(std::move(has_stream)) {}

    // False: a row is damaged.
    bool load();
    // Applies a kConsumerGroup command. Precondition: the set is at kLevelOfStreaming.
    ResultCode perform(ByteReader& in, std::string& detail);
    // Effect: a bounded slice of what is due.
    void step();
    [[nodiscard]] SetMs next_timer() const;
    // Returns the encoded page; nullopt if the key is not a query of groups.
    [[nodiscard]] std::optional<std::string> read(std::string_view record_key) const;
    // What the groups that have an offset in the stream have not read. In a partition for which
    // such a group has none, that is everything.
    [[nodiscard]] streaming::Unread unread(streaming::Id stream) const;

    // Effect: at a split, drops the timers of the groups that go to the other half.
    void divide();
    // Effect: erases a slice of what a split has given to the other half. True: nothing is left.
    bool erase_ghosts(std::string& cursor);

private:
    struct Group : ConsumerGroupRow {
        std::string name{};
        std::map<streaming::PartitionId, cg::Position> positions{};
        std::size_t member_bytes = 0;
        std::size_t position_bytes = 0;
    };
    using Timers = std::set<std::pair<std::uint64_t, std::string>>;  // with the groups' names

    cg::Answer perform(const cg::Command& command);
    cg::Answer perform(const cg::Command& command, Group& group);
    cg::Refusal commit(const cg::Commit& command, Group& group);
    void drop_positions(Group& group, absl::FunctionRef<bool(const cg::Position&)> goes);
    void review(Group& group);
    // Effect: if the holder is short of room for a new group, the one of its groups ends that was
    // unused longest, and for at least kOffsetRetentionMs of running time.
    void make_room(std::string_view holder);
    void erase(Group& group);
    void read_clock();
    // How much more the group may have of a budget of which it has `held`.
    [[nodiscard]] std::size_t room(const Group& group, Budget budget, std::size_t held) const;
    void enter(const Group& group, Budget budget, Change change);
    void store_members(const Group& group, const Rebalancer::Changes& changes);
    // Effect: updates the group's timer, byte count and row from its membership.
    void store(Group& group);

    Context& context_;
    Readers& readers_;
    HasStream has_stream_;
    std::map<std::string, Group> groups_;
    // Each stream with the names of the groups that have an offset in it. Ghosts are left out.
    std::set<std::pair<streaming::Id, std::string>> by_stream_;
    ServedClockRow clock_;
    Timers deadlines_;  // of the groups with members, in served time
    Timers reviews_;    // of all groups, in set time
};

}  // namespace causeway::state
