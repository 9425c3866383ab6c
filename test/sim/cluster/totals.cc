#include "test/sim/cluster/totals.h"

#include <sstream>
#include <utility>

namespace causeway::sim {
namespace {

// With each, how many are wanted in a hundred runs.
void each_count(const RequestTotals& totals, auto take) {
    for (std::size_t i = 0; i < totals.done.size(); ++i) {
        take(kQueueKindNames[i], totals.done[i], kQueueKindNames[i] == "cancel" ? 3 : 20);
    }
    for (std::size_t i = 0; i < totals.outcomes.size(); ++i) {
        take(kQueueOutcomeNames[i], totals.outcomes[i], 500);
    }
    take("duplicates", totals.duplicates, 200);
    take("dead letters", totals.dead_letters, 100);
    take("forwards to other sets", totals.to_other_sets, 50);
}

void each_split_count(const RunTotals& totals, auto take) {
    const SplitTotals& splits = totals.splits;
    take("runs completed a split", splits.runs_completed, 50);
    take("runs did so amid faults", splits.runs_completed_amid_faults, 40);
    take("splits prepared", splits.prepared, 100);
    take("abandoned", splits.abandoned, 5);
    take("completed", splits.completed, 100);
    take("of an only set", splits.of_only_set, 15);
    take("of a child", splits.of_children, 2);
    take("tables of mirrors compared", splits.tables_compared, 500);
    take("pending copies divided", splits.inbox_copies + splits.queue_copies, 10);
    take("faults aimed at them", totals.faults.aimed_at_splits, 50);
    take("dozing gateways", totals.faults.dozing_gateways, 30);
    take("slow ways between sets", totals.faults.slow_ways_between_sets, 100);
    take("cancels", totals.operators.growths_cancelled, 10);
    take("times replicas were raised", totals.operators.voters_raised, 3);
}

void each_campus_count(const CampusTotals& totals, auto take) {
    take("runs completed a switch", totals.runs_switched, 50);
    take("switches amid faults", totals.switches_amid_faults, 50);
    take("switches given up", totals.given_up, 1);
    take("forced promotions", totals.forced, 10);
    take("messages exported", totals.exported, 50);
    take("exports with gaps", totals.exports_with_gaps, 0);
    take("cuts checked", totals.cuts, 1'000);
    take("tables compared", totals.tables_compared, 1'000);
    take("tables copied", totals.copies, 150);
    take("sets added by splits", totals.newcomers, 3);
    take("cuts of the link", totals.link_cuts, 50);
}

void each_cover_count(const CoverTotals& totals, auto take) {
    take("runs completed a cover", totals.runs_completed, 50);
    take("runs did so amid faults", totals.runs_completed_amid_faults, 40);
    take("outages", totals.outages, 100);
    take("with a frozen leader", totals.frozen_leaders, 10);
    take("leaders unheard", totals.unheard_leaders, 10);
    take("returns hindered", totals.hindered_returns, 20);
    take("messages held", totals.held, 1'000);
    take("back in order", totals.in_order, 1'000);
    take("late", totals.late, 50);
    take("sent to both", totals.sent_twice, 50);
    take("sends to an ordered queue", totals.sends, 1'000);
    take("of them late", totals.late_sends, 5);
}

// A floor of 0 is for what only some workloads have.
void each_spread_count(const SpreadTotals& totals, auto take) {
    take("prefixes spread", totals.spread, 100);
    take("amid faults", totals.spread_amid_faults, 20);
    take("closings undone", totals.reopened, 1);
    take("publishes at home", totals.at_home, 1'000);
    take("forwarded to the owner", totals.forwarded, 200);
    take("direct ones rerouted", totals.rerouted, 2);
    take("given to the sink", totals.to_sink, 0);
    take("to the ordered queue", totals.to_queue, 0);
    take("retained ones answered late", totals.retained_late, 0);
    take("rounds of hints and retained messages", totals.rounds, 0);
}

// A row counts each time that a node stores or loads its table.
void each_sleeper_count(const RunTotals& totals, auto take) {
    const SleeperTotals& sleepers = totals.nodes.sleepers;
    take("sleeps", totals.devices.sleeps, 1'000);
    take("rows in logs of audiences", sleepers.logged_broadcasts, 1'000);
    take("of audiences that were settled", sleepers.settled_audiences, 5);
    take("of ranges", sleepers.ranges, 100);
    take("of backlogs", sleepers.backlogs, 100);
    take("batches that ask for credit", sleepers.credits_used, 100);
}

}  // namespace

void RunTotals::add(const RunTotals& one) { sum_counters(*this, one); }

std::string RunTotals::text() const {
    std::ostringstream out;
    out << runs << " runs, " << events << " events, " << faults.faults
        << " faults: " << nodes.starts << " starts, " << faults.power_losses << " power losses ("
        << nodes.crashes_in_commit << " in a commit), " << faults.cuts << " cuts, "
        << faults.freezes << " freezes, " << faults.transfers << " transfers, "
        << faults.clock_jumps << " clock jumps, " << faults.full_disks << " full disks ("
        << nodes.stalls << " stalls), " << faults.damages << " damaged logs, "
        << faults.programs_put_back << " programs put back\n"
        << faults.all_disks_slow << " times all disks slow, " << faults.slow_disks_judged
        << " runs judged on slow disks\n"
        << faults.long_outages << " long outages, " << faults.majorities_unmounted
        << " majorities without volumes, " << faults.batches_lost << " last batches lost ("
        << log.refusals_after_loss << " refusals told a leader)\n"
        << log.leaders << " leaders, " << log.entries << " entries, " << log.applied << " applied, "
        << log.truncations << " truncations, " << nodes.compactions << " compactions, "
        << nodes.syncs << " syncs, " << nodes.frames << " frames\n"
        << log.snapshots << " snapshots installed, " << faults.crashes_in_transfer
        << " crashes in a transfer, " << faults.crashes_in_install << " around an install ("
        << nodes.snapshots_recorded_late << " before the log knew)\n"
        << sent << " sent, " << acknowledged << " acknowledged, " << devices.refused << " refused, "
        << delivered << " delivered (" << redelivered << " again), " << owed << " owed, "
        << rule_outputs << " outputs of rules with memory, " << parked << " parked, "
        << broker_rounds << " rounds judged as of one broker\n"
        << devices.connects << " connects, " << devices.resumed << " resumed, " << devices.takeovers
        << " takeovers (" << devices.takeovers_qos2 << " with QoS 2 under way), " << devices.wills
        << " wills (" << devices.wills_due << " due), " << nodes.gateways_down
        << " gateway deaths, " << nodes.streams_lost << " streams lost\n"
        << devices.away << " times away, " << devices.identities << " names given up, "
        << devices.expiring_kept << " expiring sessions kept, " << devices.wills_delayed
        << " delayed wills, " << devices.greetings << " first words, " << devices.retained_written
        << " retained written, " << devices.retained_read << " read; queue: " << queue.received
        << " received (" << queue.received_again << " again), " << queue.acknowledged
        << " acknowledged, " << queue.leases_lost << " too late\n"
        << "control group: " << log.control_leaders << " leaders, " << log.control_snapshots
        << " snapshots, " << operators.answers << " answers, " << operators.repairs << " repairs, "
        << nodes.strangers_refused << " strangers refused, " << operators.drains_undone
        << " drains undone, " << operators.transfers << " transfers\n"
        << "amid faults: " << control.joins << " joins, " << control.drains << " drains, "
        << control.removals << " removals, " << control.voters_added << " voters added, "
        << control.voters_removed << " removed, " << control.replicas_erased << " replicas erased ("
        << faults.crashes_in_erasure << " crashes in it), " << control.rule_versions
        << " rule versions, " << control.level_rises << " level rises, " << relayed
        << " relayed links, " << devices.floods << " floods\n"
        << "small disks: " << control.replicas_erased_for_room << " replicas made room, "
        << nodes.paced_for_snapshots << " times paced for a snapshot\n";
    for (std::size_t i = 0; i < kSlowWayNames.size(); ++i) {
        out << (i == 0 ? "slow ways: " : ", ") << nodes.slow_ways.taken[i] << " "
            << kSlowWayNames[i];
    }
    out << "\n";
    const char* before = "apps: ";
    const auto tell = [&](std::string_view what, std::uint64_t count, std::uint64_t) {
        out << std::exchange(before, ", ") << count << " " << what;
    };
    if (requests.outcomes != RequestTotals{}.outcomes) {
        each_count(requests, tell);
        out << "\n";
    }
    if (streams.fetched != 0) {
        before = "apps: ";
        streams.each_count(tell);
        out << "\n";
    }
    if (shadows.reads != 0) {
        before = "apps: ";
        shadows.each_count(tell);
        out << "\n";
    }
    if (splits.runs != 0) {
        before = "splits: ";
        each_split_count(*this, tell);
        out << "\n";
    }
    if (campuses.runs != 0) {
        before = "campuses: ";
        each_campus_count(campuses, tell);
        out << "\n";
    }
    if (covers.runs != 0) {
        before = "covers: ";
        each_cover_count(covers, tell);
        out << "\n";
    }
    if (spreads.runs != 0) {
        before = "spreads: ";
        each_spread_count(spreads, tell);
        out << "\n";
    }
    if (runs_with_sleepers != 0) {
        before = "sleepers: ";
        each_sleeper_count(*this, tell);
        out << "\n";
    }
    return out.str();
}

std::string RunTotals::too_few(Workload workload) const {
    std::ostringstream out;
    // `wanted` in a hundred runs.
    const auto at_least = [&](std::string_view what, std::uint64_t is, std::uint64_t wanted) {
        if (is * 100 < runs * wanted) {
            out << "too few " << what << ": " << is << " of " << runs * wanted / 100 << "\n";
        }
    };
    if (runs_with_sleepers >= 100) {
        each_sleeper_count(*this, at_least);
    }
    if (spreads.runs != 0) {
        if (runs >= 100 && campuses.runs != runs) {
            each_spread_count(spreads, at_least);
        }
        return out.str();
    }
    if (splits.runs != 0 || campuses.runs != 0 || covers.runs != 0) {
        if (runs >= 100) {
            splits.runs != 0   ? each_split_count(*this, at_least)
            : covers.runs != 0 ? each_cover_count(covers, at_least)
                               : each_campus_count(campuses, at_least);
        }
        return out.str();
    }
    // Two slow devices do not fill every buffer.
    if (runs >= 100 && (workload == Workload::kFull || workload == Workload::kRules)) {
        for (std::size_t i = 0; i < kSlowWayNames.size(); ++i) {
            if (nodes.slow_ways.taken[i] == 0) {
                out << "a slow way was never taken: " << kSlowWayNames[i] << "\n";
            }
        }
    }
    if (workload == Workload::kFloods) {
        at_least("brakes", nodes.slow_ways.taken[static_cast<std::size_t>(SlowWay::kBraked)], 100);
        return out.str();
    }
    if (workload == Workload::kBroker) {
        at_least("rounds judged as of one broker", broker_rounds, 2'000);
        return out.str();
    }
    if (workload == Workload::kQueues || workload == Workload::kStreams ||
        workload == Workload::kShadows) {
        if (runs >= 100) {
            workload == Workload::kQueues    ? each_count(requests, at_least)
            : workload == Workload::kShadows ? shadows.each_count(at_least)
                                             : streams.each_count(at_least);
        }
        return out.str();
    }
    if (runs >= 100) {
        at_least("leaders of the control group", log.control_leaders, 150);
        at_least("snapshots of the control group", log.control_snapshots, 10);
        at_least("repairs", operators.repairs, 10);
        at_least("strangers refused", nodes.strangers_refused, 10);
        at_least("drains undone", operators.drains_undone, 5);
        at_least("transfers by operators", operators.transfers, 20);
        at_least("joins", control.joins, 40);
        at_least("drains", control.drains, 30);
        at_least("removals", control.removals, 10);
        at_least("voters added", control.voters_added, 40);
        at_least("voters removed", control.voters_removed, 40);
        at_least("replicas erased", control.replicas_erased, 5);
        at_least("replicas that made room", control.replicas_erased_for_room, 1);
        at_least("rule versions", control.rule_versions, 50);
        at_least("level rises", control.level_rises, runs_with_sleepers != 0 ? 3 : 5);
        at_least("times all disks were slow", faults.all_disks_slow, 2);
        at_least("long outages", faults.long_outages, 10);
        at_least("majorities without volumes", faults.majorities_unmounted, 10);
        at_least("last batches lost", faults.batches_lost, 5);
        at_least("refusals after a lost batch", log.refusals_after_loss, 2);
        at_least("deliveries", delivered, 500);
    }
    if (workload == Workload::kLight) {
        return out.str();
    }
    at_least("events", events, 200'000);
    at_least("acknowledged publishes", acknowledged, 20'000);
    at_least("leaders", log.leaders, 300);
    if (workload == Workload::kRules && runs >= 10) {
        at_least("outputs of rules with memory", rule_outputs, 20'000);
        at_least("parked messages", parked, 5'000);
    }
    at_least("starts", nodes.starts, 400);
    if (runs < 10) {
        return out.str();
    }
    at_least("gateway deaths", nodes.gateways_down, 20);
    at_least("takeovers with QoS 2 under way", devices.takeovers_qos2, 100);
    at_least("truncations", log.truncations, 20);
    at_least("crashes in a commit", nodes.crashes_in_commit, 20);
    at_least("wills", devices.wills_due, 100);
    at_least("first words", devices.greetings, 100);
    at_least("snapshots", log.snapshots, 20);
    if (runs < 100) {
        return out.str();
    }
    at_least("floods", devices.floods, 100);
    at_least("relayed links", relayed, 20);
    at_least("programs put back", faults.programs_put_back, 5);
    at_least("crashes in a transfer", faults.crashes_in_transfer, 5);
    at_least("crashes around an install", faults.crashes_in_install, 5);
    at_least("snapshots installed before the log knew", nodes.snapshots_recorded_late, 1);
    return out.str();
}

}  // namespace causeway::sim
