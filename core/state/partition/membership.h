// The members of one consumer group, and how they agree on a generation: Kafka's classic protocol.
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
using ServedMs = std::uint64_t;

struct GenerationRow {
    cg::Phase phase{};
    std::uint32_t number = 0;
    std::string protocol_type{};
    std::string protocol{};
    std::string leader{};
    ServedMs began_at = 0;    // start of the joining phase, and then of the syncing phase
    ServedMs not_before = 0;  // the first members of an empty group wait for more
};

// A member has two rows, so that a heartbeat writes only the small one.
struct MemberStatusRow {
    enum class Step : std::uint8_t {
        kInvited,  // has been given a member id, and is no member until it joins with that id
        kJoined,   // has joined the next generation
        kElected,  // is in the generation, and has not asked for its assignment
        kSynced,
    };
    Step step{};
    ServedMs last_seen_at = 0;
};
struct MemberRow {
    std::string instance{};
    cg::Profile profile{};
    std::string assignment{};
};
struct ConsumerMember : MemberRow, MemberStatusRow {};

struct Membership {
    GenerationRow generation{};
    std::map<std::string, ConsumerMember> members{};  // by id

    // Returns an estimate of the membership's memory.
    [[nodiscard]] std::size_t bytes() const;
    // Returns when Rebalancer::expire() must next be called; 0: there are no members.
    [[nodiscard]] ServedMs due() const;
    [[nodiscard]] cg::Description describe(bool with_members) const;
};

// Applies one command or timer to a consumer group's membership.
class Rebalancer {
public:
    struct Changes {
        std::set<std::string> statuses{};  // ids of members whose MemberStatusRow changed
        std::set<std::string> members{};   // ids of members whose MemberRow changed or is gone
        bool notify_waiters = false;       // notify the members whose answer was pending
    };

    // The membership grows by at most `growth_bytes_max` bytes.
    Rebalancer(Membership& group, ServedMs now, std::size_t growth_bytes_max)
        : generation_(group.generation),
          group_(group),
          now_(now),
          growth_bytes_max_(growth_bytes_max) {}

    // A new member's id is made from `serial`, which must never be used again.
    cg::Answer join(const cg::Join& command, std::uint64_t serial);
    cg::Answer await_join(const cg::Identity& who);
    cg::Answer sync(const cg::Sync& command);
    cg::Answer leave(const cg::Leave& command);
    // Removes the members that have timed out.
    void expire();
    // heartbeat() and check_commit() change only a MemberStatusRow, so due() does not come earlier.
    cg::Refusal heartbeat(const cg::Heartbeat& command);
    cg::Refusal check_commit(const cg::Commit& command);

    [[nodiscard]] const Changes& changes() const { return changes_; }

private:
    using Step = MemberStatusRow::Step;

    // Returns the id of the member with this instance id; empty if there is none.
    [[nodiscard]] std::string member_of_instance(const std::string& instance) const;
    [[nodiscard]] cg::Refusal check_identity(const cg::Identity& who) const;
    // Renews the session of `who` if it is a member of that generation. Else returns the refusal.
    cg::Refusal touch_in_generation(std::uint32_t generation, const cg::Identity& who);
    ConsumerMember& touch_member(const std::string& id);
    void remove(const std::string& id);

    [[nodiscard]] cg::Refusal check_join(const cg::Join& command, const std::string& former) const;
    [[nodiscard]] bool all_support(const std::string& protocol, const std::string& except) const;
    [[nodiscard]] std::string elect_protocol() const;
    cg::Answer replace_static_member(const std::string& former, const std::string& id,
                                     const cg::Join& command);
    cg::Answer complete_join(const std::string& id);
    [[nodiscard]] bool store_assignments(const cg::Sync& command);
    void begin_joining();
    void end_joining(bool overdue);

    GenerationRow& generation_;
    Membership& group_;
    ServedMs now_;
    std::size_t growth_bytes_max_;
    Changes changes_;
};

}  // namespace causeway::state
