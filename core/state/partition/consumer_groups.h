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
    std::string tenant{};  // who created the group; from level 21 on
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

    // Returns false if a row is damaged.
    bool load();
    // Applies a kConsumerGroup command. Precondition: the set is at level 12.
    ResultCode apply(ByteReader& in, std::string& detail);
    // Expires members and old offsets that are due, within a bounded amount of work.
    void step();
    [[nodiscard]] SetMs next_timer() const;
    // Returns the encoded page; nullopt if the key is not a query of groups.
    [[nodiscard]] std::optional<std::string> read(std::string_view record_key) const;
    // Returns the first unread offsets of the groups that have an offset in the stream. A partition
    // in which such a group has no offset is wholly unread.
    [[nodiscard]] streaming::Unread unread(streaming::Id stream) const;

    // Drops the timers of the groups that a split gives to the other half.
    void apply_split();
    // Erases some of the groups that a split gave to the other half. Returns true if none is left.
    bool erase_orphaned_rows(std::string& cursor);

private:
    struct Group : ConsumerGroupRow {
        std::string name{};
        std::map<streaming::PartitionId, cg::Position> positions{};
        std::size_t member_bytes = 0;
        std::size_t position_bytes = 0;
    };
    using Timers = std::set<std::pair<std::uint64_t, std::string>>;  // with the groups' names

    cg::Answer apply(const cg::Command& command);
    cg::Answer apply(const cg::Command& command, Group& group);
    cg::Refusal commit(const cg::Commit& command, Group& group);
    void drop_positions(Group& group, absl::FunctionRef<bool(const cg::Position&)> should_drop);
    void expire_offsets(Group& group);
    // If the tenant lacks capacity for a new group, erases its longest unused one, provided that
    // was unused for at least kOffsetRetentionMs of running time.
    void evict_unused_group(std::string_view tenant);
    void erase(Group& group);
    void advance_clock();
    // Returns how much more of the budget the group may use, given that it uses `held`.
    [[nodiscard]] std::size_t available_bytes(const Group& group, Budget budget,
                                              std::size_t held) const;
    void update_ledger(const Group& group, Budget budget, Change change);
    void store_members(const Group& group, const Rebalancer::Changes& changes);
    // Updates the group's timer, byte count and row from its membership.
    void store(Group& group);

    Context& context_;
    Readers& readers_;
    HasStream has_stream_;
    std::map<std::string, Group> groups_;
    // Maps each stream to the groups that have an offset in it. Orphaned groups are left out.
    std::set<std::pair<streaming::Id, std::string>> by_stream_;
    ServedClockRow clock_;
    Timers deadlines_;  // of the groups with members, in served time
    Timers reviews_;    // of all groups, in set time
};

}  // namespace causeway::state
