#include "cluster/members/report.h"

#include <algorithm>

#include "cluster/control/archives.h"

namespace causeway {

// Tags are for ever (docs/formats/control.md).
void fields(auto& a, flat::Is<SplitStatus> auto& v) {
    a.field(1, "stage", v.stage);
    a.field(2, "parent", v.parent);
    a.field(3, "child", v.child);
    a.field(4, "divided", v.divided);
    a.field(5, "sets", v.sets);
    a.field(6, "followed", v.followed);
    a.field(7, "kept from", v.kept_from);
    a.field(8, "born", v.born);
}

namespace node {

void fields(auto& a, flat::Is<MemberReport> auto& v) {
    a.field(1, "id", v.id);
    a.field(2, "match", v.match);
    a.field(3, "caught up", v.caught_up);
    a.field(4, "refilled", v.refilled);
    a.field(5, "heard", v.heard);
    a.field(6, "behind ms", v.behind_ms);
}

void fields(auto& a, flat::Is<PrefixLoad> auto& v) {
    a.field(1, "prefix", v.prefix);
    a.field(2, "per s", v.messages_per_s);
    a.field(3, "percent", v.percent_of_set);
    a.field(4, "clients", v.clients);
}

void fields(auto& a, flat::Is<GroupReport> auto& v) {
    a.field(1, "group", v.group);
    a.field(2, "leads", v.leads);
    a.field(3, "leader", v.leader);
    a.field(4, "term", v.term);
    a.field(5, "commit", v.commit);
    a.field(6, "applied", v.applied);
    a.field(7, "last", v.last);
    a.field(8, "configuration at", v.configuration_at);
    a.field(9, "settled", v.settled);
    a.field(13, "level", v.level);
    a.field(14, "stuck ms", v.delay.stuck_ms);
    a.field(15, "split", v.split);
    a.field(16, "load", v.load);
    a.field(17, "bytes", v.bytes);
    a.field(18, "lane", v.lane);
    a.field(19, "stranded", v.mirror.stranded);
    a.field(20, "copied bytes", v.mirror.copied_bytes);
    a.unless_zero(22, "declines transfer", v.delay.declines_transfer);
    a.repeated(10, "voters", v.voters, raft::kMembersMax);
    a.repeated(11, "learners", v.learners, raft::kMembersMax);
    a.repeated(12, "members", v.members, raft::kMembersMax + 1);
    a.repeated(21, "prefixes", v.prefixes, PrefixSampler::kTalliedPrefixesMax);
}

void fields(auto& a, flat::Is<CoverReport> auto& v) {
    a.field(1, "partner", v.partner);
    a.field(2, "set", v.set);
}

void fields(auto& a, flat::Is<NodeReport> auto& v) {
    a.field(1, "id", v.id);
    a.field(2, "name", v.name);
    a.field(3, "version", v.version);
    a.field(4, "boot", v.boot);
    a.field(5, "disk low", v.disk_low);
    a.field(6, "control applied", v.control_applied);
    a.field(7, "rules active", v.rules_active);
    a.field(9, "level", v.level);
    a.field(10, "level marked", v.level_marked);
    a.maybe(11, "finish in ms", v.finish_in_ms);
    a.field(12, "lanes", v.lanes);
    a.field(13, "voters per set", v.voters_per_set);
    a.maybe(14, "room bytes", v.room_bytes);
    a.field(15, "zone", v.zone);
    a.field(16, "leaving", v.leaving);
    a.field(17, "log stalls", v.log_stalls);
    a.unless_zero(19, "log writes", v.log_writes.count);
    a.unless_zero(20, "log writes us", v.log_writes.us);
    a.repeated(18, "covers", v.covers, SIZE_MAX);
    // Abandoned children may not be erased yet.
    a.repeated(8, "groups", v.groups, control::kSetIdMax + 1);
}

std::string encode(const NodeReport& report) { return control::encode_tagged(report); }

std::optional<NodeReport> decode_report(std::string_view bytes) {
    NodeReport out;
    return control::read_tagged(bytes, out) ? std::optional(std::move(out)) : std::nullopt;
}

std::optional<NodeReport> decode_report_of(NodeId node, std::string_view bytes) {
    auto report = decode_report(bytes);
    if (report && report->id != node) {
        report.reset();
    }
    return report;
}

bool stays_behind(const GroupReport& leader, const MemberReport& member) {
    const bool learns = std::count(leader.learners.begin(), leader.learners.end(), member.id) != 0;
    return member.behind_ms >= kTroubleMs && !(learns && member.refilled);
}

}  // namespace node
}  // namespace causeway
