// Consumer groups: the command kConsumerGroup with its answer, and what is read without an entry.
// A group lives in the set of its name, and follows Kafka's classic protocol.
// docs/formats/consumer-groups.md says what each command does. Results and queries travel as those
// of command.h and query.h do. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/message/command.h"
#include "core/streaming/model.h"

namespace causeway::streaming::group {

inline constexpr std::size_t kIdBytesMax = 255;    // of a group, an instance and a protocol type
inline constexpr std::size_t kGroupsMax = 16'384;  // of a set
inline constexpr std::size_t kMembersMax = 2'048;  // of a group
inline constexpr std::size_t kProtocolsMax = 16;   // of a member
inline constexpr std::size_t kNoteBytesMax = 4'096;
// Each of these two limits applies once to members and once to committed offsets.
inline constexpr std::size_t kGroupBytesMax = 4U << 20;
inline constexpr std::size_t kSetBytesMax = 64U << 20;
inline constexpr std::uint32_t kSessionMsMin = 6'000;
inline constexpr std::uint32_t kSessionMsMax = 1'800'000;
// Below level 22, the offsets of a group that was unused so long end. From then on, such a group
// only ends to make room for a new one.
inline constexpr SetMs kOffsetRetentionMs = SetMs{7} * 86'400'000;

// The numbers are Kafka's error codes, and are part of the format.
enum class Refusal : std::uint8_t {
    kNone = 0,
    kNoteTooLarge = 12,
    kIllegalGeneration = 22,
    kInconsistentProtocol = 23,
    kInvalidName = 24,
    kUnknownMember = 25,  // also of a commit from outside while the group has members
    kInvalidSessionTimeout = 26,
    kRebalancing = 27,
    kOffsetsFull = 28,
    kInvalid = 42,
    kNotEmpty = 68,
    kNotFound = 69,
    kMemberIdRequired = 79,
    kFull = 81,
    kFenced = 82,
};

enum class Phase : std::uint8_t { kEmpty, kJoining, kSyncing, kStable };
// Kafka's name for the phase, such as "PreparingRebalance".
[[nodiscard]] std::string_view name_of(Phase phase);

// The generation id that Kafka writes as -1.
inline constexpr std::uint32_t kNoGeneration = ~std::uint32_t{0};

struct Identity {
    std::string member{};
    std::string instance{};  // empty: the member is not static
};
struct Protocol {
    std::string name{};
    std::string metadata{};

    friend bool operator==(const Protocol&, const Protocol&) = default;
};
// What a member says of itself.
struct Profile {
    std::string client_id{};
    std::string host{};
    std::uint32_t session_ms = 0;
    std::uint32_t rebalance_ms = 0;
    std::vector<Protocol> protocols{};  // the preferred one first
};
struct Position {
    PartitionId partition{};
    Offset offset = 0;       // of the next record to read; a client may commit any 64 bits
    std::string note{};      // Kafka's metadata
    SetMs committed_at = 0;  // ignored in a Commit
};

// Kafka's clients commit a negative offset to say that they have none.
[[nodiscard]] inline Offset first_unread(const Position& position) {
    return static_cast<std::int64_t>(position.offset) < 0 ? 0 : position.offset;
}

struct Join {
    Identity who{};
    std::string protocol_type{};
    Profile profile{};
    bool id_required = false;  // a new member first gets only its id, with kMemberIdRequired
};
// Asks again after a Join that was pending.
struct AwaitJoin {
    Identity who{};
};
struct Sync {
    struct Share {
        std::string member{};
        std::string assignment{};
    };
    Identity who{};
    std::uint32_t generation = 0;
    std::vector<Share> shares{};  // from the leader
};
struct Heartbeat {
    Identity who{};
    std::uint32_t generation = 0;
};
struct Leave {
    std::vector<Identity> members{};
};
// Stores all positions or none. A Commit without a member and a generation needs a group without
// members, and creates the group if there is none.
struct Commit {
    std::vector<Position> positions{};
    Identity who{};
    std::uint32_t generation = kNoGeneration;
};
// Reads committed offsets. Unlike a query, it cannot be answered by a deposed leader.
struct ReadOffsets {
    bool all = true;
    std::vector<PartitionId> partitions{};
};
// Erases the whole group, or only some of its offsets. The group must have no members.
struct Erase {
    bool all = true;
    std::vector<PartitionId> partitions{};
};

struct Command {
    std::string group{};
    std::variant<Join, AwaitJoin, Sync, Heartbeat, Leave, Commit, ReadOffsets, Erase> what{};
    std::string holder{};  // the owner of a group that it makes
};

struct MemberView {
    Identity who{};
    std::string client_id{};
    std::string host{};
    std::string metadata{};  // for the group's protocol
    std::string assignment{};
};

struct Answer {
    Refusal refusal{};
    bool pending = false;  // of a Join or Sync: ask again when notified under news_of(group)
    std::uint32_t generation = kNoGeneration;
    std::string member{};
    std::string leader{};
    std::string protocol{};
    std::vector<MemberView> members{};  // for the leader
    std::string assignment{};
    std::vector<Refusal> left{};        // for each member of a Leave
    std::vector<Position> positions{};  // ascending; those that were committed
};

struct Query {
    std::string name{};
    bool page = false;  // the groups from this name on, and not only this one
    bool with_members = false;
    bool with_positions = false;
};
struct Description {
    std::string name{};
    Phase phase{};
    std::uint32_t generation = 0;
    std::string protocol_type{};
    std::string protocol{};
    std::uint32_t member_count = 0;
    std::vector<MemberView> members{};  // with metadata and assignments only while it is stable
    std::vector<Position> positions{};  // ascending; some may be of streams that were deleted
};
struct Page {
    std::vector<Description> groups{};
    std::string next{};  // where to go on; empty: this is the last page
};

// The name under which Node::watch_queues() notifies that a pending command may have its answer.
[[nodiscard]] std::string news_of(std::string_view group);
// The refusal that a command gets in any state. A gateway checks first, to keep it out of the log.
[[nodiscard]] Refusal refusal_of(const Command& command);

void encode(const CommandHeader& header, const Command& command, std::string& out);
bool decode(ByteReader& in, Command& out);
void encode(const Answer& answer, std::string& out);
bool decode(std::string_view in, Answer& out);
[[nodiscard]] std::string record_key_of(const Query& query);
[[nodiscard]] std::optional<Query> query_of(std::string_view record_key);
void encode(const Page& page, std::string& out);
bool decode(std::string_view in, Page& out);

}  // namespace causeway::streaming::group
