// Shadows, commands to devices and jobs, as sets are asked for them and store them
// (docs/formats/shadows.md). Views live as long as the bytes that they were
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

inline constexpr std::size_t kNamedShadowsMax = 16;         // per device
inline constexpr std::size_t kWaitingCommandsMax = 64;      // per device
inline constexpr std::size_t kPayloadBytesMax = 16U << 10;  // of a command, and of its result
inline constexpr std::uint32_t kCommandExpiryMaxS = 30 * 86'400;
inline constexpr SetMs kEndedCommandKeptMs = 86'400'000;
// Limits per set. Jobs that have ended count only towards kEndedJobsMax.
inline constexpr std::size_t kJobsMax = 256;
inline constexpr std::size_t kEndedJobsMax = 1'024;
inline constexpr std::size_t kStagesMax = 16;
inline constexpr std::uint32_t kPageMax = 1'000;
inline constexpr std::size_t kNewcomersMax = 256;  // per job; see JobRow::newcomers

// The state of a command, or of a job's device. Stored: never renumber.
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
// What a list of a job's devices calls all states that are no outcome. From level 22 on.
inline constexpr std::string_view kWaitingName = "waiting";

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
    std::optional<std::uint64_t> version;  // the version that the shadow must have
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
// The file that a job rolls out.
struct JobFile {
    std::uint64_t id = 0;  // 0: the job has no file
    std::string name{};
    std::string key{};       // signs the file's URLs (file_url.h), and is never shown
    std::string base_url{};  // such as https://hub.example:8883; empty: the file has no URL

    friend bool operator==(const JobFile&, const JobFile&) = default;
};
// How a command differs from a plain one. From level 22 on.
struct Traits {
    bool fills = false;     // The device's set fills in the payload's placeholders (document.h).
    bool notifies = false;  // The device is notified of it as of an Execution.
    // The job stays open for devices that match later. A command that expires before the device got
    // it has no outcome, and is withdrawn, so that the job can choose the device again.
    bool stays_open = false;

    friend bool operator==(const Traits&, const Traits&) = default;
};
struct DeviceCommand {
    Order order;
    std::string_view job;  // the job that is told the outcome; empty: none
    // `silence_s` and `announces` are only for jobs.
    std::uint32_t silence_s = 0;  // the job is told of a device that is silent this long; 0: never
    bool announces = false;       // The command is queued, and the job hears when the device asks.
    Traits traits{};
    JobFile file{};
};
struct Reply {
    State state{};            // running, succeeded or failed
    std::string_view result;  // JSON; empty: it has none
};
struct SteerCommand {
    enum class Action : std::uint8_t {
        kCancel = 1,
        kHold,   // a device that has not got the request yet does not get it
        kOffer,  // undoes kHold: the device may get the request again
    };
    Action action{};
    std::string_view job;    // the job that is told the outcome once more, if there is one
    std::uint64_t stop = 0;  // The job wants a confirmation with this number; 0: it wants none.
};
struct ListWaiting {};
// A device's connection asks for the request that it may write now. With a name
// in the Request it asks for that command, and without one for the oldest. The answer is 200 with
// an Offer in the place of its JSON, or 204.
struct Take {
    // As `after`, it asks for no offer, and for a wake-up if any request waits. From level 22 on.
    static constexpr std::uint64_t kNone = UINT64_MAX;

    std::uint64_t after = 0;     // the number of the last Offer that the connection got
    bool running_too = false;    // also a command on which the device has begun
    bool wants_wake_up = false;  // asks for a wake-up if a further request waits
};
struct Offer {
    std::uint64_t number = 0;  // It rises in the order in which the commands were offered.
    std::string_view id;
    std::string_view request;
    SetMs expires_at = 0;
};
// A request of a device that knows its commands as the job executions of AWS IoT. Request::name is
// the job's name, or the id of a command that has no job, or empty for the next execution. The
// answer is 200 with an Offer whose `id` is the end of the answer's topic, or 204. From level 22
// on.
struct Execution {
    enum class Verb : std::uint8_t {
        kList = 1,
        kStartNext,
        kDescribe,
        kUpdate,
        kRefuse,  // The gateway has refused the request, with `error_code` and `why`.
        // The device's connection asks for the notification that it may write now. `version` is
        // the number of the last such Offer that it got.
        kNotify,
        kNotifyNext,
        kAppear,  // The device's connection has got a wake-up.
    };
    static constexpr std::uint32_t kNoStepTimeout = UINT32_MAX;
    Verb verb{};
    std::string_view topic{};  // the end of the request's topic, such as "fw-2/update"
    State state = State::kRunning;
    bool rejects = false;  // with kFailed: the device has refused the job
    bool with_document = false;
    bool with_state = false;
    std::string_view details{};              // a JSON object; empty: they stay as they are
    std::optional<std::uint64_t> version{};  // the version that the execution must have
    std::uint32_t step_timeout_s = 0;        // 0: the step's timer stays as it is
    std::string_view error_code{};
    std::string_view why{};
};
// What a device says of its firmware. It names no command, and concerns the open ones of the name
// `firmware`. From level 22 on.
struct FirmwareReport {
    std::string_view version;  // as it stands between the quotes in JSON
    State state{};             // pending: the device runs this version; otherwise as in a Reply
    std::string_view result;   // JSON; empty: it has none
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
    std::uint32_t answers_min = 0;          // before the failure limit counts within a stage
    // From level 22 on.
    std::string search{};  // a JSON object with conditions as for a list of devices; empty: none
    Traits traits{};
    JobFile file{};

    friend bool operator==(const Plan&, const Plan&) = default;
};
// In every request to a job's set, Request::name is the id that the job's commands have. So a
// request that was meant for an earlier job of the same name does nothing.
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
// What a device's set tells a job besides the outcome.
struct Report {
    enum class Kind : std::uint8_t {
        // kPresent, kAbsent and kRemoved are about a queued command.
        kPresent = 1,  // The device has asked for its requests.
        kAbsent,       // The device did not ask before the command expired.
        kRemoved,      // The command was cancelled, or the device is deleted.
        kNoRoom,       // The command could not be made, for the reason in `why`.
        kReached,      // The device got the request, or has spoken again.
        kSilent,
        kStopped,  // The stop with the number `stop` is in force for this device.
        kUnseen,   // See Traits::stays_open.
    };
    std::string_view device;
    Kind kind{};
    std::uint64_t stop = 0;
    std::string_view why{};
};
struct SteerJob {
    enum class Action : std::uint8_t { kStart = 1, kPause, kResume, kCancel, kDelete, kClose };
    Action action{};
};

// Who asks, and so where the answer goes.
enum class Sender : std::uint8_t {
    kDevice,         // answered on the device's topics
    kWaitingDevice,  // answered in the result of its publish
    kApp,            // answered in the result of its command
    kRule,           // answered on the device's topics
    kSet,            // not answered
};
[[nodiscard]] constexpr bool waits(Sender sender) {
    return sender == Sender::kWaitingDevice || sender == Sender::kApp;
}

struct Request {
    using Action = std::variant<GetShadow, UpdateShadow, DeleteShadow, Malformed, DeviceCommand,
                                Reply, SteerCommand, ListWaiting, DefineJob, Enroll, Outcome,
                                SteerJob, Take, Report, Execution, FirmwareReport>;
    Sender sender{};
    std::string_view subject;  // a device's key, or subject_of() a job; it decides on the set
    std::string_view name;     // of the shadow, or the id of a command
    Action action;
    std::string_view token{};   // comes back in the answer; as it stands in JSON, or empty
    bool needs_record = false;  // if false, the device need not be in the registry
};
[[nodiscard]] inline std::string subject_of(std::string_view job) { return std::string(job) + "/"; }
[[nodiscard]] bool takes_space(const Request& request);

// The answer to a Request or a Query. `status` is an HTTP status code.
struct Answer {
    static constexpr std::uint16_t kMoved = 421;  // nothing was done: ask the subject's set
    std::uint16_t status = 200;
    std::string json;
};

// A read that travels through the Records port, and finds one record with an Answer.
struct Query {
    enum class Kind : std::uint8_t {
        kShadows = 1,
        kCommand,
        kCommands,
        kJob,
        kJobs,
        kJobDevices,
        // From level 22 on.
        // Asks for the file of the device's command whose id, or else whose job, is `name`. If that
        // is open, the answer is 200 with the file's id in decimal digits. Otherwise it is a
        // rejection: 403 while the command is queued, 410 after its outcome, and else 404.
        kFileCommand,
        // As kJobs, but lists only jobs that have not ended or are still stopping. If `file` is
        // given, it lists only those that have this file.
        kOpenJobs,
        kNotEnrolled,  // The answer is a JSON array with those of `devices` that the job lacks.
    };
    static constexpr Kind kLastKind = Kind::kNotEnrolled;
    Kind kind{};
    std::string subject{};  // empty: each set answers for itself
    std::string name{};     // the command's id; for a list, the key that it begins after
    std::uint32_t max = kPageMax;
    std::string state{};     // a list has only entries in the state of this name; empty: any
    std::uint64_t file = 0;  // a JobFile::id
    std::vector<std::string> devices{};

    [[nodiscard]] bool wants(State one) const {
        return state.empty() || state == shadow::name(one);
    }
};

// --- rows ---------------------------------------------------------------------------------------

struct ShadowRow {
    std::uint64_t version = 0;
    bool exists = false;  // a deleted shadow keeps its version
    std::string_view state;
};

// What a command's device has done with it as an Execution.
struct Progress {
    std::uint64_t updates = 0;
    SetMs started_at = 0;
    SetMs updated_at = 0;
    SetMs step_ends_at = 0;  // The command times out then, and is not silent before. 0: never.
    bool rejected = false;

    friend bool operator==(const Progress&, const Progress&) = default;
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
    // As DeviceCommand::silence_s. `heard_at` and `silent` count only if it is not 0.
    std::uint32_t silence_s = 0;
    SetMs heard_at = 0;  // when the device got the request or last spoke; 0: it has done neither
    bool silent = false;
    // From level 22 on.
    Traits traits{};
    std::uint64_t file = 0;  // a JobFile::id
    Progress progress{};

    [[nodiscard]] SetMs expires_at() const { return made_at + SetMs{order.expiry_s} * 1000; }
    [[nodiscard]] SetMs due_at() const {
        if (is_outcome(state)) {
            return ended_at + kEndedCommandKeptMs;
        }
        if (progress.step_ends_at != 0) {
            return std::min(expires_at(), progress.step_ends_at);
        }
        return heard_at == 0 || silent ? expires_at()
                                       : std::min(expires_at(), heard_at + SetMs{silence_s} * 1000);
    }
};

// The progress of a job through its stages. In a pass it goes through its queued devices in the
// order of their keys. The last stage calls them, and an earlier one announces its command to them.
struct Rollout {
    std::string cursor;         // the last device of the present pass
    SetMs again_at = 0;         // when a pass may retry devices reported kNoRoom; 0: none was
    SetMs admitted_at = 0;      // when the last device was admitted
    std::uint64_t skipped = 0;  // devices that have an outcome and were never admitted
    std::uint64_t reached = 0;  // pending devices that have the request and are not silent
    std::uint64_t silent = 0;
    std::uint64_t stops = 0;        // how often the job has stopped
    std::uint64_t unconfirmed = 0;  // devices whose sets have not confirmed the last stop

    friend bool operator==(const Rollout&, const Rollout&) = default;
};

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): a set has few, in the stored order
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
    std::string reason;  // why the job is stopped or cancelled, or waits under backpressure
    Counts counts;       // of its devices; kRunning counts as kPending
    SetMs made_at = 0;
    SetMs due_at = 0;  // 0: the job has nothing to do until it is told something
    std::uint8_t stage = 0;
    std::string sent;              // the highest key of a device that was sent anything
    std::uint64_t sent_at_us = 0;  // the time of the last send, paced at the plan's rate
    bool sweeps = false;           // some of its devices are still to be told of the phase
    std::string swept;             // the last device that was told of the phase
    // The counts at the time when the job was resumed. They cannot stop it again.
    std::uint64_t excused_answers = 0;
    std::uint64_t excused_failures = 0;
    bool stage_is_excused = false;
    Rollout rollout;
    // From level 22 on, for a job whose plan stays open.
    bool is_closed = false;
    // Queued devices that were enrolled behind the cursor. They spare the job a further pass.
    std::vector<std::string> newcomers{};

    [[nodiscard]] bool takes_newcomers() const {
        return plan.traits.stays_open && !is_closed && phase < Phase::kCancelled;
    }
    // Whether some of its devices' sets may not know yet that the job has stopped.
    [[nodiscard]] bool is_stopping() const {
        return (phase == Phase::kStopped && (sweeps || rollout.unconfirmed != 0)) ||
               (phase == Phase::kCancelled && (sweeps || counts[State::kPending] != 0));
    }
};

struct JobDeviceRow {
    enum class Mark : std::uint8_t { kNone, kAnnounced, kReached, kSilent };
    State state = State::kQueued;
    std::string_view result;  // a short result, if the device failed
    Mark mark{};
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

// Encodes and decodes a request as a command.
void encode(const CommandHeader& header, const Request& request, std::string& out);
bool decode(ByteReader& in, Request& out);
// A request as the body of a RouteOutput or a PeerItem, where a trace mark may stand in front.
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
// Returns nullopt if the key is not that of a Query.
[[nodiscard]] std::optional<Query> query_of(std::string_view record_key);
// The name by which Node::watch_queues() tells that a command has ended.
[[nodiscard]] std::string news_of(std::string_view device, std::string_view id);

}  // namespace causeway::shadow
