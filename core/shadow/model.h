// Shadows, commands to devices and jobs, as sets are asked for them and store them
// (docs/formats/shadows.md). From level 11 on. Views live as long as the bytes that they were
// decoded from. Pure; any thread.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/time.h"
#include "core/message/command.h"

namespace causeway::shadow {

inline constexpr std::size_t kNamedShadowsMax = 16;         // of a device
inline constexpr std::size_t kWaitingCommandsMax = 64;      // of a device
inline constexpr std::size_t kPayloadBytesMax = 16U << 10;  // of a command, and of its result
inline constexpr std::uint32_t kCommandExpiryMaxS = 30 * 86'400;
inline constexpr SetMs kEndedCommandKeptMs = 86'400'000;
// Of a set. From level 15 on, the jobs that have ended count towards the second number only.
inline constexpr std::size_t kJobsMax = 256;
inline constexpr std::size_t kEndedJobsMax = 1'024;
inline constexpr std::size_t kStagesMax = 16;
inline constexpr std::uint32_t kPageMax = 1'000;

// Of a command, and of a job's device. Stored: never renumber.
enum class State : std::uint8_t {
    kQueued,  // A job has not admitted the device to a stage yet.
    kPending,
    kRunning,
    // The outcomes.
    kSucceeded,
    kFailed,
    kExpired,   // while it was pending
    kTimedOut,  // while it was running, or after the device got the request of a job
    kCancelled,
};
inline constexpr std::array<std::string_view, 8> kStateNames = {
    "queued", "pending", "running", "succeeded", "failed", "expired", "timed_out", "cancelled"};
[[nodiscard]] constexpr std::string_view name(State state) {
    return kStateNames.at(static_cast<std::size_t>(state));
}
[[nodiscard]] constexpr bool is_outcome(State state) { return state >= State::kSucceeded; }

// What a job's report calls a pending device that got the request and has said nothing for long.
inline constexpr std::string_view kSilentName = "silent";

// A number for each state.
struct Counts {
    std::array<std::uint64_t, kStateNames.size()> all{};

    std::uint64_t& operator[](State state) { return all.at(static_cast<std::size_t>(state)); }
    std::uint64_t operator[](State state) const { return all.at(static_cast<std::size_t>(state)); }
    [[nodiscard]] std::uint64_t sum() const;
};

// --- what is asked of a device's set ------------------------------------------------------------

struct GetShadow {};
struct UpdateShadow {
    std::optional<std::uint64_t> version;  // that the shadow must have
    std::string_view change;               // tree.h
};
struct DeleteShadow {
    std::optional<std::uint64_t> version;
};
// A request that the gateway could not read. It is answered in its place among the others.
struct Malformed {
    std::string_view topic;  // of the answer
    std::uint16_t status = 0;
    std::string_view why;
};

// What a device is to do.
struct Order {
    std::string name;
    std::string payload;  // JSON; empty: it has none
    std::uint32_t expiry_s = 0;

    friend bool operator==(const Order&, const Order&) = default;
};
struct DeviceCommand {
    Order order;
    std::string_view job;  // that is told the outcome; empty: none
    // These two are only for jobs, from level 15 on.
    std::uint32_t silence_s = 0;  // after which the job hears that the device is silent; 0: never
    bool announces = false;       // The command is queued, and the job hears when the device asks.
};
struct Reply {
    State state{};            // running, succeeded or failed
    std::string_view result;  // JSON; empty: it has none
};
struct SteerCommand {
    enum class Action : std::uint8_t {
        kCancel = 1,
        kHold,   // a device that has not got the request yet does not get it
        kOffer,  // it does again
    };
    Action action{};
    std::string_view job;    // that is told the outcome once more, if there is one
    std::uint64_t stop = 0;  // The job wants a confirmation with this number; 0: it wants none.
};
struct ListWaiting {};
// A device's connection asks for the request that it may write now, from level 15 on. With a name
// in the Request it asks for that command, and without one for the oldest. The answer is 200 with
// an Offer in the place of its JSON, or 204.
struct Take {
    std::uint64_t after = 0;     // the number of the last Offer that the connection got
    bool running_too = false;    // also a command on which the device has begun
    bool wants_wake_up = false;  // if a further request waits
};
struct Offer {
    std::uint64_t number = 0;  // It rises in the order in which the commands were offered.
    std::string_view id;
    std::string_view request;
    SetMs expires_at = 0;
};

// --- what is asked of a job's set ---------------------------------------------------------------

struct Plan {
    std::string product;
    std::string tags;  // a JSON object
    Order order;
    std::uint32_t rate = 0;                 // commands a second
    std::vector<std::uint8_t> stages;       // percent of the devices, rising to 100
    std::uint32_t stage_wait_s = 0;         // for a stage's last answers
    std::uint8_t failures_percent_max = 0;  // of the answers
    std::uint32_t answers_min = 0;          // before that share counts within a stage

    friend bool operator==(const Plan&, const Plan&) = default;
};
// In all of these, Request::name is the id that the job's commands have. So what was meant for an
// earlier job of this name does nothing.
struct DefineJob {
    Plan plan;
};
struct Enroll {
    std::vector<std::string_view> devices;
};
struct Outcome {
    std::string_view device;
    State state{};
    std::string_view result;
};
// What a device's set tells a job besides the outcome, from level 15 on.
struct Report {
    enum class Kind : std::uint8_t {
        // These three are about a queued command.
        kPresent = 1,  // The device has asked for its requests.
        kAbsent,       // It has not asked until the command expired.
        kRemoved,      // The command was cancelled, or the device is deleted.
        kNoRoom,       // The command could not be made, for the reason in `why`.
        kReached,      // The device got the request, or has spoken again.
        kSilent,
        kStopped,  // The stop with the number `stop` is in force for this device.
    };
    std::string_view device;
    Kind kind{};
    std::uint64_t stop = 0;
    std::string_view why{};
};
struct SteerJob {
    enum class Action : std::uint8_t { kStart = 1, kPause, kResume, kCancel, kDelete };
    Action action{};
};

// Who asks, and so where the answer goes.
enum class Sender : std::uint8_t {
    kDevice,         // on its topics
    kWaitingDevice,  // in the result of its publish
    kApp,            // in the result of its command
    kRule,           // on the device's topics
    kSet,            // nowhere
};
[[nodiscard]] constexpr bool waits(Sender sender) {
    return sender == Sender::kWaitingDevice || sender == Sender::kApp;
}

struct Request {
    using Action =
        std::variant<GetShadow, UpdateShadow, DeleteShadow, Malformed, DeviceCommand, Reply,
                     SteerCommand, ListWaiting, DefineJob, Enroll, Outcome, SteerJob, Take, Report>;
    Sender sender{};
    std::string_view subject;  // a device's key, or subject_of() a job; it decides on the set
    std::string_view name;     // of the shadow, or the id of a command
    Action action;
    std::string_view token{};   // comes back in the answer; as it stands in JSON, or empty
    bool needs_record = false;  // else the device may be one that is in no registry
};
[[nodiscard]] inline std::string subject_of(std::string_view job) { return std::string(job) + "/"; }
[[nodiscard]] bool takes_space(const Request& request);

// Its status is one of HTTP.
struct Answer {
    static constexpr std::uint16_t kMoved = 421;  // nothing was done: ask the subject's set
    std::uint16_t status = 200;
    std::string json;
};

// It travels through the Records port, and finds one record with an Answer.
struct Query {
    enum class Kind : std::uint8_t { kShadows = 1, kCommand, kCommands, kJob, kJobs, kJobDevices };
    Kind kind{};
    std::string subject{};
    std::string name{};  // the command's id; in a list, what it begins behind
    std::uint32_t max = kPageMax;
    std::string state{};  // the name of that which those in a list have; empty: any

    [[nodiscard]] bool wants(State one) const {
        return state.empty() || state == shadow::name(one);
    }
};

// --- rows ---------------------------------------------------------------------------------------

struct ShadowRow {
    std::uint64_t version = 0;
    bool exists = false;  // a deleted one keeps its version
    std::string_view state;
};

struct CommandRow {
    Order order;
    std::string job;
    State state = State::kPending;
    bool held = false;
    std::string result;
    SetMs made_at = 0;
    SetMs ended_at = 0;
    std::uint64_t timer = 0;  // its number among the timers, and that of its Offer
    // As DeviceCommand has it. The other two count only if it is not 0.
    std::uint32_t silence_s = 0;
    SetMs heard_at = 0;  // when the device got the request or last spoke; 0: it has done neither
    bool silent = false;

    [[nodiscard]] SetMs expires_at() const { return made_at + SetMs{order.expiry_s} * 1000; }
    [[nodiscard]] SetMs due_at() const {
        if (is_outcome(state)) {
            return ended_at + kEndedCommandKeptMs;
        }
        return heard_at == 0 || silent ? expires_at()
                                       : std::min(expires_at(), heard_at + SetMs{silence_s} * 1000);
    }
};

// What a job keeps from level 15 on. In a pass it goes through its queued devices in the order of
// their keys. The last stage calls them, and an earlier one announces its command to them.
struct Rollout {
    std::string cursor;         // the last device of the present pass
    SetMs again_at = 0;         // when a pass may begin for those that had no room; 0: none had
    SetMs admitted_at = 0;      // when the last device was
    std::uint64_t skipped = 0;  // devices that have an outcome and were never admitted
    std::uint64_t reached = 0;  // pending devices that have the request and are not silent
    std::uint64_t silent = 0;
    std::uint64_t stops = 0;        // how often it has stopped
    std::uint64_t unconfirmed = 0;  // devices whose sets have not confirmed the last stop

    friend bool operator==(const Rollout&, const Rollout&) = default;
};

struct JobRow {
    enum class Phase : std::uint8_t {
        kChoosing,
        kRunning,
        kStopped,
        kCancelled,
        kFinished,
        kDeleted,
    };
    Plan plan;
    std::string id;
    Phase phase{};
    std::string reason;  // why it is stopped or cancelled, or waits for room
    Counts counts;       // of its devices; kRunning counts as kPending
    SetMs made_at = 0;
    SetMs due_at = 0;  // 0: nothing is to do before it hears something
    std::uint8_t stage = 0;
    std::string sent;              // the highest key of a device that was sent anything
    std::uint64_t sent_at_us = 0;  // at the plan's rate
    bool sweeps = false;           // some of its devices are still to be told of the phase
    std::string swept;             // the last one that was
    // What it had counted when it was resumed, which cannot stop it again.
    std::uint64_t excused_answers = 0;
    std::uint64_t excused_failures = 0;
    bool stage_is_excused = false;
    Rollout rollout;

    // Some of its devices' sets may not know yet that it has stopped.
    [[nodiscard]] bool is_stopping() const {
        return (phase == Phase::kStopped && (sweeps || rollout.unconfirmed != 0)) ||
               (phase == Phase::kCancelled && (sweeps || counts[State::kPending] != 0));
    }
};

struct JobDeviceRow {
    enum class Mark : std::uint8_t { kNone, kAnnounced, kReached, kSilent };
    State state = State::kQueued;
    std::string_view result;  // a short one of a failure
    Mark mark{};              // from level 15 on
};

struct Totals {
    std::uint64_t rows = 0;
    std::uint64_t bytes = 0;
    std::uint64_t shadows = 0;
    std::uint64_t changes = 0;   // of shadows
    std::uint64_t rejected = 0;  // requests of devices and rules
    Counts commands;             // kPending: those that are open now

    Totals& operator+=(const Totals& other);
};

// As a command.
void encode(const CommandHeader& header, const Request& request, std::string& out);
bool decode(ByteReader& in, Request& out);
// As the body of a RouteOutput or a PeerItem, where the mark of a trace may stand in front.
void encode(const Request& request, std::string& out);
bool decode(std::string_view in, Request& out);

void encode(const Answer& answer, std::string& out);
void encode(const Offer& offer, std::string& out);
void encode(const ShadowRow& row, std::string& out);
void encode(const CommandRow& row, std::string& out);
void encode(const JobRow& row, std::string& out);
void encode(const JobDeviceRow& row, std::string& out);
void encode(const Totals& row, std::string& out);
bool decode(std::string_view in, Answer& out);
bool decode(std::string_view in, Offer& out);
bool decode(std::string_view in, ShadowRow& out);
bool decode(std::string_view in, CommandRow& out);
bool decode(std::string_view in, JobRow& out);
bool decode(std::string_view in, JobDeviceRow& out);
bool decode(std::string_view in, Totals& out);

[[nodiscard]] std::string record_key_of(const Query& query);
// Nothing: the key is none of these.
[[nodiscard]] std::optional<Query> query_of(std::string_view record_key);
// The name by which Node::watch_queues() tells that a command has ended.
[[nodiscard]] std::string news_of(std::string_view device, std::string_view id);

}  // namespace causeway::shadow
