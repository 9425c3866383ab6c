// The members of one consumer group, and how they agree on a generation: Kafka's classic protocol.
//
// No request waits here. A Join or Sync that needs other members is answered as pending, and is
// asked again. So nothing depends on the connection, the gateway or the leader that it came by.
// ConsumerGroups stores what changes. Pure; apply thread only.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/streaming/group.h"

namespace causeway::state {

namespace cg = streaming::group;

// Set time without the spans in which the set performed nothing, and so could not hear members.
using ServedMs = std::uint64_t;

struct GenerationRow {
    cg::Phase phase{};
    std::uint32_t number = 0;
    std::string protocol_type{};
    std::string protocol{};
    std::string leader{};
    ServedMs began_at = 0;    // the joining, or after that the syncing
    ServedMs not_before = 0;  // the first members of an empty group wait for more
};

// A member has two rows, so that a heartbeat writes only the small one.
struct AttendanceRow {
    enum class Step : std::uint8_t {
        kInvited,  // it has its id, and is no member until it joins with that
        kJoined,   // the next generation
        kElected,  // it is in the generation, and has not asked for its assignment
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

    // Of memory, about.
    [[nodiscard]] std::size_t bytes() const;
    // When Rebalancer::expire() is wanted; 0: there are no members.
    [[nodiscard]] ServedMs due() const;
    [[nodiscard]] cg::Description describe(bool with_members) const;
};

// Performs one command or timer on a membership.
class Rebalancer {
public:
    struct Changes {
        std::set<std::string> attendances{};  // ids of members
        std::set<std::string> members{};      // or they are gone
        bool news = false;                    // for those whose answer was pending
    };

    // The membership grows by at most `room` bytes.
    Rebalancer(Membership& group, ServedMs now, std::size_t room)
        : generation_(group.generation), group_(group), now_(now), room_(room) {}

    // A newcomer's id is made of `serial`, which must never come again.
    cg::Answer join(const cg::Join& command, std::uint64_t serial);
    cg::Answer await_join(const cg::Identity& who);
    cg::Answer sync(const cg::Sync& command);
    cg::Answer leave(const cg::Leave& command);
    // Effect: removes the members whose time is over.
    void expire();
    // These two change only an attendance, so that due() does not come earlier.
    cg::Refusal heartbeat(const cg::Heartbeat& command);
    cg::Refusal admit(const cg::Commit& command);

    [[nodiscard]] const Changes& changes() const { return changes_; }

private:
    using Step = AttendanceRow::Step;

    // Empty: no member has that instance id.
    [[nodiscard]] std::string holder_of(const std::string& instance) const;
    [[nodiscard]] cg::Refusal identify(const cg::Identity& who) const;
    // Effect: a member of that generation is heard.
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
