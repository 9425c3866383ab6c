// Holds the consumer groups of a set, with their offsets, timers and limits, both in rows and in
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
    std::uint64_t id = 0;  // It is part of the keys of the group's other rows.
    Membership membership{};
    // It is never later than membership.next_deadline().
    AvailableTimeMs member_timeout_check_at = 0;
    SetMs last_had_members_at = 0;
    SetMs offset_expiry_check_at = 0;
    std::string tenant{};  // The tenant that created the group, stored from level 21 on.
};

struct AvailableTimeClockRow {
    SetMs read_at = 0;
    AvailableTimeMs available_time_ms = 0;
    // After an outage, members get until then to reconnect.
    AvailableTimeMs reconnect_grace_until = 0;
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
    // Removes timed-out consumers and expired offsets, within a bounded amount of work.
    void run_due_timers();
    [[nodiscard]] SetMs next_timer() const;
    // Returns the encoded page; nullopt if the key is not a query of groups.
    [[nodiscard]] std::optional<std::string> answer_query(std::string_view record_key) const;
    // Returns the first unread offsets of the groups that have an offset in the stream. A partition
    // in which such a group has no offset is wholly unread.
    [[nodiscard]] streaming::Unread unread_offsets(streaming::Id stream) const;

    // Drops the timers of the groups that a split gives to the other half.
    void apply_split();
    // Erases some of the groups that a split gave to the other half. Returns true if none is left.
    bool erase_orphaned_rows(std::string& cursor);

private:
    struct Group : ConsumerGroupRow {
        std::string name{};
        std::map<streaming::PartitionId, cg::Position> committed_offsets{};
        std::size_t membership_bytes = 0;
        std::size_t committed_offset_bytes = 0;
    };
    using GroupNamesByTime = std::set<std::pair<std::uint64_t, std::string>>;

    cg::Answer apply(const cg::Command& command);
    cg::Answer apply(const cg::Command& command, Group& group);
    cg::Refusal commit_offsets(const cg::Commit& command, Group& group);
    void drop_offsets(Group& group, absl::FunctionRef<bool(const cg::Position&)> should_drop);
    void expire_offsets(Group& group);
    // If the tenant lacks capacity for a new group, erases its longest unused one, provided that
    // was unused for at least kOffsetRetentionMs of running time.
    void evict_unused_group_if_tenant_full(std::string_view tenant);
    void erase_group(Group& group);
    void advance_available_time_clock();
    // Returns how much more of the budget the group may use, given that it uses `held`.
    [[nodiscard]] std::size_t available_bytes(const Group& group, Budget budget,
                                              std::size_t held) const;
    void update_ledger(const Group& group, Budget budget, UsageChange change);
    void store_members(const Group& group, const Rebalancer::Changes& changes);
    // Updates the group's timer, byte count and row from its membership.
    void store_group(Group& group);

    Context& context_;
    Readers& readers_;
    HasStream has_stream_;
    std::map<std::string, Group> groups_;
    // Maps each stream to the groups that have an offset in it. Orphaned groups are left out.
    std::set<std::pair<streaming::Id, std::string>> groups_by_stream_;
    AvailableTimeClockRow available_time_clock_;
    GroupNamesByTime membership_deadlines_;  // Its times are AvailableTimeMs.
    GroupNamesByTime offset_expiry_checks_;  // Its times are set times.
};

}  // namespace causeway::state
