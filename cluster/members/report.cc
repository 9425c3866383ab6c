#include "cluster/members/report.h"

#include <algorithm>

#include "cluster/control/fields.h"

namespace causeway::node {
namespace {

using control::Field;
using control::FieldWriter;
using control::took;
using control::Took;

// Tags are for ever (docs/formats/control.md).
enum NodeTag : std::uint64_t {
    kId = 1,
    kName = 2,
    kVersion = 3,
    kBoot = 4,
    kDiskLow = 5,
    kControlApplied = 6,
    kRulesActive = 7,
    kGroup = 8,
    kProgramLevel = 9,
    kLevelMarked = 10,
    kFinishIn = 11,
    kLaneCount = 12,
    kVotersPerSet = 13,
    kRoomBytes = 14,
    kZone = 15,
    kLeaving = 16,
    kLogStalls = 17,
    kCover = 18,
};
enum GroupTag : std::uint64_t {
    kGroupId = 1,
    kLeads = 2,
    kLeader = 3,
    kTerm = 4,
    kCommit = 5,
    kApplied = 6,
    kLast = 7,
    kConfigurationAt = 8,
    kSettled = 9,
    kVoter = 10,
    kLearner = 11,
    kMember = 12,
    kGroupLevel = 13,
    kStuck = 14,
    kSplitStatus = 15,
    kSetLoad = 16,
    kSetBytes = 17,
    kSetLane = 18,
    kStranded = 19,
    kCopiedBytes = 20,
};
enum SplitTag : std::uint64_t {
    kSplitStage = 1,
    kSplitParent = 2,
    kSplitChild = 3,
    kSplitDivided = 4,
    kSplitSets = 5,
    kSplitFollowed = 6,
    kSplitKeptFrom = 7,
    kSplitBorn = 8,
};
enum MemberTag : std::uint64_t {
    kMemberId = 1,
    kMatch = 2,
    kCaughtUp = 3,
    kRefilled = 4,
    kHeard = 5,
    kBehind = 6,
};

// Of one node: abandoned children may not be erased yet.
constexpr std::size_t kGroupsMax = control::kSetIdMax + 1;

bool take_text(const Field& field, std::string& out) {
    out = field.bytes;
    return true;
}

std::string encode(const MemberReport& member) {
    FieldWriter out;
    out.number(kMemberId, member.id.value());
    out.number(kMatch, member.match.value());
    out.number(kCaughtUp, member.caught_up);
    out.number(kRefilled, member.refilled);
    out.number(kHeard, member.heard);
    out.number(kBehind, member.behind_ms);
    return out.take();
}

bool decode(std::string_view bytes, MemberReport& out) {
    return control::read_fields(bytes, nullptr, [&](const Field& field) {
        switch (field.tag) {
            case kMemberId:
                return took(field.id(out.id));
            case kMatch:
                return took(field.id(out.match));
            case kCaughtUp:
                return took(field.flag(out.caught_up));
            case kRefilled:
                return took(field.flag(out.refilled));
            case kHeard:
                return took(field.flag(out.heard));
            case kBehind:
                return took(field.number(out.behind_ms));
            default:
                return Took::kUnknown;
        }
    });
}

std::string encode(const SplitStatus& split) {
    FieldWriter out;
    out.number(kSplitStage, static_cast<std::uint64_t>(split.stage));
    out.number(kSplitParent, split.parent.value());
    out.number(kSplitChild, split.child.value());
    out.number(kSplitDivided, split.divided);
    out.number(kSplitSets, split.sets);
    out.number(kSplitFollowed, split.followed.value());
    out.number(kSplitKeptFrom, split.kept_from.value());
    out.number(kSplitBorn, split.born.value());
    return out.take();
}

bool decode(std::string_view bytes, SplitStatus& out) {
    return control::read_fields(bytes, nullptr, [&](const Field& field) {
        switch (field.tag) {
            case kSplitStage:
                return took(field.choice(out.stage));
            case kSplitParent:
                return took(field.id(out.parent));
            case kSplitChild:
                return took(field.id(out.child));
            case kSplitDivided:
                return took(field.flag(out.divided));
            case kSplitSets:
                return took(field.integer(out.sets));
            case kSplitFollowed:
                return took(field.id(out.followed));
            case kSplitKeptFrom:
                return took(field.id(out.kept_from));
            case kSplitBorn:
                return took(field.id(out.born));
            default:
                return Took::kUnknown;
        }
    });
}

std::string encode(const GroupReport& group) {
    FieldWriter out;
    out.number(kGroupId, group.group.value());
    out.number(kLeads, group.leads);
    out.number(kLeader, group.leader.value());
    out.number(kTerm, group.term.value());
    out.number(kCommit, group.commit.value());
    out.number(kApplied, group.applied.value());
    out.number(kLast, group.last.value());
    out.number(kConfigurationAt, group.configuration_at.value());
    out.number(kSettled, group.settled);
    out.number(kGroupLevel, group.level);
    out.number(kStuck, group.stuck_ms);
    out.text(kSplitStatus, encode(group.split));
    out.number(kSetLoad, group.load);
    out.number(kSetBytes, group.bytes);
    out.number(kSetLane, group.lane);
    out.number(kStranded, group.stranded);
    out.number(kCopiedBytes, group.copied_bytes);
    for (const NodeId id : group.voters) {
        out.number(kVoter, id.value());
    }
    for (const NodeId id : group.learners) {
        out.number(kLearner, id.value());
    }
    for (const MemberReport& member : group.members) {
        out.text(kMember, encode(member));
    }
    return out.take();
}

bool take_member_id(const Field& field, std::vector<NodeId>& out) {
    return out.size() < raft::kMembersMax && field.id(out.emplace_back());
}

Took take_list(const Field& field, GroupReport& out) {
    switch (field.tag) {
        case kVoter:
            return took(take_member_id(field, out.voters));
        case kLearner:
            return took(take_member_id(field, out.learners));
        case kMember:
            return took(out.members.size() <= raft::kMembersMax &&
                        decode(field.bytes, out.members.emplace_back()));
        default:
            return Took::kUnknown;
    }
}

bool decode(std::string_view bytes, GroupReport& out) {
    return control::read_fields(bytes, nullptr, [&](const Field& field) {
        switch (field.tag) {
            case kGroupId:
                return took(field.id(out.group));
            case kLeads:
                return took(field.flag(out.leads));
            case kLeader:
                return took(field.id(out.leader));
            case kTerm:
                return took(field.id(out.term));
            case kCommit:
                return took(field.id(out.commit));
            case kApplied:
                return took(field.id(out.applied));
            case kLast:
                return took(field.id(out.last));
            case kConfigurationAt:
                return took(field.id(out.configuration_at));
            case kSettled:
                return took(field.flag(out.settled));
            case kGroupLevel:
                return took(field.integer(out.level));
            case kStuck:
                return took(field.number(out.stuck_ms));
            case kSplitStatus:
                return took(decode(field.bytes, out.split));
            case kSetLoad:
                return took(field.integer(out.load));
            case kSetBytes:
                return took(field.number(out.bytes));
            case kStranded:
                return took(field.flag(out.stranded));
            case kCopiedBytes:
                return took(field.number(out.copied_bytes));
            case kSetLane:
                return took(field.integer(out.lane));
            default:
                return take_list(field, out);
        }
    });
}

bool decode(std::string_view bytes, CoverReport& out) {
    return control::read_fields(bytes, nullptr, [&](const Field& field) {
        return field.tag > 2 ? Took::kUnknown
                             : took(field.id(field.tag == 1 ? out.partner : out.set));
    });
}

}  // namespace

std::string encode(const NodeReport& report) {
    FieldWriter out;
    out.number(kId, report.id.value());
    out.text(kName, report.name);
    out.text(kVersion, report.version);
    out.number(kBoot, report.boot);
    out.number(kDiskLow, report.disk_low);
    out.number(kControlApplied, report.control_applied.value());
    out.number(kRulesActive, report.rules_active);
    out.number(kProgramLevel, report.level);
    out.number(kLevelMarked, report.level_marked);
    if (report.finish_in_ms) {
        out.number(kFinishIn, *report.finish_in_ms);
    }
    out.number(kLaneCount, report.lanes);
    out.number(kVotersPerSet, report.voters_per_set);
    if (report.room_bytes) {
        out.number(kRoomBytes, *report.room_bytes);
    }
    out.text(kZone, report.zone);
    out.number(kLeaving, report.leaving ? 1 : 0);
    out.number(kLogStalls, report.log_stalls ? 1 : 0);
    for (const CoverReport& cover : report.covers) {
        FieldWriter sets;
        sets.number(1, cover.partner.value());
        sets.number(2, cover.set.value());
        out.text(kCover, sets.take());
    }
    for (const GroupReport& group : report.groups) {
        out.text(kGroup, encode(group));
    }
    return out.take();
}

bool stays_behind(const GroupReport& leader, const MemberReport& member) {
    const bool learns = std::count(leader.learners.begin(), leader.learners.end(), member.id) != 0;
    return member.behind_ms >= kTroubleMs && !(learns && member.refilled);
}

std::optional<NodeReport> decode_report(std::string_view bytes) {
    NodeReport out;
    const bool sound = control::read_fields(bytes, nullptr, [&](const Field& field) {
        switch (field.tag) {
            case kId:
                return took(field.id(out.id));
            case kName:
                return took(take_text(field, out.name));
            case kVersion:
                return took(take_text(field, out.version));
            case kBoot:
                return took(field.number(out.boot));
            case kDiskLow:
                return took(field.flag(out.disk_low));
            case kControlApplied:
                return took(field.id(out.control_applied));
            case kRulesActive:
                return took(field.number(out.rules_active));
            case kProgramLevel:
                return took(field.integer(out.level));
            case kLevelMarked:
                return took(field.integer(out.level_marked));
            case kFinishIn:
                return took(field.number(out.finish_in_ms.emplace()));
            case kLaneCount:
                return took(field.integer(out.lanes));
            case kVotersPerSet:
                return took(field.integer(out.voters_per_set));
            case kRoomBytes:
                return took(field.number(out.room_bytes.emplace()));
            case kZone:
                return took(take_text(field, out.zone));
            case kLeaving:
                return took(field.flag(out.leaving));
            case kLogStalls:
                return took(field.flag(out.log_stalls));
            case kCover:
                return took(decode(field.bytes, out.covers.emplace_back()));
            case kGroup:
                return took(out.groups.size() < kGroupsMax &&
                            decode(field.bytes, out.groups.emplace_back()));
            default:
                return Took::kUnknown;
        }
    });
    return sound ? std::optional(std::move(out)) : std::nullopt;
}

}  // namespace causeway::node
