// cluster_sim --seeds N [--first S]: N runs; cluster_sim --seed S [--trace]: one, told line by
// line. --light, --queues, --rules, --broker, --streams, --shadows and --floods choose other
// workloads than
// --full. With --splits the sets split, and with --campus a second campus follows and takes over;
// the seed then chooses the workload unless one is named. --covers is a full run on five nodes,
// whose sets lose their majorities. --spread goes with all of these, and alone the seed chooses
// among them. --sleepers adds sleepers and workers to a light run, with or without --splits.
// Every failing seed is listed, also one that ends its process; the first is run again,
// and the last lines of its trace are printed.
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <new>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/seeded_bug.h"
#include "test/sim/cluster/run.h"

namespace {

using causeway::sim::RunOptions;
using causeway::sim::RunResult;
using causeway::sim::RunTotals;
using causeway::sim::Workload;

constexpr std::size_t kTraceLines = 60;
// In the order of Workload.
constexpr std::array kSwitches{" --full",   " --light",   " --queues",  " --rules",
                               " --broker", " --streams", " --shadows", " --floods"};
// Their number is odd, because every eighth seed is an upgrade.
constexpr std::array kSplitWorkloads{
    Workload::kLight,   Workload::kFull, Workload::kQueues, Workload::kStreams, Workload::kLight,
    Workload::kRules,   Workload::kFull, Workload::kQueues, Workload::kLight,   Workload::kBroker,
    Workload::kStreams, Workload::kFull, Workload::kQueues};
constexpr std::array kCampusWorkloads{Workload::kFull, Workload::kLight,   Workload::kQueues,
                                      Workload::kFull, Workload::kStreams, Workload::kRules,
                                      Workload::kFull};
// Their number is odd too.
constexpr std::array<RunOptions, 15> kSpreadRuns{{{.workload = Workload::kLight},
                                                  {.workload = Workload::kFull},
                                                  {.workload = Workload::kFull, .splits = true},
                                                  {.workload = Workload::kBroker},
                                                  {.workload = Workload::kStreams},
                                                  {.workload = Workload::kFull, .covers = true},
                                                  {.workload = Workload::kLight, .splits = true},
                                                  {.workload = Workload::kQueues},
                                                  {.workload = Workload::kFull},
                                                  {.workload = Workload::kFull, .campus = true},
                                                  {.workload = Workload::kStreams, .splits = true},
                                                  {.workload = Workload::kRules},
                                                  {.workload = Workload::kFloods},
                                                  {.workload = Workload::kShadows},
                                                  {.workload = Workload::kFull, .splits = true}}};

bool hunting = false;  // a planted bug: it must be found

#if defined(CAUSEWAY_SEEDED_BUGS)
using causeway::SeededBug;
// What finds a bug: the beginning of a line of the failure, one of several. Another failure is none
// of its findings.
constexpr struct {
    const char* name;
    SeededBug bug;
    std::array<std::string_view, 5> findings;
} kBugs[] = {
    {"none", SeededBug::kNone, {}},
    {"acknowledge_before_fsync",
     SeededBug::kAcknowledgeBeforeFsync,
     {"INV-sync-first", "INV-true-match", "INV-durable-ack"}},
    {"vote_before_durable",
     SeededBug::kVoteBeforeDurable,
     {"INV-sync-first", "INV-vote-kept", "INV-one-leader"}},
    {"applied_index_not_atomic", SeededBug::kAppliedIndexNotAtomic, {"INV-same-state"}},
    {"missed_directory_fsync",
     SeededBug::kMissedDirectoryFsync,
     {"INV-whole-recovery", "INV-vote-kept"}},
    {"deduplicate_by_packet_id",
     SeededBug::kDeduplicateByPacketId,
     {"acknowledged", "INV-durable-ack", "queue"}},
    {"pubrel_before_pubrec_applied",
     SeededBug::kPubrelBeforePubrecApplied,
     {"twice", "shared twice"}},
    {"pubcomp_before_release",
     SeededBug::kPubcompBeforeRelease,
     {"acknowledged", "INV-durable-ack"}},
    {"suback_before_interest", SeededBug::kSubackBeforeInterest, {"acknowledged"}},
    {"accept_behind_refused", SeededBug::kAcceptBehindRefused, {"order"}},
    {"commands_before_own_term", SeededBug::kCommandsBeforeOwnTerm, {"own term"}},
    {"will_after_the_rules", SeededBug::kWillAfterTheRules, {"presence"}},
    {"rise_before_the_cluster", SeededBug::kRiseBeforeTheCluster, {"level"}},
    {"window_counts_payloads", SeededBug::kWindowCountsPayloads, {"INV-send-window"}},
    {"match_never_lowered", SeededBug::kMatchNeverLowered, {"INV-true-match"}},
    {"vote_despite_loss", SeededBug::kVoteDespiteLoss, {"INV-erased-vote"}},
    {"found_beside_cluster", SeededBug::kFoundBesideCluster, {"INV-one-cluster"}},
    {"answer_without_commit",
     SeededBug::kAnswerWithoutCommit,
     {"INV-answer-committed", "the answer to a join"}},
    {"node_number_used_again", SeededBug::kNodeNumberUsedAgain, {"INV-node-number"}},
    {"remove_node_that_votes", SeededBug::kRemoveNodeThatVotes, {"INV-voters-are-members"}},
    {"leave_before_arrival", SeededBug::kLeaveBeforeArrival, {"INV-copies-kept"}},
    {"promote_empty_learner", SeededBug::kPromoteEmptyLearner, {"INV-filled-first"}},
    {"hear_emptied_disk", SeededBug::kHearEmptiedDisk, {"INV-no-strangers"}},
    {"stand_with_old_rules", SeededBug::kStandWithOldRules, {"INV-active-rules"}},
    {"level_before_marks", SeededBug::kLevelBeforeMarks, {"INV-marks-first"}},
    {"entries_before_the_mark", SeededBug::kEntriesBeforeMark, {"INV-marks-first"}},
    {"state_only_from_leader", SeededBug::kStateOnlyFromLeader, {"INV-members-meet"}},
    {"any_lease_acknowledges",
     SeededBug::kAnyLeaseAcknowledges,
     {"queue receipt", "queue early", "queue order"}},
    {"forget_deduplication", SeededBug::kForgetDeduplication, {"queue twice"}},
    {"key_freed_by_retry", SeededBug::kKeyFreedByRetry, {"queue order"}},
    {"sends_without_receipt", SeededBug::kSendsWithoutReceipt, {"queue phantom"}},
    {"forget_decision", SeededBug::kForgetDecision, {"queue transaction"}},
    {"fan_out_in_part", SeededBug::kFanOutInPart, {"queue lost"}},
    {"redrive_into_full", SeededBug::kRedriveIntoFull, {"queue lost"}},
    {"rewind_for_everybody", SeededBug::kRewindForEverybody, {"queue returned"}},
    {"correction_ages", SeededBug::kCorrectionAges, {"INV-age"}},
    {"wrong_clock_ages", SeededBug::kWrongClockAges, {"INV-age"}},
    {"timer_not_set_again", SeededBug::kTimerNotSetAgain, {"INV-rule-state"}},
    {"redrive_forgets_original", SeededBug::kRedriveForgetsOriginal, {"INV-parking"}},
    {"observe_what_is_repeated", SeededBug::kObserveWhatIsRepeated, {"INV-rule-state"}},
    {"publish_passes_subscribe", SeededBug::kPublishPassesSubscribe, {"INV-in-turn"}},
    {"no_barrier", SeededBug::kNoBarrier, {"INV-in-turn"}},
    {"unlogged_passes_log", SeededBug::kUnloggedPassesLog, {"INV-in-turn"}},
    {"log_passes_unlogged", SeededBug::kLogPassesUnlogged, {"INV-in-turn"}},
    {"copy_passes_stream", SeededBug::kCopyPassesStream, {"INV-in-turn"}},
    {"retain_behind_delivery", SeededBug::kRetainBehindDelivery, {"INV-in-turn"}},
    {"will_only_to_its_set", SeededBug::kWillOnlyToItsSet, {"INV-in-turn"}},
    {"replay_unpaced", SeededBug::kReplayUnpaced, {"INV-paced-replay"}},
    {"feed_absent_members", SeededBug::kFeedAbsentMembers, {"INV-present-first"}},
    {"normal_close_held", SeededBug::kNormalCloseHeld, {"INV-paced"}},
    {"passes_held_subscribe", SeededBug::kPassesHeldSubscribe, {"INV-paced", "INV-in-turn"}},
    {"run_answered_as_its_first",
     SeededBug::kRunAnsweredAsItsFirst,
     {"acknowledged", "INV-durable-ack", "queue"}},
    {"produce_answered_early",
     SeededBug::kProduceAnsweredEarly,
     {"INV-durable-ack", "stream reused"}},
    {"repeat_appended_again", SeededBug::kRepeatAppendedAgain, {"stream twice", "stream sequence"}},
    {"batch_behind_refused", SeededBug::kBatchBehindRefused, {"stream sequence", "stream order"}},
    {"producers_not_loaded",
     SeededBug::kProducersNotLoaded,
     {"stream sequence", "stream twice", "INV-same-state"}},
    {"forwarded_record_evicted",
     SeededBug::kForwardedRecordEvicted,
     {"stream lost", "stream counts"}},
    {"deposed_end_believed", SeededBug::kDeposedEndBelieved, {"stream beyond"}},
    {"old_generation_commits", SeededBug::kOldGenerationCommits, {"stream generation"}},
    {"emptied_begins_at_zero",
     SeededBug::kEmptiedBeginsAtZero,
     {"stream reused", "stream bounds", "stream beyond"}},
    {"record_into_namesake", SeededBug::kRecordIntoNamesake, {"stream namesake"}},
    {"compacts_newest", SeededBug::kCompactsNewest, {"stream compacted"}},
    {"ghost_will_fires", SeededBug::kGhostWillFires, {"twice", "the will of"}},
    {"command_behind_split",
     SeededBug::kCommandBehindSplit,
     {"twice", "invented", "queue", "order", "shared twice"}},
    {"layout_from_control", SeededBug::kLayoutFromControl, {"INV-one-set-acts", "twice", "queue"}},
    {"trim_on_parents_word", SeededBug::kTrimOnParentsWord, {"INV-items-cross"}},
    {"child_overtakes_mark", SeededBug::kChildOvertakesMark, {"INV-items-cross"}},
    {"withdraw_early", SeededBug::kWithdrawEarly, {"acknowledged"}},
    {"both_take_shared", SeededBug::kBothTakeShared, {"shared twice"}},
    {"ghost_fences_nothing", SeededBug::kGhostFencesNothing, {"INV-publisher-fence"}},
    {"abandon_divided_split", SeededBug::kAbandonDividedSplit, {"INV-parent-decides"}},
    {"founder_founds_child", SeededBug::kFounderFoundsChild, {"INV-true-members", "INV-one-child"}},
    {"perform_past_cut", SeededBug::kPerformPastCut, {"INV-one-cut"}},
    {"sends_while_held", SeededBug::kSendsWhileHeld, {"INV-one-instant"}},
    {"deposed_leader_in_cut", SeededBug::kDeposedLeaderInCut, {"INV-one-instant"}},
    {"standby_serves", SeededBug::kStandbyServes, {"INV-standby-silent"}},
    {"promote_skips_no_epochs", SeededBug::kPromoteSkipsNoEpochs, {"INV-numbers-skipped"}},
    {"sealed_set_performs", SeededBug::kSealedSetPerforms, {"INV-standby-silent", "INV-one-cut"}},
    {"serve_before_mark", SeededBug::kServeBeforeMark, {"order"}},
    {"withdrawn_behind_copy", SeededBug::kWithdrawnBehindCopy, {"order"}},
    {"partner_takes_qos2", SeededBug::kPartnerTakesQos2, {"twice", "queue"}},
    {"late_unmarked", SeededBug::kLateUnmarked, {"order"}},
    {"version_checked_before_log", SeededBug::kVersionCheckedBeforeLog, {"shadow condition"}},
    {"refused_update_applied", SeededBug::kRefusedUpdateApplied, {"shadow refused"}},
    {"deletion_resets_version",
     SeededBug::kDeletionResetsVersion,
     {"shadow version", "shadow order"}},
    {"late_answer_replaces_outcome", SeededBug::kLateAnswerReplacesOutcome, {"command outcome"}},
    {"ended_command_stays_retained", SeededBug::kEndedCommandStaysRetained, {"command retained"}},
    {"cursor_before_commands", SeededBug::kCursorBeforeCommands, {"job passed"}},
    {"held_request_offered", SeededBug::kHeldRequestOffered, {"command stopped"}},
    {"stage_overfilled", SeededBug::kStageOverfilled, {"job counts"}},
    {"forged_answer_delivered", SeededBug::kForgedAnswerDelivered, {"forged"}},
    {"repeat_published_twice", SeededBug::kRepeatPublishedTwice, {"shadow twice"}},
    {"full_way_evicts_copy", SeededBug::kFullWayEvictsCopy, {"INV-nothing-evicted"}},
    {"full_way_drops_will", SeededBug::kFullWayDropsWill, {"INV-nothing-evicted"}},
    {"receiver_waits_for_way", SeededBug::kReceiverWaitsForWay, {"INV-brake", "INV-liveness"}},
    {"brake_passed_on", SeededBug::kBrakePassedOn, {"INV-brake"}},
    {"brake_shut_for_dead_target", SeededBug::kBrakeShutForDeadTarget, {"INV-brake"}},
    {"qos0_passes_lost_frame", SeededBug::kQos0PassesLostFrame, {"INV-in-turn"}},
    {"receive_maximum_exceeded", SeededBug::kReceiveMaximumExceeded, {"receive maximum"}},
    {"suback_before_hint", SeededBug::kSubackBeforeHint, {"INV-hint-covers", "acknowledged"}},
    {"hint_ends_with_first_filter",
     SeededBug::kHintEndsWithFirstFilter,
     {"INV-hint-covers", "acknowledged"}},
    {"child_lacks_hint", SeededBug::kChildLacksHint, {"INV-hint-covers", "acknowledged"}},
    {"owner_serves_groups_again", SeededBug::kOwnerServesGroupsAgain, {"shared twice"}},
    {"retained_answered_at_home", SeededBug::kRetainedAnsweredAtHome, {"retained"}},
    {"spread_undrained", SeededBug::kSpreadUndrained, {"order", "stream order"}},
    {"direct_behind_spread", SeededBug::kDirectBehindSpread, {"INV-spread-switch"}},
    {"split_divides_by_topic", SeededBug::kSplitDividesByTopic, {"INV-one-set-acts"}},
    {"home_calls_sink_early", SeededBug::kHomeCallsSinkEarly, {"order"}},
    {"fold_ends_with_first_filter", SeededBug::kFoldEndsWithFirstFilter, {"acknowledged"}},
    {"fold_forgets_child", SeededBug::kFoldForgetsChild, {"acknowledged"}},
    {"audience_log_trimmed_early", SeededBug::kAudienceLogTrimmedEarly, {"INV-audience"}},
    {"unpacked_into_gap", SeededBug::kUnpackedIntoGap, {"INV-liveness", "acknowledged", "order"}},
    {"member_gets_both_copies", SeededBug::kMemberGetsBothCopies, {"twice"}},
    {"credit_not_asked_again", SeededBug::kCreditNotAskedAgain, {"INV-present-first"}},
};

bool plant(const std::string& name) {
    for (const auto& known : kBugs) {
        if (name == known.name) {
            causeway::seeded_bug = known.bug;
            hunting = known.bug != SeededBug::kNone;
            return true;
        }
    }
    return false;
}

bool unplanted(const std::function<bool()>& run) {
    const SeededBug planted = causeway::seeded_bug.exchange(SeededBug::kNone);
    const bool result = run();
    causeway::seeded_bug = planted;
    return result;
}

bool is_finding(const std::string& failure) {
    for (const auto& known : kBugs) {
        for (const std::string_view finding : known.findings) {
            if (known.bug == causeway::seeded_bug && !finding.empty() &&
                (failure.starts_with(finding) ||
                 failure.find("\n" + std::string(finding)) != std::string::npos)) {
                return true;
            }
        }
    }
    return false;
}
#else
bool plant(const std::string&) { return false; }
bool is_finding(const std::string&) { return false; }
bool unplanted(const std::function<bool()>& run) { return run(); }
#endif

struct Arguments {
    std::uint64_t first = 1;
    std::uint64_t seeds = 10;
    bool trace = false;
    bool splits = false;
    bool campus = false;
    bool covers = false;
    bool spread = false;
    bool sleepers = false;
    std::optional<Workload> workload;
    std::uint64_t seconds_max = 0;  // of this machine's time; 0: no limit
    std::size_t lines = kTraceLines;
};

bool parse(int argc, char** argv, Arguments& out) {
    for (int i = 1; i < argc; ++i) {
        const std::string name = argv[i];
        if (name == "--trace") {
            out.trace = true;
            out.lines = 10'000'000;
            continue;
        }
        if (name == "--sleepers") {
            out.sleepers = true;
            continue;
        }
        if (name == "--spread") {
            out.spread = true;
            continue;
        }
        if (name == "--splits" || name == "--campus" || name == "--covers") {
            out.splits = name == "--splits";
            out.campus = name == "--campus";
            out.covers = name == "--covers";
            continue;
        }
        if (const auto* found = std::find(kSwitches.begin(), kSwitches.end(), " " + name);
            found != kSwitches.end()) {
            out.workload = static_cast<Workload>(found - kSwitches.begin());
            continue;
        }
        if (++i == argc) {
            return false;
        }
        if (name == "--bug") {
            if (!plant(argv[i])) {
                return false;
            }
            continue;
        }
        const std::uint64_t value = std::strtoull(argv[i], nullptr, 10);
        if (name == "--seeds") {
            out.seeds = value;
        } else if (name == "--first") {
            out.first = value;
        } else if (name == "--seed") {
            out.first = value;
            out.seeds = 1;
        } else if (name == "--seconds") {
            out.seconds_max = value;
        } else if (name == "--lines") {
            out.lines = value;
        } else {
            return false;
        }
    }
    if (out.sleepers) {
        out.workload = out.workload.value_or(Workload::kLight);
        return out.workload == Workload::kLight && !out.spread && !out.campus && !out.covers;
    }
    return !(out.spread && out.splits && out.workload == Workload::kRules);
}

void print_trace(const RunResult& result) {
    for (const std::string& line : result.trace) {
        std::printf("%s\n", line.c_str());
    }
}

// Outlives the process that runs the seeds.
struct Progress {
    std::chrono::steady_clock::time_point begun = std::chrono::steady_clock::now();
    unsigned long long seed = 0;
    unsigned long long failed = 0;
    RunTotals totals;

    [[nodiscard]] unsigned long long seconds() const {
        return static_cast<unsigned long long>((std::chrono::steady_clock::now() - begun) /
                                               std::chrono::seconds(1));
    }
};

RunOptions options_of(const Arguments& arguments, std::uint64_t seed) {
    RunOptions options{
        .splits = arguments.splits, .campus = arguments.campus, .covers = arguments.covers};
    if (arguments.workload) {
        options.workload = *arguments.workload;
    } else if (arguments.splits) {
        const Workload drawn = kSplitWorkloads.at(seed % kSplitWorkloads.size());
        // A child would wait for the sinks of those rules until the end, and not get ready.
        options.workload = arguments.spread && drawn == Workload::kRules ? Workload::kFull : drawn;
    } else if (arguments.campus) {
        options.workload = kCampusWorkloads.at(seed % kCampusWorkloads.size());
    } else if (arguments.spread && !arguments.covers) {
        options = kSpreadRuns.at(seed % kSpreadRuns.size());
    }
    options.seed = seed;
    options.trace_lines = arguments.trace ? arguments.lines : 0;
    options.spread = arguments.spread;
    options.sleepers = arguments.sleepers;
    return options;
}

// Returns what failed, or nothing.
std::string run_seed(const Arguments& arguments, Progress& progress) {
    RunOptions options = options_of(arguments, progress.seed);
    const std::string switches = std::string(options.spread ? " --spread" : "") +
                                 (options.sleepers ? " --sleepers" : "") +
                                 (options.splits   ? " --splits"
                                  : options.campus ? " --campus"
                                  : options.covers ? " --covers"
                                                   : "") +
                                 kSwitches.at(static_cast<std::size_t>(options.workload));
    const RunResult result = run_cluster(options);
    progress.totals.add(result.totals);
    print_trace(result);
    if (result.failure.empty()) {
        return "";
    }
    const bool first = ++progress.failed == 1;
    const std::string told = first ? result.failure + "\n(" + result.settings + ")"
                                   : result.failure.substr(0, result.failure.find('\n'));
    std::printf("seed %llu%s FAILED: %s\n", progress.seed, switches.c_str(), told.c_str());
    if (first && arguments.lines != 0 && !hunting && !arguments.trace) {
        options.trace_lines = arguments.lines;
        print_trace(run_cluster(options));
        std::printf("again: cluster_sim%s --seed %llu --trace\n", switches.c_str(), progress.seed);
    }
    return result.failure;
}

int hunt(const Arguments& arguments, Progress& progress) {
    for (; progress.seed < arguments.first + arguments.seeds; ++progress.seed) {
        const std::string failure = run_seed(arguments, progress);
        if (!failure.empty() && is_finding(failure)) {
            std::puts("found");
            return 0;
        }
        // A bug can also stall a run before the check that is there for it sees anything.
        if (!failure.empty() && !unplanted([&] { return run_seed(arguments, progress).empty(); })) {
            std::puts("that seed fails without the planted bug too");
            return 1;
        }
    }
    std::puts("the planted bug was not found");
    return 1;
}

int run_seeds(const Arguments& arguments, Progress& progress) {
    for (; progress.seed < arguments.first + arguments.seeds; ++progress.seed) {
        run_seed(arguments, progress);
        if (progress.seed % 1000 == 0) {
            std::fprintf(stderr, "at seed %llu, %llu s\n", progress.seed, progress.seconds());
        }
        if (arguments.seconds_max != 0 && progress.seconds() >= arguments.seconds_max) {
            break;
        }
    }
    const std::string missed =
        progress.totals.too_few(arguments.workload.value_or(Workload::kFull));
    std::printf("%s%s%llu seeds failed\n", progress.totals.text().c_str(), missed.c_str(),
                progress.failed);
    return missed.empty() && progress.failed == 0 ? 0 : 1;
}

// Prints what a process has written to `errors`. Returns whether it ended at a check of the product
// that is there for the planted bug.
bool ended_at_finding(std::FILE* errors) {
    std::rewind(errors);
    bool found = false;
    for (std::array<char, 1024> line{}; std::fgets(line.data(), line.size(), errors) != nullptr;) {
        std::fputs(line.data(), stderr);
        const char* invariant = std::strstr(line.data(), "INV-");
        found = invariant != nullptr && is_finding(invariant);
    }
    return found;
}

// A check of the code under test ends its process: another one goes on behind that seed.
int supervise(const Arguments& arguments, Progress& progress) {
    const auto work = hunting ? hunt : run_seeds;
    if (arguments.seeds == 1) {
        return work(arguments, progress);  // where a debugger finds it
    }
    std::FILE* errors = hunting ? std::tmpfile() : nullptr;
    while (true) {
        const pid_t child = fork();
        if (child == 0) {
            prctl(PR_SET_PDEATHSIG, SIGKILL);
            if (errors != nullptr) {
                dup2(fileno(errors), STDERR_FILENO);
            }
            return work(arguments, progress);
        }
        int status = 0;
        if (child < 0 || waitpid(child, &status, 0) != child) {
            std::perror("cluster_sim");
            return 2;
        }
        if (errors != nullptr && ended_at_finding(errors)) {
            std::printf("seed %llu FAILED at that check\nfound\n", progress.seed);
            return 0;
        }
        if (WIFEXITED(status)) {
            return WEXITSTATUS(status);
        }
        std::printf("seed %llu FAILED: ended by signal %d\n", progress.seed, WTERMSIG(status));
        ++progress.failed;
        if (hunting || progress.seed++ >= arguments.first + arguments.seeds) {
            return 1;
        }
    }
}

}  // namespace

int main(int argc, char** argv) {
    Arguments arguments;
    if (!parse(argc, argv, arguments)) {
        std::fputs(
            "usage: cluster_sim [WORKLOAD] [--bug NAME] [--seeds N] [--first S] [--seconds T]\n"
            "       cluster_sim [WORKLOAD] --seed S [--trace]\n"
            "WORKLOAD is --full, --light, --queues, --rules, --broker, --streams, --shadows\n"
            "or --floods.\n"
            "With --splits, alone or beside one of them, the sets split.\n"
            "With --campus in its place, a second campus follows and takes over.\n"
            "With --covers alone, sets lose their majorities and are covered.\n"
            "With --spread, alone or beside any of these, prefixes are spread. Only --rules with\n"
            "--splits cannot have it.\n"
            "With --sleepers, a light run has sleepers and workers. It goes with --splits.\n",
            stderr);
        return 2;
    }
    std::setvbuf(stdout, nullptr, _IOLBF, 0);
    void* shared =
        mmap(nullptr, sizeof(Progress), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared == MAP_FAILED) {
        std::perror("cluster_sim");
        return 2;
    }
    auto* progress = new (shared) Progress;
    progress->seed = arguments.first;
    return supervise(arguments, *progress);
}
