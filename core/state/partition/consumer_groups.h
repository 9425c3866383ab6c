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

class UnreadTracker;

struct ConsumerGroupRow {
    std::uint64_t id = 0;  // It is part of the keys of the group's other rows.
    Membership membership{};
    // It is never later than membership.next_deadline().
    OutageFreeTimeMs member_timeout_check_at = 0;
    SetMs last_had_members_at = 0;
    SetMs offset_expiry_check_at = 0;
    std::string tenant{};  // The tenant that created the group, stored from level 21 on.
};

struct MemberTimeoutClockRow {
    SetMs last_advanced_at = 0;
    OutageFreeTimeMs elapsed_outage_free_ms = 0;
    // After an outage, members get until then to reconnect.
    OutageFreeTimeMs reconnect_grace_until = 0;
};

class ConsumerGroups {
public:
    using StreamExists = std::function<bool(streaming::Id stream)>;

    ConsumerGroups(Context& context, UnreadTracker& readers, StreamExists stream_exists)
        : context_(context), unread_tracker_(readers), stream_exists_(std::move(stream_exists)) {}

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

    void drop_timers_of_moved_groups();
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
    void advance_member_timeout_clock();
    [[nodiscard]] std::size_t budget_bytes_left(const Group& group, Budget budget,
                                                std::size_t used) const;
    void update_ledger(const Group& group, Budget budget, UsageChange change);
    void store_members(const Group& group, const Rebalancer::Changes& changes);
    // Updates the group's timer, byte count and row from its membership.
    void store_group(Group& group);

    Context& context_;
    UnreadTracker& unread_tracker_;
    StreamExists stream_exists_;
    std::map<std::string, Group> groups_;
    // Maps each stream to the groups that have an offset in it. Orphaned groups are left out.
    std::set<std::pair<streaming::Id, std::string>> groups_by_stream_;
    MemberTimeoutClockRow timeout_clock_;
    GroupNamesByTime membership_deadlines_;  // Its times are OutageFreeTimeMs.
    GroupNamesByTime offset_expiry_checks_;  // Its times are set times.
};

}  // namespace causeway::state
