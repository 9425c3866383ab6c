// Tracing: the mark that a traced message carries in its body (body.h), and the steps that the
// parts of a node record of it. The body goes wherever the message goes, so the mark outlives a
// leader and a restart. Steps are not replicated, and nothing is decided by them. Pure; any thread.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/message/body.h"

namespace causeway::trace {

// In the words of W3C Trace Context, a message is one span of a trace.
struct Mark {
    std::array<std::uint8_t, 16> trace{};  // the publisher's, if it named one
    std::uint64_t message = 0;             // random, and never 0

    friend bool operator==(const Mark&, const Mark&) = default;
};

// Precondition: `body` begins with a mark.
[[nodiscard]] Mark read_mark(std::string_view body);
// The body's mark, if any. This check is the only cost of a message that is not traced.
[[nodiscard]] inline std::optional<Mark> mark_in(std::string_view body) {
    return is_marked(body) ? std::optional(read_mark(body)) : std::nullopt;
}
// The caller must append a body without a mark after the mark.
void append_mark(const Mark& mark, std::string& out);

// The value of a header or user property `traceparent`.
struct Parent {
    Mark span;
    bool sampled = false;
};
[[nodiscard]] std::optional<Parent> parse_traceparent(std::string_view text);
[[nodiscard]] std::string traceparent_of(const Mark& mark);

// Which new messages get a mark.
struct Selection {
    // One running trace. A message must meet all that it names.
    struct Wanted {
        std::uint64_t id = 0;
        std::string client_id;  // of the publisher
        std::string filter;
        std::uint32_t one_in = 1;
    };
    std::vector<Wanted> wanted;
    std::uint32_t one_in = 0;           // of all messages; 0: none
    bool follow_traceparent = false;    // also those whose traceparent says `sampled`
    std::uint32_t marks_per_s_max = 0;  // of one loop; 0: any
};

// The comment of each kind says what Step::subject holds.
enum class StepKind : std::uint8_t {
    kReceived,           // the publisher
    kPermission,         // the publisher
    kRule,               // the rule
    kProposed,           //
    kDurable,            // none: the node that records it has fsynced the entry
    kApplied,            //
    kAnswered,           // the publisher
    kForwarded,          // the number of the other set
    kRetained,           // the topic
    kRepublished,        // the new topic
    kStored,             // the subscriber, in whose inbox it waits
    kDelivered,          // the subscriber
    kAcknowledged,       // the subscriber
    kQueued,             // the queue
    kQueueReceived,      // the queue
    kQueueReleased,      // the queue
    kQueueAcknowledged,  // the queue
    kSinkQueued,         // the sink
    kSinkAttempt,        // the sink
    kExpired,            // the subscriber, queue or sink, as Step::branch says
    kDropped,            // the subscriber, queue or sink
    kDeadLettered,       // the subscriber, queue or sink
    kAppended,           // the stream
};

// To which copy of the message a step belongs.
enum class Branch : std::uint8_t { kNone, kSubscriber, kQueue, kSink, kStream };
// kSkipped is no fault: a rule did not fire, or nobody has subscribed.
enum class Outcome : std::uint8_t { kOk, kSkipped, kFailed };

// The detail of a dead letter's step begins like this, followed by "QUEUE: ".
inline constexpr std::string_view kToTheQueue = "to the queue ";
// The detail of the step in which a redrive takes a message out of a queue.
inline constexpr std::string_view kMovedOnByRedrive = "moved on by a redrive";

// The texts of a step are truncated to this size.
inline constexpr std::size_t kStepTextBytesMax = 256;
// The most steps of one message, kind and outcome that one replica or loop records. One more step,
// kSkipped and without a subject, stands for the rest.
inline constexpr std::uint32_t kStepsOfKindMax = 100;

struct Step {
    Mark mark;
    StepKind kind{};
    Branch branch{};
    Outcome outcome{};
    std::string subject{};
    std::string detail{};  // for people: why not, a status, where it went
    // The step's log entry; 0: none. Every replica records the same steps of an entry.
    std::uint64_t set = 0;
    std::uint64_t index = 0;
    // The fields from `topic` to `qos` are set in steps of kind kReceived.
    std::string topic{};
    std::uint64_t parent = 0;             // the publisher's span; 0: none
    std::vector<std::uint64_t> wanted{};  // the ids of Selection::Wanted that it met
    std::uint32_t payload_bytes = 0;
    std::uint8_t qos = 0;   // also set for kDelivered
    bool replayed = false;  // made again from the log after a restart: its time means nothing
    bool follower = false;  // recorded in apply by a replica that did not lead then
};

// Names one copy of a message by its subscriber, queue, sink or stream.
struct Copy {
    Branch branch{};
    std::string_view subject{};
};

// Long texts are truncated at a character boundary.
[[nodiscard]] Step make_step(const Mark& mark, StepKind kind, Copy copy = {},
                             std::string_view detail = {}, Outcome outcome = Outcome::kOk);
[[nodiscard]] std::string cut_text(std::string_view text);

// The port to a node's ring of steps.
class Recorder {
public:
    virtual ~Recorder() = default;
    // Effect: keeps the step with the time of this call, or counts it as lost. Any thread.
    virtual void record(Step step) = 0;

    // Which messages to trace. Any thread, as are selection_version() and passed_over().
    [[nodiscard]] virtual Selection selection() const { return {}; }
    [[nodiscard]] std::uint64_t selection_version() const {
        return selection_version_.load(std::memory_order_acquire);
    }
    // Effect: counts a message that got no mark because of Selection::marks_per_s_max.
    virtual void passed_over() {}

protected:
    void selection_changed() { selection_version_.fetch_add(1, std::memory_order_release); }

private:
    std::atomic<std::uint64_t> selection_version_{0};
};

}  // namespace causeway::trace
