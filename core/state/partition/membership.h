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

// Set time without the spans in which the set applied nothing, and so could not hear members.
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
struct AttendanceRow {
    enum class Step : std::uint8_t {
        kInvited,  // has been given a member id, and is no member until it joins with that id
        kJoined,   // has joined the next generation
        kElected,  // is in the generation, and has not asked for its assignment
        kSynced,
    };
    Step step{};
    ServedMs heard_at = 0;
};
struct MemberRow {
    std::string instance{};
    cg::Profile profile{};
    std::string assignment{};
};
struct ConsumerMember : MemberRow, AttendanceRow {};

struct Membership {
    GenerationRow generation{};
    std::map<std::string, ConsumerMember> members{};  // by id

    // An estimate of the membership's memory.
    [[nodiscard]] std::size_t bytes() const;
    // When Rebalancer::expire() must next be called; 0: there are no members.
    [[nodiscard]] ServedMs due() const;
    [[nodiscard]] cg::Description describe(bool with_members) const;
};

// Applies one command or timer to a consumer group's membership.
class Rebalancer {
public:
    struct Changes {
        std::set<std::string> attendances{};  // ids of members whose AttendanceRow changed
        std::set<std::string> members{};      // ids of members whose MemberRow changed or is gone
        bool news = false;                    // notify the members whose answer was pending
    };

    // The membership grows by at most `room` bytes.
    Rebalancer(Membership& group, ServedMs now, std::size_t room)
        : generation_(group.generation), group_(group), now_(now), room_(room) {}

    // A new member's id is made from `serial`, which must never be used again.
    cg::Answer join(const cg::Join& command, std::uint64_t serial);
    cg::Answer await_join(const cg::Identity& who);
    cg::Answer sync(const cg::Sync& command);
    cg::Answer leave(const cg::Leave& command);
    // Effect: removes the members that have timed out.
    void expire();
    // heartbeat() and admit() change only an AttendanceRow, so due() does not come earlier.
    cg::Refusal heartbeat(const cg::Heartbeat& command);
    cg::Refusal admit(const cg::Commit& command);

    [[nodiscard]] const Changes& changes() const { return changes_; }

private:
    using Step = AttendanceRow::Step;

    // The id of the member with this instance id. Empty: there is none.
    [[nodiscard]] std::string holder_of(const std::string& instance) const;
    [[nodiscard]] cg::Refusal identify(const cg::Identity& who) const;
    // Effect: if `who` is a member of that generation, notes that it was heard from.
    cg::Refusal hear_in(std::uint32_t generation, const cg::Identity& who);
    ConsumerMember& hear(const std::string& id);
    void remove(const std::string& id);

    [[nodiscard]] cg::Refusal check(const cg::Join& command, const std::string& former) const;
    [[nodiscard]] bool all_speak(const std::string& protocol, const std::string& except) const;
    [[nodiscard]] std::string vote() const;
    cg::Answer replace(const std::string& former, const std::string& id, const cg::Join& command);
    cg::Answer enter(const std::string& id);
    [[nodiscard]] bool assign(const cg::Sync& command);
    void begin_joining();
    void end_joining(bool overdue);

    GenerationRow& generation_;
    Membership& group_;
    ServedMs now_;
    std::size_t room_;
    Changes changes_;
};

}  // namespace causeway::state
