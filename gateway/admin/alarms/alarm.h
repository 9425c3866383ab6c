// Alarms as values, and what each kind means to a person (docs/reference/alarms.md). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/message/losses.h"

namespace causeway::alarms {

// Stored and sent by name.
enum class Kind : std::uint8_t {
    kDisk,
    kBacklogRoom,
    kFsyncSlow,
    kCertificate,
    kFileRefused,
    kRefusals,
    kRuleSuspended,
    kNodeAway,
    kLinkBroken,
    kClocks,
    kClockJumped,
    kSetLeaderless,
    kSetStuck,
    kSetWeak,
    kLag,
    kQueueOld,
    kQueueFull,
    kDeadLetters,
    kSinkFailing,
    kGroupLag,
    kStreamsFull,
    kNeedsSets,
    kSetLimit,
    kGrowthStuck,
    kCampusLag,
    kCampusSealed,
    kLateMessages,
    kMessagesLost,
    kInboxFull,
    kWaysFull,
    kWayOld,
    kOutboxFull,
    kRuleFailing,
    kParked,
    kParkingFull,
    kMessagesExpired,
    kSessionsAbandoned,
    kJobStopped,
    kZoneRisk,
    kBusyPrefix,
    kBudgetFull,
    kQuotaFull,
    kDeviceCertificates,
};
inline constexpr std::size_t kKinds = static_cast<std::size_t>(Kind::kDeviceCertificates) + 1;

enum class Severity : std::uint8_t { kNone, kWarning, kCritical };

// With these bounds the book fits into control::kAlarmBookBytesMax.
inline constexpr std::size_t kOfOneKindMax = 10;
inline constexpr std::size_t kClearedMax = 50;
inline constexpr std::size_t kCauseBytesMax = 200;
inline constexpr std::size_t kSubjectBytesMax = 128;
// The subject of the alarm that stands for those of its kind beyond kOfOneKindMax.
inline constexpr std::string_view kMore = "*";
inline constexpr std::string_view kCauseOfMore =
    "There are more alarms of this kind than can be listed.";
// How the cause of a kBusyPrefix begins if the hub must grow as well.
inline constexpr std::string_view kOnlyOneSet = "The only set is kept busy by one prefix";

// Something that is wrong at this moment.
struct Finding {
    Kind kind{};
    std::string node;     // the node concerned; empty: the cluster
    std::string subject;  // a queue, sink, rule, prefix or part; may be empty
    // kNone: the value is between the two thresholds, so it neither raises nor clears an alarm.
    Severity severity = Severity::kNone;
    std::string cause;

    // "KIND/NODE/SUBJECT" without the empty parts. It can stand in a topic.
    [[nodiscard]] std::string id() const;
    bool operator==(const Finding&) const = default;
};

struct Alarm : Finding {
    std::uint64_t raised_ms = 0;
    std::uint64_t raised_number = 0;  // of the change that gave it its severity
    std::uint64_t cleared_ms = 0;
    std::uint64_t cleared_number = 0;

    bool operator==(const Alarm&) const = default;
};

struct Book {
    std::uint64_t number = 0;             // of the last change
    std::map<std::string, Alarm> raised;  // by id
    std::vector<Alarm> cleared;           // newest first

    bool operator==(const Book&) const = default;
};

// The ids of raised alarms whose cause is gone, though not yet for long enough. They are kept
// outside the Book, so that a cause which comes and goes writes nothing.
using Clearing = std::set<std::string>;

// Sets without losses are left out.
using LossesBySet = std::map<std::uint64_t, Losses>;

// What one node sees.
struct Sight {
    std::vector<Finding> findings;
    std::vector<std::uint64_t> sets;  // the sets that the node leads and has examined
    LossesBySet losses{};
};

[[nodiscard]] std::string_view name_of(Kind kind);
[[nodiscard]] std::string_view name_of(Severity severity);
[[nodiscard]] std::optional<Kind> kind_named(std::string_view name);
[[nodiscard]] std::string_view effect_of(Kind kind);
[[nodiscard]] std::string remedy_of(const Finding& finding);
// The finding's cause in the past tense.
[[nodiscard]] std::string past_cause_of(const Finding& finding);

}  // namespace causeway::alarms
