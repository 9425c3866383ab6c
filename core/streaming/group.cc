#include "core/streaming/group.h"

#include <algorithm>
#include <array>

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/message/command_parts.h"
#include "core/streaming/group_fields.h"

namespace causeway::streaming::group {
namespace {

constexpr std::string_view kPrefix{"\0g", 2};
// It fits into an entry beside others, however small the segments of the log are.
constexpr std::size_t kActionBytesMax = 1U << 20;
constexpr auto kStrictly = flat::Refuse::kOutOfRange;

Refusal check(const Join& join) {
    const Profile& profile = join.profile;
    if (profile.session_ms < kSessionMsMin || profile.session_ms > kSessionMsMax) {
        return Refusal::kInvalidSessionTimeout;
    }
    if (join.protocol_type.empty() || profile.protocols.empty()) {
        return Refusal::kInconsistentProtocol;
    }
    std::size_t longest = std::max(join.protocol_type.size(), join.who.instance.size());
    for (const Protocol& protocol : profile.protocols) {
        longest = std::max(longest, protocol.name.size());
    }
    if (longest > kIdBytesMax || profile.protocols.size() > kProtocolsMax) {
        return Refusal::kInvalid;
    }
    return flat::size_of(join) > kActionBytesMax ? Refusal::kFull : Refusal::kNone;
}

Refusal check(const Sync& sync) {
    return sync.shares.size() > kMembersMax || flat::size_of(sync) > kActionBytesMax
               ? Refusal::kFull
               : Refusal::kNone;
}

Refusal check(const Leave& leave) {
    return leave.members.size() > kMembersMax || flat::size_of(leave) > kActionBytesMax
               ? Refusal::kInvalid
               : Refusal::kNone;
}

Refusal check(const Commit& commit) {
    for (const Position& position : commit.positions) {
        if (position.note.size() > kNoteBytesMax) {
            return Refusal::kNoteTooLarge;
        }
    }
    return commit.positions.size() > kNamedPartitionsMax || flat::size_of(commit) > kActionBytesMax
               ? Refusal::kOffsetsFull
               : Refusal::kNone;
}

Refusal check(const ReadOffsets& read) {
    return read.partitions.size() > kNamedPartitionsMax ? Refusal::kInvalid : Refusal::kNone;
}

Refusal check(const Erase& erase) {
    return erase.partitions.size() > kNamedPartitionsMax ? Refusal::kInvalid : Refusal::kNone;
}

Refusal check(const auto& /*other*/) { return Refusal::kNone; }

}  // namespace

std::string_view name_of(Phase phase) {
    constexpr std::array kNames{"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"};
    return kNames.at(static_cast<std::size_t>(phase));
}

std::string news_of(std::string_view group) { return std::string(kPrefix).append(group); }

Refusal refusal_of(const Command& command) {
    // As in Kafka, the group without a name can have offsets, but no members.
    const bool of_offsets = std::holds_alternative<Commit>(command.what) ||
                            std::holds_alternative<ReadOffsets>(command.what) ||
                            std::holds_alternative<Erase>(command.what);
    if (command.group.size() > kIdBytesMax || (command.group.empty() && !of_offsets)) {
        return Refusal::kInvalidName;
    }
    return std::visit([](const auto& what) { return check(what); }, command.what);
}

void encode(const CommandHeader& header, const Command& command, std::string& out) {
    encode_header({CommandKind::kConsumerGroup, header.stream, header.seq, header.behind}, out);
    flat::write(command, out);
}
bool decode(ByteReader& in, Command& out) { return flat::read<kStrictly>(in, out); }

void encode(const Answer& answer, std::string& out) { flat::write(answer, out); }
bool decode(std::string_view in, Answer& out) { return flat::read<kStrictly>(in, out); }

std::string record_key_of(const Query& query) { return flat::prefixed(kPrefix, query); }

std::optional<Query> query_of(std::string_view record_key) {
    return flat::read_prefixed<Query, kStrictly>(kPrefix, record_key);
}

void encode(const Page& page, std::string& out) { flat::write(page, out); }
bool decode(std::string_view in, Page& out) { return flat::read<kStrictly>(in, out); }

}  // namespace causeway::streaming::group
