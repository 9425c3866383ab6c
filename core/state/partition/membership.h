// Runs Kafka's classic protocol, by which the members of one consumer group agree on a generation.
//
// No request waits here. A Join or Sync that needs other members is answered as pending, and is
// sent again. So nothing depends on the connection, the gateway or the leader that it came by.
// ConsumerGroups stores what changes. Pure; apply thread only.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/streaming/group.h"

namespace causeway::state {

namespace cg = streaming::group;

// Counts set time, less the outages in which members could not reach the set.
using OutageFreeTimeMs = std::uint64_t;

struct GenerationRow {
    cg::Phase phase{};
    std::uint32_t generation_id = 0;
    std::string protocol_type{};
    std::string protocol{};
    std::string leader{};
    OutageFreeTimeMs phase_began_at = 0;  // The joining or syncing phase began then.
    // The first consumers of an empty group wait for others until then.
    OutageFreeTimeMs initial_rebalance_delay_ends_at = 0;
};

// A consumer group's member has two rows, so that a heartbeat writes only this small one.
struct MemberJoinAndHeartbeatRow {
    enum class JoinStep : std::uint8_t {
        kHasMemberId,  // It is no member until it joins with that id.
        kJoined,       // It has joined the next generation.
        kAwaitsSync,   // It is in the generation, and has not asked for its assignment.
        kSynced,
    };
    JoinStep join_step{};
    OutageFreeTimeMs last_seen_at = 0;
};
struct MemberRow {
    std::string group_instance_id{};
    cg::Profile profile{};
    std::string assignment{};
};
struct ConsumerMember : MemberRow, MemberJoinAndHeartbeatRow {};

struct Membership {
    GenerationRow generation{};
    std::map<std::string, ConsumerMember> members{};  // by id

    [[nodiscard]] std::size_t estimated_memory_bytes() const;
    // Returns when remove_timed_out_members() must next be called; 0: there are no members.
    [[nodiscard]] OutageFreeTimeMs next_deadline() const;
    [[nodiscard]] cg::Description describe(bool with_members) const;
};

// Applies one command or timer to a consumer group's membership.
class Rebalancer {
public:
    struct Changes {
        std::set<std::string> members_with_changed_heartbeat_row{};
        std::set<std::string> changed_or_removed_member_ids{};
        bool wakes_pending_joins_and_syncs = false;
    };

    Rebalancer(Membership& group, OutageFreeTimeMs now, std::size_t added_memory_bytes_max)
        : generation_(group.generation),
          membership_(group),
          now_(now),
          added_memory_bytes_max_(added_memory_bytes_max) {}

    // A new member's id is made from `serial`, which must never be used again.
    cg::Answer join(const cg::Join& command, std::uint64_t serial);
    cg::Answer poll_pending_join(const cg::Identity& who);
    cg::Answer sync(const cg::Sync& command);
    cg::Answer leave(const cg::Leave& command);
    void remove_timed_out_members();
    // These two change only a MemberJoinAndHeartbeatRow, so next_deadline() does not come earlier.
    cg::Refusal heartbeat(const cg::Heartbeat& command);
    cg::Refusal check_offset_commit(const cg::Commit& command);

    [[nodiscard]] const Changes& changes() const { return changes_; }

private:
    using JoinStep = MemberJoinAndHeartbeatRow::JoinStep;

    // Returns the id of the member with this instance id; empty if there is none.
    [[nodiscard]] std::string static_member_id_of_instance(const std::string& instance) const;
    [[nodiscard]] cg::Refusal check_identity(const cg::Identity& who) const;
    // Renews the session of `who` if it is a member of that generation. Else returns the refusal.
    cg::Refusal renew_session_in_generation(std::uint32_t generation, const cg::Identity& who);
    ConsumerMember& renew_member_session(const std::string& id);
    void remove_member(const std::string& id);

    [[nodiscard]] cg::Refusal check_join(const cg::Join& command, const std::string& former) const;
    [[nodiscard]] bool all_members_support_protocol(const std::string& protocol,
                                                    const std::string& except) const;
    [[nodiscard]] std::string elect_protocol() const;
    cg::Answer replace_static_member(const std::string& former, const std::string& id,
                                     const cg::Join& command);
    cg::Answer enter_generation_or_wait(const std::string& id);
    [[nodiscard]] bool store_assignments(const cg::Sync& command);
    void begin_join_phase();
    void end_join_phase(bool overdue);

    GenerationRow& generation_;
    Membership& membership_;
    OutageFreeTimeMs now_;
    std::size_t added_memory_bytes_max_;
    Changes changes_;
};

}  // namespace causeway::state
