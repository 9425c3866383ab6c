// Known bugs of replicated systems, planted on purpose behind a compile-time switch: the tests of
// the tests. A test program built with CAUSEWAY_SEEDED_BUGS chooses one and fails unless its checks
// find it. In every other build CAUSEWAY_BUG() is the constant false: no branch, no data.
//
// Write `if (CAUSEWAY_BUG(kName))` at the place where the mistake would be made. A place plants
// exactly one bug; a bug may need several places.
#pragma once

#include <atomic>
#include <cstdint>

namespace causeway {

enum class SeededBug : std::uint8_t {
    kNone = 0,
    // In core/raft; found by test/core/raft/seeded_bugs.cc.
    kCommitOldTermByCounting,     // «Raft thesis §3.6.2»
    kEchoLastIndex,               // A follower answers with the end of its log.
    kAcknowledgeByIndexOnly,      // A late fsync speaks for entries written again since.
    kClearVoteAtStepDown,         // A candidate that gives up forgets for whom it voted.
    kTruncateOnDuplicate,         // An append that came before cuts what follows it.
    kAcknowledgeBeforeFsync,      // A follower's answer leaves before its disk is done.
    kOwnVoteBeforeFsync,          // A leader counts itself before its disk is done.
    kCommitBeyondVerified,        // A follower believes the commit index for its own tail.
    kVoteBeforeDurable,           // A vote leaves before it is on disk.
    kNextNotAboveMatch,           // An overtaken refusal moves next below match.
    kSnapshotKeepsConfiguration,  // A snapshot is installed without its configuration.
    kPreVoteResetsTimer,          // A question about a vote counts as a sign of life.
    kChangeBeforeOwnTerm,         // A membership change before an entry of the own term commits.
    // Elsewhere, for the simulation of a whole cluster.
    kAppliedIndexNotAtomic,      // test/sim/kv: the applied index is flushed apart from its data.
    kMissedDirectoryFsync,       // core/wal: a new segment's name is not durable.
    kDeduplicateByPacketId,      // core/state: a reused packet id counts as the same message.
    kPubrelBeforePubrecApplied,  // gateway: PUBREL leaves before the PUBREC is in the log.
    kPubcompBeforeRelease,       // gateway: PUBCOMP leaves before the release is applied.
    kSubackBeforeInterest,       // core/state: SUBACK before every set knows the interest.
    kAcceptBehindRefused,        // core/state: a publish behind a refused one is accepted.
    kCommandsBeforeOwnTerm,      // core/raft: commands before the empty entry is applied.
    kWillAfterTheRules,          // core/state: a will is published when the rules have seen it.
    kRiseBeforeTheCluster,       // cluster/node: a set rises as soon as its replicas know a level.
    kWindowCountsPayloads,       // core/raft: entries read from the disk overfill the send window.
    kMatchNeverLowered,          // core/raft: a follower that lost its last batch is not refilled.
    kVoteDespiteLoss,            // core/replica: a follower that knows of its loss votes as before.
    // In the control group, for the same simulation.
    kAnswerWithoutCommit,  // A leader that steps down says that what it proposed is done.
    kNodeNumberUsedAgain,  // A node that joins gets the number of one that was removed.
    kRemoveNodeThatVotes,  // A node is removed while it holds replicas.
    kLeaveBeforeArrival,   // A replica goes before the one that takes its place votes.
    kPromoteEmptyLearner,  // A learner counts as caught up, whatever it has.
    kHearEmptiedDisk,      // A node is known by its number, whatever its data directory.
    kStandWithOldRules,    // A node that does not evaluate the active rules stands for election.
    kLevelBeforeMarks,     // A level comes into force before every data directory requires it.
    kEntriesBeforeMark,    // A founder follows a set before its data directory has a level.
    kStateOnlyFromLeader,  // A node that does not know the leader asks nobody else.
    kFoundBesideCluster,   // Empty founders found a cluster though another founder is in one.
    // In core/state/queue, for the same simulation.
    kAnyLeaseAcknowledges,  // A receipt counts after its message was received again.
    kForgetDeduplication,   // Deduplication ids are forgotten before their window ends.
    kKeyFreedByRetry,       // A message that waits for its retry lets the next of its key pass.
    kSendsWithoutReceipt,   // What goes with an acknowledgement is sent though that fails.
    kForgetDecision,        // A transaction that has ended can be prepared again.
    kFanOutInPart,          // A topic's message is taken though one queue has no room for it.
    kRedriveIntoFull,       // A dead letter is removed though its target has no room.
    kRewindForEverybody,    // A rewind for one consumer reaches the others.
    // In the state of rules, for the same simulation.
    kRedriveForgetsOriginal,  // A redrive takes a parked message out, and no rule gets it.
    kTimerNotSetAgain,        // A timer that a message has put off is not set for its new time.
    kObserveWhatIsRepeated,   // A QoS 2 publish that is sent again is observed again.
    // In what makes a cluster one broker, for the same simulation.
    kPublishPassesSubscribe,  // gateway: a publish does not wait for the SUBSCRIBE before it.
    kNoBarrier,               // gateway: a packet passes what is under way between two sets.
    kUnloggedPassesLog,       // cluster/node: QoS 0 does not wait for its client's entry.
    kLogPassesUnlogged,       // core/replica: an entry does not wait for its client's QoS 0.
    kCopyPassesStream,        // core/state: QoS 0 for another set does not name its place.
    kRetainBehindDelivery,    // cluster/node: retained QoS 0 is delivered before it is retained.
    kWillOnlyToItsSet,        // core/state: the next connection waits only for the will's own set.
    kReplayUnpaced,           // core/state: retained messages do not wait for their receiver.
    kFeedAbsentMembers,       // core/state: another set counts as ready, whoever is there.
    // In the pacing of storms, for the same simulation.
    kNormalCloseHeld,      // cluster/client: the CLOSE of a DISCONNECT waits like a lost one.
    kPassesHeldSubscribe,  // cluster/client: a publish passes a SUBSCRIBE that is held back.
    // In runs of publishes, for the same simulation.
    kRunAnsweredAsItsFirst,  // core/state: all messages of a run get the result of the first.
    // In streams of records, for the same simulation.
    kProduceAnsweredEarly,    // gateway: a batch is acknowledged before it is applied.
    kRepeatAppendedAgain,     // core/state: a producer's repeated batch is stored twice.
    kBatchBehindRefused,      // core/state: a batch is accepted behind a refused one.
    kProducersNotLoaded,      // core/state: a restart forgets the producers.
    kForwardedRecordEvicted,  // core/state: records for another set make way for messages.
    kDeposedEndBelieved,      // gateway: a fetch beyond the end is refused without a command.
    kOldGenerationCommits,    // core/state: a commit of an older generation is stored.
    kEmptiedBeginsAtZero,     // core/state: a partition without records begins again at 0.
    kRecordIntoNamesake,      // core/state: a deleted stream's record enters its successor.
    kCompactsNewest,          // Compaction drops the newest record of a key.
    // In splits, for the same simulation.
    kGhostWillFires,       // core/state: both halves publish a session's will.
    kCommandBehindSplit,   // core/state: the parent performs what was routed by the old layout.
    kLayoutFromControl,    // cluster/client: a loop divides a stream on the control group's word.
    kTrimOnParentsWord,    // core/state: an item for both halves is gone when the parent has it.
    kChildOvertakesMark,   // core/state: the child's items are taken before the parent's mark.
    kWithdrawEarly,        // core/state: ghosts go before the other half has told its interests.
    kBothTakeShared,       // core/state: both halves take an item for a shared subscription.
    kGhostFencesNothing,   // core/state: a connection that lost its session publishes in a half.
    kAbandonDividedSplit,  // The control group gives up a split without the parent's word.
    kFounderFoundsChild,   // A founder that restarts founds a child that its log does not know.
    // With a second campus, for its simulation.
    kPerformPastCut,        // core/state: a set that stands by performs all that is staged.
    kSendsWhileHeld,        // cluster/sets: a leader applies entries while a cut is taken.
    kDeposedLeaderInCut,    // A cut is taken without asking who else leads.
    kStandbyServes,         // cluster/sets: the leader of a set that stands by calls its sinks.
    kPromoteSkipsNoEpochs,  // core/state: a forced promotion gives epochs again.
    kSealedSetPerforms,     // core/state: a sealed set acknowledges what was under way.
    // With standby sets, for their simulation.
    kServeBeforeMark,      // core/state: a cover counts as handed back with its first item.
    kWithdrawnBehindCopy,  // cluster/sets: a leader performs what a loop has since withdrawn.
    kPartnerTakesQos2,     // cluster/client: a loop sends QoS 2 to the partner.
    kLateUnmarked,         // core/state: a message that was overtaken is not marked.
    // In shadows, commands, jobs and CoAP, for their simulation.
    kVersionCheckedBeforeLog,    // core/state: apply trusts that an update has the right version.
    kRefusedUpdateApplied,       // core/state: a refused publish changes a shadow.
    kDeletionResetsVersion,      // core/state: a deleted shadow begins again at version 1.
    kLateAnswerReplacesOutcome,  // core/state: an answer changes a command that has ended.
    kEndedCommandStaysRetained,  // core/state: a device gets the request of an ended command.
    kCursorBeforeCommands,       // core/state: a job passes a device whose command has no room.
    kHeldRequestOffered,         // core/state: a device gets the request of a job that has stopped.
    kStageOverfilled,            // core/state: a full stage admits a further device.
    kForgedAnswerDelivered,      // gateway: a device may publish what only the hub may.
    kRepeatPublishedTwice,       // gateway: a repeated CoAP message counts as a new one.
    // In the ways between sets and their brake, for the simulation of a fleet.
    kFullWayEvictsCopy,       // core/state: a copy for another set is dropped at a full way.
    kFullWayDropsWill,        // core/state: a will is dropped at a full way.
    kReceiverWaitsForWay,     // cluster/sets: a set takes no items while its own way is long.
    kBrakePassedOn,           // cluster/sets: a set says it is behind because another one is.
    kBrakeShutForDeadTarget,  // cluster/sets: publishers wait for a set that is away.
    kQos0PassesLostFrame,     // cluster/sets: QoS 0 overtakes the items of a lost frame.
    kReceiveMaximumExceeded,  // gateway: all that the core has pushed ahead is sent at once.
    // In spread prefixes, for their simulation.
    kSubackBeforeHint,         // core/state: a SUBACK does not wait for its hint.
    kHintEndsWithFirstFilter,  // core/state: a hint of several filters is dropped with one of them.
    kChildLacksHint,           // core/state: the child of a split does not tell its hints.
    kOwnerServesGroupsAgain,   // core/state: both home and owner serve a shared subscription.
    kRetainedAnsweredAtHome,  // core/state: a retained publish is answered before the owner has it.
    kSpreadUndrained,         // core/state: the owner spreads before its ways have drained.
    kDirectBehindSpread,      // cluster/client: what was unanswered goes to the owner again.
    kSplitDividesByTopic,     // cluster/client: a split routes a spread publish by its topic.
    kHomeCallsSinkEarly,      // core/state: a home calls a sink before the owner's backlog is gone.
    // In folded interests, for the simulation of a whole cluster.
    kFoldEndsWithFirstFilter,  // core/state: a fold of several filters is dropped with one of them.
    kFoldForgetsChild,         // core/state: a parent's fold does not stand for its child's slots.
    // In the two kinds of time, for the simulation of clocks.
    kCorrectionAges,  // cluster/sets: a new leader takes a corrected clock for time that has
                      // passed.
    kWrongClockAges,  // core/base: a gap still counts after the clock was put back.
    // In audiences and the backlogs of shared subscriptions, for the simulation of sleepers.
    kAudienceLogTrimmedEarly,  // core/state: a log is erased when one member no longer needs it.
    kUnpackedIntoGap,          // core/state: items from a range are taken for a gap of the inbox.
    kMemberGetsBothCopies,     // core/state: a member gets its own copy and its audience's.
    kCreditNotAskedAgain,      // core/state: a set that has used another's credit asks for no more.
};

#if defined(CAUSEWAY_SEEDED_BUGS)
// Process-wide; a test sets it before it builds the machines under test.
inline std::atomic<SeededBug> seeded_bug{SeededBug::kNone};
#endif

}  // namespace causeway

#if defined(CAUSEWAY_SEEDED_BUGS)
#define CAUSEWAY_BUG(name) \
    (::causeway::seeded_bug.load(::std::memory_order_relaxed) == ::causeway::SeededBug::name)
#else
#define CAUSEWAY_BUG(name) (static_cast<void>(::causeway::SeededBug::name), false)
#endif
