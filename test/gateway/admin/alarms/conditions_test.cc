// Every condition, on both sides of its thresholds.
#include "gateway/admin/alarms/conditions.h"

#include <gtest/gtest.h>

#include "core/message/topic.h"
#include "gateway/admin/alarms/ways.h"

namespace causeway::alarms {
namespace {

// Node n1 of a healthy cluster of three with two sets.
class Conditions : public testing::Test {
protected:
    Conditions() {
        facts.node = "n1";
        facts.wall_s = 1'000'000;
        vitals.self = NodeId(1);
        vitals.voters_wanted_per_set = 3;
        vitals.disk_free_bytes = 100ULL << 30;
        vitals.disk_reserve_bytes = 1ULL << 30;
        for (std::uint32_t i = 1; i <= 3; ++i) {
            vitals.members[NodeId(i)] = {"n" + std::to_string(i), true, 0};
            vitals.groups[GroupId(i - 1)] = {NodeId(1), {NodeId(1), NodeId(2), NodeId(3)}};
        }
    }

    // Each id, with "?" between the thresholds and "!" if it is critical.
    std::string found() const {
        std::string text;
        for (const Finding& one : findings_of(facts, options)) {
            EXPECT_NE(past_cause_of(one), one.cause) << "its verb has no past tense";
            text.append(text.empty() ? "" : " ").append(one.id());
            text += one.severity == Severity::kNone       ? "?"
                    : one.severity == Severity::kCritical ? "!"
                                                          : "";
        }
        return text;
    }
    std::string with(std::uint64_t& figure, std::uint64_t value) const {
        figure = value;
        return found();
    }
    std::string cause(std::size_t i = 0) const { return findings_of(facts, options).at(i).cause; }

    Options options;
    Facts facts;
    node::Vitals& vitals = facts.vitals;
};

TEST_F(Conditions, Disk) {
    EXPECT_EQ(with(vitals.disk_free_bytes, 3584ULL << 20), "");
    EXPECT_EQ(with(vitals.disk_free_bytes, 3072ULL << 20), "disk/n1?");
    EXPECT_EQ(with(vitals.disk_free_bytes, 3071ULL << 20), "disk/n1");
    EXPECT_EQ(with(options.disk_free_bytes, 0), "");
    vitals.disk_low = true;
    EXPECT_EQ(found(), "disk/n1!");
}

TEST_F(Conditions, TheRoomForBacklogs) {
    node::BacklogCapacity& room = vitals.backlog_capacity;
    room.used_by_kind = {.inboxes = 1U << 20, .outboxes = 99U << 20};
    room.used_bytes = 100U << 20;
    room.until_full_ms = 3 * 3'600'000;
    facts.wall_s = 0;
    EXPECT_EQ(with(room.left_bytes, 400U << 20), "");
    EXPECT_EQ(with(room.left_bytes, 300U << 20), "backlog_room/n1");
    EXPECT_EQ(cause(),
              "The room for backlogs on n1 will last about 3 hours, until 1970-01-01T03:00Z. "
              "Backlogs hold 100 MiB, of which 99 MiB are in outboxes, and 300 MiB are left.");
    room.until_full_ms = 25 * 3'600'000;
    EXPECT_EQ(found(), "");
    EXPECT_EQ(with(room.left_bytes, 0), "backlog_room/n1!");
}

TEST_F(Conditions, InboxesAndWays) {
    EXPECT_EQ(with(facts.inboxes_full_percent["a/b"], 98), "inbox_full/a%2Fb!");
    EXPECT_EQ(with(facts.inboxes_full_percent["a/b"], 50), "inbox_full/a%2Fb");
    EXPECT_EQ(with(facts.inboxes_full_percent["a/b"], 37), "");
    EXPECT_EQ(with(facts.sets[1].peer_channels_full_percent, 49), "ways_full/1?");
    EXPECT_EQ(with(facts.sets[1].peer_channels_full_percent, 50), "ways_full/1");
    EXPECT_EQ(with(facts.sets[1].peer_channels[2].age_ms, 60'000), "ways_full/1 way_old/2");
}

TEST_F(Conditions, AWayIsAsOldAsItsOldestItem) {
    WayAges ages;
    const auto age = [&](MonoMs now, std::uint64_t acked, std::uint64_t newest) {
        facts.sets[1].peer_channels[2] = {newest, acked, newest - acked, 99};
        ages.judge(facts.sets, now);
        return facts.sets[1].peer_channels[2].age_ms;
    };
    EXPECT_EQ(age(1'000, 0, 10), 0U);
    EXPECT_EQ(age(2'000, 9, 20), 1'000U);
    EXPECT_EQ(age(9'000, 10, 30), 7'000U);
    EXPECT_TRUE(way_metrics(facts.sets).ends_with("age_seconds{from=\"1\",to=\"2\"} 7\n"));
    EXPECT_EQ(age(20'000, 30, 40), 0U) << "a busy way that keeps up is young";
    EXPECT_EQ(age(30'000, 40, 40), 0U);
}

TEST_F(Conditions, SetsNearTheirLimits) {
    facts.growth.advice = {{.problem_text = "large"}};
    EXPECT_EQ(found(), "set_limit");
    facts.growth.advice.push_back({.advised_set_count = 4, .problem_text = "busy"});
    EXPECT_EQ(found(), "needs_sets/4");
    EXPECT_EQ(cause(), "A set is near its limit: busy.");
    EXPECT_TRUE(remedy_of(findings_of(facts, options).at(0))
                    .starts_with("Run `causeway cluster grow --sets 4`"));
    facts.growth.progress.stage = node::GrowthStage::kWaiting;
    EXPECT_EQ(found(), "");
}

TEST_F(Conditions, ABusyPrefixGetsACommandOnlyIfThatIsExact) {
    const auto remedy = [&](const std::string& prefix) {
        facts.growth.advice = {{.bottleneck = node::GrowthAdvice::Bottleneck::kPrefix,
                                .problem_text = "busy",
                                .prefix = prefix}};
        return remedy_of(findings_of(facts, options).at(0));
    };
    facts.growth.progress.target_set_count = 2;
    EXPECT_TRUE(remedy("$a/b; c").starts_with("Run `causeway cluster spread '$a/b; c'`"));
    EXPECT_EQ(remedy("a/b").find("grow"), std::string::npos);
    EXPECT_EQ(found(), "busy_prefix/a%2Fb");
    for (const std::string& odd :
         std::vector<std::string>{"a/\x1b[2J", "a/\"", "a/b ", "*", std::string(129, 'a')}) {
        EXPECT_EQ(remedy(odd).find("cluster spread"), std::string::npos);
        EXPECT_EQ(found(), "busy_prefix");
    }
    facts.growth.progress.target_set_count = 1;
    EXPECT_NE(remedy("a/b").find("`causeway cluster grow --sets 2`"), std::string::npos);
}

TEST_F(Conditions, GrowthThatGetsNoFurther) {
    MonoMs now = 0;
    const auto later = [&](node::GrowthStage stage, std::uint64_t copied_bytes) {
        now += options.growth_stuck_ms;
        facts.growth.advance({.stage = stage, .set_count = 2, .split_copied_bytes = copied_bytes},
                             now);
        return found();
    };
    EXPECT_EQ(later(node::GrowthStage::kNone, 0), "");
    EXPECT_EQ(later(node::GrowthStage::kNone, 0), "");
    EXPECT_EQ(later(node::GrowthStage::kCopying, 1), "");
    EXPECT_EQ(later(node::GrowthStage::kCopying, 2), "");
    EXPECT_EQ(later(node::GrowthStage::kCopying, 2), "growth_stuck");
    EXPECT_EQ(later(node::GrowthStage::kSettling, 2), "");
    EXPECT_EQ(later(node::GrowthStage::kSettling, 3), "growth_stuck");
    facts.growth.failed_tries = 3;
    EXPECT_EQ(later(node::GrowthStage::kWaiting, 0), "growth_stuck");
    EXPECT_EQ(later(node::GrowthStage::kNone, 0), "");
    facts.growth.progress.failed = true;
    EXPECT_EQ(found(), "growth_stuck");
}

TEST_F(Conditions, ASecondCampus) {
    EXPECT_EQ(with(facts.campus.lag_ms, 22'499), "");
    facts.campus.trouble = "west does not answer";
    EXPECT_EQ(with(facts.campus.lag_ms, 30'000), "campus_lag");
    EXPECT_EQ(cause(), "The second campus lags by 30 s: west does not answer.");
    facts.campus = {.other = "west", .sealed = true};
    EXPECT_EQ(found(), "campus_sealed!");
}

TEST_F(Conditions, MessagesThatCameLate) {
    facts.vitals.groups[GroupId(1)].ms_since_last_late_message = 599'999;
    EXPECT_EQ(found(), "late_messages");
    EXPECT_EQ(cause(), "Messages that a partner held for set 1 are late.");
    facts.vitals.groups[GroupId(1)].ms_since_last_late_message = 600'000;
    EXPECT_EQ(found(), "");
}

TEST_F(Conditions, StreamsAndTheirGroups) {
    std::uint64_t& lag = facts.streams.lag_of_groups.emplace_back("a/#", 0).second;
    EXPECT_EQ(with(lag, 100'000), "group_lag/a%2F%23");
    EXPECT_EQ(with(lag, 75'000), "group_lag/a%2F%23?");
    EXPECT_EQ(with(lag, 74'999), "");
    EXPECT_EQ(with(facts.streams_full_percent[2], 80), "streams_full/2");
    EXPECT_EQ(with(facts.streams_full_percent[2], 98), "streams_full/2!");
}

TEST_F(Conditions, SlowAndStalledFsync) {
    EXPECT_EQ(with(facts.mean_sync_ms, 187), "");
    EXPECT_EQ(with(facts.mean_sync_ms, 249), "fsync_slow/n1?");
    EXPECT_EQ(with(facts.mean_sync_ms, 250), "fsync_slow/n1");
    facts.mean_sync_ms = 0;
    EXPECT_EQ(with(vitals.wal_status.oldest_pending_ms, 5'000), "fsync_slow/n1!");
    EXPECT_EQ(cause(), "A write to the disk of n1 takes 5 s.");
    EXPECT_EQ(with(options.fsync_ms, 0), "");
}

TEST_F(Conditions, CertificatesAndFiles) {
    facts.files = {{"api", ""}};
    EXPECT_EQ(found(), "");
    const auto ending_in = [this](std::int64_t hours) {
        facts.files[0].ends_s = facts.wall_s + hours * 3600;
        return found();
    };
    EXPECT_EQ(ending_in(336), "");
    EXPECT_EQ(ending_in(335), "certificate/n1/api");
    EXPECT_EQ(cause(), "The certificate for api on n1 ends within 14 days.");
    EXPECT_EQ(ending_in(23), "certificate/n1/api!");
    EXPECT_EQ(with(options.certificate_days, 0), "");
    EXPECT_EQ(ending_in(-1), "certificate/n1/api!");
    facts.files = {{"rules", "they are refused"}};
    EXPECT_EQ(found(), "file_refused/n1/rules");
}

TEST_F(Conditions, WhatAFleetDependsOnIsAnnouncedAMonthAhead) {
    const auto in_days = [this](std::int64_t days) { return facts.wall_s + days * 86'400; };
    facts.files = {{"issuer", "", in_days(30)}, {"client_ca", "", 0, {{"CN=A", in_days(30)}}}};
    EXPECT_EQ(found(), "");
    facts.files[1].authorities.push_back({"CN=B", in_days(30)});
    ++facts.wall_s;
    EXPECT_EQ(found(), "certificate/n1/issuer certificate/n1/client_ca");
    EXPECT_EQ(cause(1), "The CA CN=A in client_ca on n1 ends within 30 days, the first of 2.");
    EXPECT_EQ(with(options.certificate_days, 0), "");
}

TEST_F(Conditions, AListIsAnnouncedWhenItIsLate) {
    facts.files = {{"crl", "", 0, {}, {{"CN=A", facts.wall_s + 600, facts.wall_s + 1}}}};
    EXPECT_EQ(found(), "");
    ++facts.wall_s;
    EXPECT_EQ(found(), "certificate/n1/crl!");
    facts.files[0].lists[0].locks_out = false;
    facts.wall_s += 600;
    EXPECT_EQ(found(), "certificate/n1/crl");
    EXPECT_EQ(cause(),
              "The revocation list of CN=A in crl on n1 has ended. Its clients still get in.");
}

TEST_F(Conditions, TheCertificatesOfDevices) {
    DeviceCertificates& cars = facts.usage.certificates.emplace()["car"];
    cars = {.valid = 97, .lapsed = 500, .first_end_s = facts.wall_s + 100'000};
    EXPECT_EQ(found(), "");
    EXPECT_EQ(with(cars.ending, 12), "device_certificates/car");
    EXPECT_EQ(with(cars.ended, 1), "device_certificates/car");
    EXPECT_EQ(cause(),
              "Of the certificates of the product car, 1 has ended and 12 are near the end. The "
              "next ends within 2 days.");
    EXPECT_EQ(with(cars.urgent, 9), "device_certificates/car");
    EXPECT_EQ(with(cars.urgent, 10), "device_certificates/car!");
    cars = {.valid = 97, .ended = 2};
    EXPECT_EQ(found(), "device_certificates/car");
}

TEST_F(Conditions, RefusalsAndSuspendedRules) {
    EXPECT_EQ(with(facts.refusals_per_minute, 600), "refusals/n1");
    EXPECT_EQ(with(facts.refusals_per_minute, 450), "refusals/n1?");
    EXPECT_EQ(with(facts.refusals_per_minute, 449), "");
    facts.suspended_rules = {"greedy"};
    EXPECT_EQ(found(), "rule_suspended/n1/greedy!");
    facts.failing_rules = {{"odd", 12}};
    EXPECT_EQ(found(), "rule_suspended/n1/greedy! rule_failing/odd");
}

TEST_F(Conditions, OutboxesThatFill) {
    facts.outboxes_full_percent = {{"a", 59}, {"b", 79}, {"c", 80}, {"d", 98}};
    EXPECT_EQ(found(), "outbox_full/b? outbox_full/c outbox_full/d!");
}

TEST_F(Conditions, SinksThatFailOrAreBehind) {
    facts.sinks = {{"good", "", 1'000}, {"bad", "status 503", 0}, {"slow", "", 7'200'000}};
    EXPECT_EQ(found(), "sink_failing/bad sink_failing/slow");
    EXPECT_EQ(cause(0), "Deliveries to bad fail: status 503");
    EXPECT_EQ(cause(1), "A delivery to slow has waited for 2 hours.");
}

TEST_F(Conditions, WhatOthersWroteIsMadeHarmless) {
    facts.sinks = {{"a/#+", "\x1b[2J\xff\"\n" + std::string(70'000, '\\'), 0}};
    EXPECT_TRUE(valid_topic_name(found()));
    EXPECT_LE(cause().size(), kCauseBytesMax);
    EXPECT_EQ(cause().find_first_of("\x1b\xff\"\n\\"), std::string::npos);
}

TEST_F(Conditions, Queues) {
    state::QueueAlarmFigures& queue = facts.queues["q"];
    EXPECT_EQ(with(queue.full_percent, 98), "queue_full/q!");
    EXPECT_EQ(with(queue.full_percent, 80), "queue_full/q");
    EXPECT_EQ(with(queue.full_percent, 60), "queue_full/q?");
    EXPECT_EQ(with(queue.full_percent, 59), "");
    EXPECT_EQ(with(queue.age_ms, 3'599'999), "queue_old/q?");
    EXPECT_EQ(with(queue.age_ms, 3'600'000), "queue_old/q");
    EXPECT_EQ(with(queue.dead_letters, 1), "dead_letters/q");
    EXPECT_EQ(with(options.dead_letters, 10), "");
}

TEST_F(Conditions, ClocksCountFromTheEarliestToTheLatest) {
    vitals.members[NodeId(2)].clock_ahead_ms = -3'000;
    EXPECT_EQ(found(), "");
    vitals.members[NodeId(3)].clock_ahead_ms = 3'000;
    EXPECT_EQ(found(), "clocks");
    EXPECT_EQ(cause(), "The clock of n3 is 6 s ahead of that of n2.");
}

TEST_F(Conditions, NodesAndSets) {
    vitals.groups[GroupId(2)].voters.pop_back();
    EXPECT_EQ(found(), "set_weak");
    EXPECT_EQ(cause(), "Fewer than 3 voters are there for set 2.");
    vitals.members[NodeId(3)].is_reachable = false;
    vitals.groups[GroupId(0)].leader = {};
    EXPECT_EQ(found(), "node_away/n3 set_leaderless! set_weak");
    EXPECT_EQ(cause(1), "n1 reaches no leader of the control group.");
    EXPECT_EQ(cause(2), "Fewer than 3 voters are there for the control group and sets 1, 2.");
}

TEST_F(Conditions, ABrokenLinkIsNamedUnlessItsPeerIsAway) {
    node::Vitals::Member& peer = vitals.members[NodeId(2)];
    peer.lacks_direct_link = true;
    peer.relay_node_name = "n3";
    EXPECT_EQ(found(), "link_broken/n1/n2");
    EXPECT_EQ(cause(), "n1 has no direct link to n2, and n3 is relaying.");
    peer.relay_node_name.clear();
    EXPECT_EQ(cause(), "n1 has no direct link to n2, and no node is relaying.");
    peer.is_reachable = false;
    EXPECT_EQ(found(), "node_away/n2 set_weak");
}

TEST_F(Conditions, OneEntryIsLagIfItStaysMissing) {
    node::GroupReport& set = vitals.replicas.emplace_back();
    set.commit = set.applied = Index(100);
    set.voters = {NodeId(1), NodeId(2)};
    set.members = {{NodeId(2), Index(99)}};
    EXPECT_EQ(with(set.members[0].behind_ms, 7'000), "");
    EXPECT_EQ(with(set.members[0].behind_ms, 10'000), "lag/n2");
    EXPECT_EQ(cause(), "n2 is 1 entries behind in the control group.");
    set.members.clear();
    set.applied = Index(99);
    EXPECT_EQ(with(set.delay.stuck_ms, 10'000), "lag/n1");
}

TEST_F(Conditions, ALeaderSaysThatItsSetIsStuck) {
    node::GroupReport& set = vitals.replicas.emplace_back();
    set.group = GroupId(2);
    EXPECT_EQ(with(set.delay.stuck_ms, 10'000), "");
    set.leads = true;
    EXPECT_EQ(found(), "set_stuck!");
    EXPECT_EQ(with(set.delay.stuck_ms, 9'999), "");
}

TEST_F(Conditions, LagIsOfVotersThatAreHeard) {
    node::GroupReport& set = vitals.replicas.emplace_back();
    set.group = GroupId(2);
    set.commit = set.applied = Index(10'000);
    set.voters = {NodeId(1), NodeId(2)};
    set.members = {{NodeId(1), Index(10'001)}, {NodeId(2), Index(5'000)}, {NodeId(3), Index(0)}};
    EXPECT_EQ(found(), "lag/n2");
    EXPECT_EQ(cause(), "n2 is 5000 entries behind in set 2.");
    vitals.members[NodeId(2)].is_reachable = false;
    set.applied = Index(6'000);
    EXPECT_EQ(found(), "node_away/n2 set_weak lag/n1?");
}

}  // namespace
}  // namespace causeway::alarms
