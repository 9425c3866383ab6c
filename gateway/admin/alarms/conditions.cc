#include "gateway/admin/alarms/conditions.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <absl/time/time.h>

#include "core/base/one_line.h"
#include "gateway/admin/alarms/age_texts.h"
#include "gateway/admin/alarms/certificate_ends.h"

namespace causeway::alarms {
namespace {

using absl::StrCat;
using Grade = std::optional<Severity>;  // nullopt: all is well

constexpr std::uint64_t kAsGoodAsFullPercent = 98;
constexpr std::uint64_t kStalledTimes = 20;  // of Options::fsync_ms
constexpr std::uint32_t kStuckTries = 3;
constexpr MonoMs kLateAlarmMs = 600'000;

// A figure must fall below three quarters of its threshold to be well again.
Grade grade(std::uint64_t figure, std::uint64_t threshold, bool critical = false) {
    if (threshold == 0 || figure < threshold - threshold / 4) {
        return std::nullopt;
    }
    if (figure < threshold) {
        return Severity::kNone;
    }
    return critical ? Severity::kCritical : Severity::kWarning;
}

std::string span_text(std::uint64_t ms) {
    for (const auto& [unit_ms, unit] :
         {std::pair(86'400'000U, " days"), std::pair(3'600'000U, " hours"),
          std::pair(60'000U, " minutes"), std::pair(1'000U, " s")}) {
        if (ms / unit_ms >= 2) {
            return StrCat((ms + unit_ms / 2) / unit_ms, unit);
        }
    }
    return StrCat(ms, " ms");
}

// "the control group and sets 1, 2". Precondition: ascending, and not empty.
std::string groups_text(std::vector<std::uint64_t> groups) {
    std::string text;
    if (groups.front() == control::kControlGroup.value()) {
        groups.erase(groups.begin());
        text = groups.empty() ? "the control group" : "the control group and ";
    }
    return groups.empty()
               ? text
               : StrCat(text, groups.size() == 1 ? "set " : "sets ", absl::StrJoin(groups, ", "));
}

// JSON escapes nothing of it, so its bound is also that in the book.
std::string plain(std::string_view text, std::size_t bytes_max) {
    return absl::StrReplaceAll(first_words(text, bytes_max), {{"\"", "'"}, {"\\", "/"}});
}

// Two names and their sentences fit into a cause.
constexpr std::size_t kNameInCauseMax = 48;

std::string member_text(const Fullness& of) {
    return StrCat(of.budget == Budget::kStreamBytes  ? "stream "
                  : of.budget == Budget::kQueueBytes ? "queue "
                                                     : "device ",
                  first_words(of.member, kNameInCauseMax));
}

std::string offender_text(const Fullness& of) {
    if (of.owner_percent == 0) {
        return "";
    }
    return StrCat(
        of.owner.empty() ? " What is without an owner"
                         : " The owner " + first_words(of.owner, kNameInCauseMax),
        " holds ", of.owner_percent, " % of that",
        of.member.empty() ? "" : StrCat(", its ", member_text(of), " ", of.member_percent, " %"),
        ".");
}

struct Examination {
    const Facts& facts;
    const Options& options;
    std::vector<Finding> found;

    void add(Grade how, Kind kind, const std::string& node, std::string_view subject,
             const std::string& cause) {
        if (how) {
            found.push_back(
                {kind, node, plain(subject, kSubjectBytesMax), *how, plain(cause, kCauseBytesMax)});
        }
    }

    void disk() {
        const node::Vitals& vitals = facts.vitals;
        const std::uint64_t room =
            vitals.disk_free_bytes - std::min(vitals.disk_free_bytes, vitals.disk_reserve_bytes);
        const std::string free =
            StrCat(vitals.disk_free_bytes >> 20U, " MiB are free, and ",
                   vitals.disk_reserve_bytes >> 20U, " MiB are the reserve.",
                   vitals.file_system_bytes == 0
                       ? std::string()
                       : StrCat(kBeforeDiskSize, vitals.file_system_bytes >> 20U, " MiB."));
        if (vitals.disk_low) {
            add(Severity::kCritical, Kind::kDisk, facts.node, {},
                StrCat("The disk of ", facts.node, " takes no more messages: ", free));
        } else if (room < options.disk_free_bytes + options.disk_free_bytes / 4) {
            add(room < options.disk_free_bytes ? Severity::kWarning : Severity::kNone, Kind::kDisk,
                facts.node, {}, StrCat("The disk of ", facts.node, " is nearly full: ", free));
        }
        const std::uint64_t sync_ms =
            std::max(facts.mean_sync_ms, vitals.wal_status.oldest_pending_ms);
        add(grade(sync_ms, options.fsync_ms, sync_ms >= options.fsync_ms * kStalledTimes),
            Kind::kFsyncSlow, facts.node, {},
            StrCat("A write to the disk of ", facts.node, " takes ", span_text(sync_ms), "."));
    }

    // A burst into an empty pool says little of what will follow.
    void backlog_room() {
        const node::BacklogCapacity& room = facts.vitals.backlog_capacity;
        const bool is_used_up = room.left_bytes < room.used_bytes / 16;
        const bool ends_soon = room.used_bytes >= room.left_bytes / 3 && room.used_bytes != 0 &&
                               room.until_full_ms && *room.until_full_ms < options.backlog_room_ms;
        if (options.backlog_room_ms == 0 || !(is_used_up || ends_soon)) {
            return;
        }
        const auto [bytes, kind] = std::ranges::max(room.bytes_by_kind_name(), {},
                                                    [](const auto& one) { return one.first; });
        const MonoMs lasts_ms = is_used_up ? 0 : room.until_full_ms.value_or(0);
        const absl::Time end = absl::FromUnixSeconds(facts.wall_s) + absl::Milliseconds(lasts_ms);
        const std::string lasts =
            is_used_up ? "is used up"
                       : StrCat("will last about ", span_text(lasts_ms), ", until ",
                                absl::FormatTime("%Y-%m-%dT%H:%MZ", end, absl::UTCTimeZone()));
        add(lasts_ms < options.backlog_room_ms / 24 ? Severity::kCritical : Severity::kWarning,
            Kind::kBacklogRoom, facts.node, {},
            StrCat("The room for backlogs on ", facts.node, " ", lasts, ". Backlogs hold ",
                   room.used_bytes >> 20U, " MiB, of which ", bytes >> 20U, " MiB are in ", kind,
                   ", and ", room.left_bytes >> 20U, " MiB are left."));
    }

    void files(const FilesState& state) {
        const std::string where = StrCat(state.part, " on ", facts.node);
        if (!state.trouble.empty()) {
            const char* what = state.part == "jwks" || state.part == "oidc" ? "keys" : "files";
            add(Severity::kWarning, Kind::kFileRefused, facts.node, state.part,
                StrCat("Something is wrong with the ", what, " for ", where, ": ", state.trouble,
                       "."));
        }
    }

    void traffic() {
        add(grade(facts.refusals_per_minute, options.refusals_per_minute), Kind::kRefusals,
            facts.node, {},
            StrCat(facts.node, " turns away ", facts.refusals_per_minute,
                   " connections a minute."));
        for (const std::string& rule : facts.suspended_rules) {
            add(Severity::kCritical, Kind::kRuleSuspended, facts.node, rule,
                StrCat(facts.node, " has suspended the rule ", rule,
                       ", which kept exceeding its budget."));
        }
        for (const auto& [rule, percent] : facts.failing_rules) {
            add(Severity::kWarning, Kind::kRuleFailing, {}, rule,
                StrCat("The rule ", rule, " is failing for ", percent, " % of its last messages."));
        }
        for (const auto& [job, reason] : facts.stopped_jobs) {
            add(Severity::kWarning, Kind::kJobStopped, {}, job,
                StrCat("The job ", job, " is stopped: ", reason, "."));
        }
        for (const SinkState& sink : facts.sinks) {
            if (sink.trouble.empty()) {
                add(grade(sink.oldest_age_ms, options.backlog_age_ms), Kind::kSinkFailing, {},
                    sink.sink,
                    StrCat("A delivery to ", sink.sink, " has waited for ",
                           span_text(sink.oldest_age_ms), "."));
            } else {
                add(Severity::kWarning, Kind::kSinkFailing, {}, sink.sink,
                    StrCat("Deliveries to ", sink.sink, " fail: ", sink.trouble));
            }
        }
        for (const auto& [sink, percent] : facts.outboxes_full_percent) {
            add(grade(percent, options.queue_full_percent, percent >= kAsGoodAsFullPercent),
                Kind::kOutboxFull, {}, sink,
                StrCat("The outbox of ", sink, " is at ", percent, " % of its limit."));
        }
    }

    void queue(const std::string& name, const state::QueueAlarmFigures& figures) {
        add(grade(figures.dead_letters, options.dead_letters), Kind::kDeadLetters, {}, name,
            StrCat("The queue ", name, " holds at least ", figures.dead_letters,
                   figures.dead_letters == 1 ? " dead letter." : " dead letters."));
        add(grade(figures.parked, options.dead_letters), Kind::kParked, {}, name,
            StrCat("The queue ", name, " holds at least ", figures.parked,
                   figures.parked == 1 ? " parked message." : " parked messages."));
        if (figures.dead_letters == 0) {  // those are meant to wait
            add(grade(figures.age_ms, options.backlog_age_ms), Kind::kQueueOld, {}, name,
                StrCat("A message has waited in the queue ", name, " for ",
                       span_text(figures.age_ms), "."));
        }
        add(grade(figures.full_percent, options.queue_full_percent,
                  figures.full_percent >= kAsGoodAsFullPercent),
            Kind::kQueueFull, {}, name,
            StrCat("The queue ", name, " is at ", figures.full_percent, " % of its limit."));
    }

    void inboxes() {
        for (const auto& [client, percent] : facts.inboxes_full_percent) {
            add(grade(percent, options.inbox_full_percent, percent >= kAsGoodAsFullPercent),
                Kind::kInboxFull, {}, client,
                StrCat("The inbox of the client ", first_words(client, kSubjectBytesMax), " is at ",
                       percent, " % of what it may hold."));
        }
    }

    void ways() {
        for (const auto& [from, set] : facts.sets) {
            const std::uint64_t percent = set.peer_channels_full_percent;
            add(grade(percent, options.ways_full_percent, percent >= kAsGoodAsFullPercent),
                Kind::kWaysFull, {}, StrCat(from),
                StrCat("The ways from set ", from, " to other sets are at ", percent,
                       " % of their share."));
            for (const auto& [to, way] : set.peer_channels) {
                if (const Grade how = grade(way.age_ms, options.way_age_ms)) {
                    add(how, Kind::kWayOld, {}, StrCat(to),
                        StrCat("An item has waited on the way from set ", from, " to set ", to,
                               " for ", span_text(way.age_ms), "."));
                }
            }
        }
    }

    void parking() {
        for (const auto& [set, figures] : facts.sets) {
            const std::uint64_t percent = figures.parking_full_percent;
            add(grade(percent, options.queue_full_percent, percent >= kAsGoodAsFullPercent),
                Kind::kParkingFull, {}, StrCat(set),
                StrCat("The parking queues in set ", set, " are at ", percent,
                       " % of their share."));
        }
    }

    void ages() {
        for (const auto& [set, figures] : facts.sets) {
            for (const state::RecentExpiryRow& row : figures.expiries.rows) {
                if (options.expired_for_ms != 0 &&
                    row.last_at + options.expired_for_ms > figures.now) {
                    add(Severity::kWarning, Kind::kMessagesExpired, {}, expiry_subject(row),
                        expiry_text(row));
                }
            }
            if (!figures.abandoned.longest_offline_client_ids.empty()) {
                add(grade(figures.abandoned.sessions, options.abandoned_sessions),
                    Kind::kSessionsAbandoned, {}, StrCat(set),
                    abandoned_text(set, figures.abandoned));
            }
        }
    }

    void streams() {
        for (const auto& [group, records] : facts.streams.lag_of_groups) {
            add(grade(records, options.group_lag_records), Kind::kGroupLag, {}, group,
                StrCat("The consumer group ", first_words(group, kSubjectBytesMax), " is ", records,
                       " records behind."));
        }
        for (const auto& [set, percent] : facts.streams_full_percent) {
            add(grade(percent, options.streams_full_percent, percent >= kAsGoodAsFullPercent),
                Kind::kStreamsFull, {}, StrCat(set),
                StrCat("The streams in set ", set, " are at ", percent, " % of their limit."));
        }
    }

    // Inboxes and the bytes of streams have alarms of their own.
    void budgets() {
        for (const Fullness& one : facts.usage.budgets) {
            const std::string budget(name(one.budget));
            if (one.budget != Budget::kInboxBytes && one.budget != Budget::kStreamBytes) {
                add(grade(one.percent, options.budget_full_percent,
                          one.percent >= kAsGoodAsFullPercent),
                    Kind::kBudgetFull, {}, budget,
                    StrCat(is_hub_wide(one.budget) ? "The hub" : StrCat("Set ", one.set), " is at ",
                           one.percent, " % of its ", budget, ".", offender_text(one)));
            }
        }
    }

    void quotas() {
        for (const Fullness& one : facts.usage.quotas) {
            const std::string budget(name(one.budget));
            const std::string owner = first_words(one.owner, kNameInCauseMax);
            const std::string largest = one.member.empty()
                                            ? ""
                                            : StrCat(" Its ", member_text(one), " holds ",
                                                     one.member_percent, " % of that.");
            add(grade(one.percent, options.budget_full_percent,
                      one.percent >= kAsGoodAsFullPercent),
                Kind::kQuotaFull, {}, StrCat(budget, ":", one.owner),
                one.per_device ? StrCat("The ", member_text(one), " of ", owner, " is at ",
                                        one.percent, " % of its quota of ", budget, ".")
                               : StrCat("The owner ", owner, " is at ", one.percent,
                                        " % of its quota of ", budget, ".", largest));
        }
    }

    // The remedy cannot be undone, so its subject is the exact prefix or empty.
    void prefix(const node::GrowthAdvice& advice) {
        const bool fits =
            plain(advice.prefix, kSubjectBytesMax) == advice.prefix && advice.prefix != kMore;
        const std::string begin(facts.growth.progress.target_set_count == 1
                                    ? kOnlyOneSet
                                    : "A set is kept busy by one prefix");
        add(Severity::kWarning, Kind::kBusyPrefix, {}, fits ? advice.prefix : "",
            StrCat(begin, ": ", advice.problem_text, "."));
    }

    // Besides the prefixes, one finding for all sets, with a number of sets that is enough for
    // each.
    void limits() {
        std::vector<node::GrowthAdvice> advice;
        for (const node::GrowthAdvice& one : facts.growth.advice) {
            if (one.bottleneck == node::GrowthAdvice::Bottleneck::kPrefix) {
                prefix(one);
            } else {
                advice.push_back(one);
            }
        }
        if (advice.empty() || facts.growth.progress.stage != node::GrowthStage::kNone) {
            return;
        }
        const auto most = std::ranges::max(advice, {}, &node::GrowthAdvice::advised_set_count);
        add(Severity::kWarning, most.advised_set_count == 0 ? Kind::kSetLimit : Kind::kNeedsSets,
            {}, most.advised_set_count == 0 ? "" : StrCat(most.advised_set_count),
            StrCat("A set is near its limit: ", most.problem_text, "."));
    }

    void growth() {
        const GrowthFacts& state = facts.growth;
        const bool growing = state.progress.stage != node::GrowthStage::kNone;
        if (state.progress.failed || (growing && state.failed_tries >= kStuckTries)) {
            add(Severity::kWarning, Kind::kGrowthStuck, {}, {},
                StrCat("The hub has given up ", state.failed_tries,
                       " splits in a row: ", state.progress.give_up_reason, "."));
        } else {
            add(grade(state.still_ms, options.growth_stuck_ms), Kind::kGrowthStuck, {}, {},
                StrCat("Growth has stood still for ", span_text(state.still_ms), ": ",
                       state.progress.waits_for, "."));
        }
    }

    void campus() {
        const CampusState& state = facts.campus;
        add(grade(state.lag_ms, options.campus_lag_ms), Kind::kCampusLag, {}, {},
            StrCat("The second campus lags by ", span_text(state.lag_ms),
                   state.trouble.empty() ? "" : ": ", state.trouble, "."));
        if (state.sealed) {
            add(Severity::kCritical, Kind::kCampusSealed, {}, {},
                StrCat("This campus is sealed in favour of ", state.other, "."));
        }
    }

    void members() {
        std::pair<std::int64_t, std::string> earliest(0, facts.node);
        std::pair<std::int64_t, std::string> latest = earliest;
        for (const auto& [id, member] : facts.vitals.members) {
            if (!member.is_reachable) {
                add(Severity::kWarning, Kind::kNodeAway, member.name, {},
                    StrCat(facts.node, " hears nothing from ", member.name, "."));
            } else if (member.clock_ahead_ms) {
                const std::pair clock(*member.clock_ahead_ms, member.name);
                earliest = std::min(earliest, clock);
                latest = std::max(latest, clock);
            }
        }
        const auto apart_ms =
            static_cast<std::uint64_t>(latest.first) - static_cast<std::uint64_t>(earliest.first);
        add(grade(apart_ms, options.clocks_apart_ms), Kind::kClocks, {}, {},
            StrCat("The clock of ", latest.second, " is ", span_text(apart_ms),
                   " ahead of that of ", earliest.second, "."));
    }

    // One finding for all sets, which go by the same clock.
    void time() {
        const auto span = [](std::int64_t ms) {
            return span_text(static_cast<std::uint64_t>(std::abs(ms)));
        };
        std::string cause;
        for (const node::TimeWarnings& set : facts.vitals.clock_warnings) {
            if (set.date_ahead_of_clock_ms != 0) {
                cause =
                    StrCat("The hub's date is ", span(set.date_ahead_of_clock_ms),
                           set.date_ahead_of_clock_ms > 0 ? " ahead of" : " behind", " the clock.");
            } else if (set.unconfirmed_jump_ms != 0) {
                cause =
                    StrCat("By the clock the hub was off for ", span_text(set.unconfirmed_jump_ms),
                           ". What has expired meanwhile is kept for ten minutes.");
            } else if (set.recent_date_correction_ms != 0 && cause.empty()) {
                cause = StrCat(
                    "The clock has gone ", set.recent_date_correction_ms > 0 ? "forward" : "back",
                    " by ", span(set.recent_date_correction_ms), ", and the hub's date with it.");
            }
        }
        if (!cause.empty()) {
            add(Severity::kWarning, Kind::kClockJumped, {}, {}, cause);
        }
    }

    // A member that is neither heard nor reached is away, which has an alarm of its own.
    void links() {
        for (const auto& [id, member] : facts.vitals.members) {
            if (member.lacks_direct_link &&
                (member.is_reachable || !member.relay_node_name.empty())) {
                add(Severity::kWarning, Kind::kLinkBroken, facts.node, member.name,
                    StrCat(facts.node, " has no direct link to ", member.name, ", and ",
                           member.relay_node_name.empty() ? "no node" : member.relay_node_name,
                           " is relaying."));
            }
        }
    }

    [[nodiscard]] bool hears(NodeId id) const {
        const auto member = facts.vitals.members.find(id);
        return member != facts.vitals.members.end() && member->second.is_reachable;
    }

    // One finding for all sets: a single lost node weakens every one of them.
    void groups() {
        std::vector<std::uint64_t> leaderless;
        std::vector<std::uint64_t> weak;
        for (const auto& [id, group] : facts.vitals.groups) {
            const auto heard =
                std::ranges::count_if(group.voters, [this](NodeId voter) { return hears(voter); });
            if (!group.leader) {
                leaderless.push_back(id.value());
            }
            // The voters of a new cluster are not recorded at once.
            if (!group.voters.empty() && heard < facts.vitals.voters_wanted_per_set) {
                weak.push_back(id.value());
            }
        }
        if (!leaderless.empty()) {
            add(Severity::kCritical, Kind::kSetLeaderless, {}, {},
                StrCat(facts.node, " reaches no leader of ", groups_text(leaderless), "."));
        }
        if (!weak.empty()) {
            add(Severity::kWarning, Kind::kSetWeak, {}, {},
                StrCat("Fewer than ", facts.vitals.voters_wanted_per_set, " voters are there for ",
                       groups_text(weak), "."));
        }
    }

    // Whoever has all nodes in one zone expects nothing of zones.
    void zones() {
        const placement::FailureTolerance& survival = facts.survival;
        std::vector<std::string> fatal;
        for (const placement::ZoneFailureImpact& loss : survival.zones) {
            if (!loss.groups_losing_majority.empty()) {
                fatal.push_back(loss.zone);
            }
        }
        if (!fatal.empty() && survival.zones.size() > 1) {
            add(Severity::kWarning, Kind::kZoneRisk, {}, {},
                StrCat("The cluster is not safe from the loss of zone ",
                       absl::StrJoin(fatal, " or "), "."));
        } else if (!survival.nodes_without_zone.empty()) {
            add(Severity::kWarning, Kind::kZoneRisk, {}, {},
                StrCat("The zone of ",
                       facts.vitals.members.contains(survival.nodes_without_zone.front())
                           ? facts.vitals.members.at(survival.nodes_without_zone.front()).name
                           : "a core node",
                       " is not known."));
        }
    }

    void late() {
        std::vector<std::uint64_t> sets;
        for (const auto& [id, group] : facts.vitals.groups) {
            if (group.ms_since_last_late_message.value_or(kLateAlarmMs) < kLateAlarmMs) {
                sets.push_back(id.value());
            }
        }
        if (!sets.empty()) {
            add(Severity::kWarning, Kind::kLateMessages, {}, {},
                StrCat("Messages that a partner held for ", groups_text(sets), " are late."));
        }
    }

    void stuck() {
        std::vector<std::uint64_t> groups;
        for (const node::GroupReport& replica : facts.vitals.replicas) {
            if (replica.leads && replica.delay.stuck_ms >= node::kTroubleMs) {
                groups.push_back(replica.group.value());
            }
        }
        if (!groups.empty()) {
            add(Severity::kCritical, Kind::kSetStuck, {}, {},
                StrCat("Entries wait in ", groups_text(groups), ", and none is completed."));
        }
    }

    // A leader knows how far the voters' logs are, and each replica what it has applied. Few
    // entries are too many if they stay missing.
    void lag() {
        std::map<NodeId, std::tuple<Grade, std::uint64_t, GroupId>> worst;
        for (const node::GroupReport& replica : facts.vitals.replicas) {
            const auto note = [&](NodeId id, Index has, MonoMs for_ms) {
                const std::uint64_t behind =
                    replica.commit.value() - std::min(has, replica.commit).value();
                const Grade lasting = behind == 0 ? Grade() : grade(for_ms, node::kTroubleMs);
                const Grade how = std::max(grade(behind, options.lag_entries), lasting);
                worst[id] = std::max(worst[id], std::tuple(how, behind, replica.group));
            };
            note(facts.vitals.self, replica.applied, replica.delay.stuck_ms);
            for (const node::MemberReport& member : replica.members) {
                if (std::count(replica.voters.begin(), replica.voters.end(), member.id) != 0 ||
                    node::stays_behind(replica, member)) {
                    note(member.id, member.match, member.behind_ms);
                }
            }
        }
        for (const auto& [id, most] : worst) {
            if (const auto& [how, behind, group] = most; hears(id)) {
                const std::string& name = facts.vitals.members.at(id).name;
                add(how, Kind::kLag, name, {},
                    StrCat(name, " is ", behind, " entries behind in ",
                           groups_text({group.value()}), "."));
            }
        }
    }
};

}  // namespace

std::vector<Finding> findings_of(const Facts& facts, const Options& options) {
    Examination examine{facts, options, {}};
    examine.disk();
    examine.backlog_room();
    for (const FilesState& state : facts.files) {
        examine.files(state);
    }
    for (const Finding& end : certificate_findings_of(facts, options)) {
        examine.add(end.severity, end.kind, end.node, end.subject, end.cause);
    }
    examine.traffic();
    for (const auto& [name, figures] : facts.queues) {
        examine.queue(name, figures);
    }
    examine.inboxes();
    examine.ways();
    examine.parking();
    examine.ages();
    examine.streams();
    examine.budgets();
    examine.quotas();
    examine.limits();
    examine.growth();
    examine.campus();
    examine.members();
    examine.time();
    examine.links();
    examine.groups();
    examine.zones();
    examine.late();
    examine.stuck();
    examine.lag();
    return std::move(examine.found);
}

void name_owners(const UsageState& usage, std::vector<Finding>& findings) {
    for (Finding& finding : findings) {
        if (finding.kind != Kind::kStreamsFull) {
            continue;
        }
        for (const Fullness& one : usage.budgets) {
            if (one.budget == Budget::kStreamBytes && StrCat(one.set) == finding.subject) {
                finding.cause = plain(finding.cause + offender_text(one), kCauseBytesMax);
            }
        }
    }
}

}  // namespace causeway::alarms
