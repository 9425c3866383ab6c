// What goes into a session machine and what comes out of it. Plain values; the driver
// (gateway/devices/server) owns an Effects per loop, clears it before each step and performs it
// after.
#pragma once

#include <cstddef>
#include <cstdint>
#include <forward_list>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/time.h"
#include "core/message/command.h"
#include "core/message/output.h"
#include "core/message/submitter.h"
#include "core/shadow/topics.h"
#include "core/trace/marker.h"
#include "gateway/access/auth/objection.h"
#include "gateway/access/history/cause.h"
#include "gateway/devices/mqtt/packet.h"
#include "gateway/devices/mqtt/reason_code.h"

namespace causeway::auth {
class RateBook;
struct Catalogue;
}

namespace causeway::session {

class AuthMethods;
class SharedBodies;
using history::Cause;

// The limits and offers of a listener; shared by its sessions.
struct Limits {
    std::uint32_t packet_bytes_max = 1U << 20;
    std::uint32_t topic_levels_max = 128;
    std::uint32_t topic_bytes_max = 65'535;
    // What we take from a client unanswered. Above it a 5.0 client is closed, others are not read.
    std::uint16_t receive_maximum = 1'024;
    std::uint16_t inflight_max = 1'024;      // what we send to it unanswered, at most
    std::uint16_t topic_alias_maximum = 16;  // ours to a client at most, too
    std::uint16_t keep_alive_max_s = 0;  // 0: the client's own; else it may not be longer, nor off
    std::uint32_t connect_timeout_s = 10;
    std::uint32_t packet_timeout_s = 300;  // from a packet's first byte to its last; 0: any
    std::uint32_t waiting_bytes_max = 8U
                                      << 20;  // held for a client whose Receive Maximum is reached
    std::uint32_t unread_timeout_s = 60;      // a client is not read because it does not read
    // Of one client, a second, 0: any. Beyond it the client is not read for a while.
    std::uint32_t publish_rate_max = 0;
    std::uint32_t publish_bytes_rate_max = 0;  // topic and payload
    auth::RateBook* rates = nullptr;           // null: each connection has rates of its own
    // Null: no product has a quota of rates. Else `rates` is not null either.
    const auth::Catalogue* quotas = nullptr;
    // A 3.1.1 client that publishes at QoS 1 or 2 where it may not is closed; else it is
    // acknowledged and nothing is done («MQTT 3.1.1» §3.3.5).
    bool close_denied = true;
    const AuthMethods* authentication = nullptr;  // null: no method is known
    shadow::FeaturesOf features_of{};             // null: no product has any
    struct {
        std::function<std::uint32_t()> format_level{};  // null: that of this program
        // Whether a client may consume the queue at QoS 0; null: none may.
        std::function<bool(std::string_view queue)> allows_qos0{};
        // The only product with shadows in the dialect of AWS; empty: there is none, or there are
        // several. The name lives during one step of a session.
        std::function<std::string_view()> product_of_things{};
    } cluster{};
    struct {
        SharedBodies* bodies = nullptr;        // null: a body stays where it came in
        std::function<bool()> may_reread{};  // The core answers Reread; null: it does not.
    } memory{};
};

// Where a result belongs; carried through the core as CommandTag::token.
enum class Ticket : std::uint8_t {
    kOpen = 1,
    kClose,
    kPublish,
    kRelease,
    kSubscribe,
    kUnsubscribe,
    kReceived,
    kBarrier,
    kNextPage,
    kReadable,
    kRequest,  // a publish for a shadow or about a command, below QoS 2
    kOffer,    // the question of offers.h
    kReread,   // the question of waiting.h
    kLocal,    // a request that the driver answers itself
    kSubDevices,
};

// How many commands a result is for: a range of a run has one for each packet id in its detail.
constexpr std::size_t commands_answered(Ticket ticket, std::string_view detail) {
    return ticket == Ticket::kPublish && !detail.empty() ? detail.size() / 2 : 1;
}

// The `what` of a publish has only so many bits. The driver may borrow those above them.
inline constexpr unsigned kPublishTokenBits = 17;

constexpr std::uint64_t make_token(Ticket ticket, std::uint64_t what) {
    return static_cast<std::uint64_t>(ticket) << 56 | what;
}
constexpr Ticket ticket_of(std::uint64_t token) { return static_cast<Ticket>(token >> 56); }
constexpr std::uint64_t what_of(std::uint64_t token) {
    return token & ((std::uint64_t{1} << 56) - 1);
}

// When and into what a delivery comes.
struct Arrival {
    SetMs set_now = 0;         // the set time of the output
    MonoMs now = 0;            // this machine's
    bool output_full = false;  // the client does not read what it was sent
    bool lacks_memory = false;  // The driver has none for this client to hold the message in.
};

// How the connection is to be closed.
enum class End : std::uint8_t {
    kNone,
    kFlush,  // after what is queued has been sent
    kNow,
};

// A queue the client consumes (`$queue/NAME`).
struct QueueSubscription {
    std::string queue;
    std::uint32_t identifier = 0;
    std::uint8_t qos = 1;  // 0: what is sent counts as acknowledged
};

// A message of a queue that is leased for the client.
struct QueueDelivery {
    MonoMs lease_ends_at = 0;  // at the earliest; 0: the set does not tell
    GroupId set;
    std::string queue;
    QueueReceipt receipt;
};

// The same with what it holds. The views live during the call that it is given to.
struct LeasedMessage {
    std::string_view queue;
    GroupId set;
    QueueMessage message;
    std::string_view attributes{};  // core/queue/attributes.h
    MonoMs lease_ends_at = 0;

    [[nodiscard]] QueueDelivery source() const {
        return {lease_ends_at, set, std::string(queue), {message.n, message.lease}};
    }
};

// A publish, subscription or will that was turned down, for the client's history.
struct Denied {
    Cause cause = Cause::kUnknown;
    auth::Objection objection{};  // only if permissions have denied it
    std::string topic{};          // or filter, or a rule's reason; only the start of a long one
    std::string matched{};        // the filter of the objection's permission
    std::uint32_t count = 1;
};

struct Effects {
    // Bytes for the client. A large body is kept by reference and goes in front of bytes[at].
    struct Piece {
        std::size_t at = 0;
        SharedBytes body;
    };
    std::string bytes;
    std::vector<Piece> pieces;
    // Commands for the core, in `commands` one behind the other. The key is the topic of a publish,
    // else the client id (no topic): so is that of a publish under a spread prefix, and of one at
    // QoS 2, whose packet id is noted with the session.
    struct Submission {
        std::uint64_t token = 0;
        std::size_t begin = 0;
        std::size_t size = 0;
        std::string_view topic;  // a view that lives until the next event
        GroupId set{};           // instead of a key; 0: none

        // As Submitter::submit(). A run follows the topics of its messages by itself.
        bool give_to(Submitter& core, std::string_view client_id, std::string_view command,
                     const CommandTag& tag) const {
            return set ? core.submit_to(set, command, tag)
                       : core.submit_at(slot_of(topic.empty() ? client_id : topic), command, tag);
        }
    };
    std::string commands;
    std::vector<Submission> submissions;
    // The last submission, if that is a run of publishes (core/message/run.h).
    struct Run {
        const Submitter* core = nullptr;  // lasts as long as the loop; null: no runs are made
        // The last packet has joined it, and another may. Only then may the driver give the same
        // session its next packet before it performs the effects.
        bool waits = false;
        std::size_t room = 0;  // for so many more messages; 0: there is none
        std::string topic;     // of its last message, as is `retain`
        bool retain = false;
        bool at_home = false;  // as in PublishRun

        // Its last message has passed every check of topic and permissions for this one.
        [[nodiscard]] bool is_repeated_by(const mqtt::Publish& packet,
                                          std::string_view its_topic) const {
            return room != 0 && packet.qos == 1 && packet.retain == retain && its_topic == topic;
        }
    };
    Run run;
    struct Acknowledged {
        AckRange range;
        bool urgent = false;
    };
    std::vector<Acknowledged> acknowledged;
    // A QoS 0 publish; its views point into the packet and `body`.
    bool has_unlogged = false;
    Publish unlogged;
    std::string body;
    std::forward_list<std::string> own_names;  // of the last packet in a dialect
    // The token of an OPEN that is not wanted any more: Submitter::withdraw(), then on_withdrawn().
    std::optional<std::uint64_t> withdraw;
    // A publish that the driver answers itself, such as a request for a certificate.
    struct LocalRequest {
        std::uint64_t token = 0;
        std::string topic;
        std::string payload;
    };
    struct {
        // Whether the driver serves this topic or filter, which has a '$', for this connection. It
        // lasts as long as the loop; null: it serves none.
        std::function<bool(std::uint64_t nonce, std::string_view topic)> has_topic{};
        // The driver takes it out, and owes its token a result.
        std::unique_ptr<LocalRequest> request{};
    } local{};
    End end = End::kNone;
    std::string_view why;  // for the log, when `end` is set; static
    // For the client's history.
    struct Report {
        // These three say why the connection ends, when `end` is set.
        Cause cause = Cause::kUnknown;
        mqtt::ReasonCode code = mqtt::ReasonCode::kSuccess;
        std::string detail;
        // At most history::kDenialsOfClientMax. One with the cause of the end explains that.
        std::vector<Denied> denials;
    };
    Report report;
    bool deadline_changed = false;
    // For clients that consume queues.
    struct {
        bool changed = false;                 // Session::queues()
        bool room = false;                    // Session::queue_room() may have grown
        std::vector<QueueDelivery> done;      // acknowledged
        std::vector<QueueDelivery> returned;  // the client can answer them no more
    } queues{};
    // Both last as long as the loop. The driver takes the steps out.
    trace::Marker marker{nullptr};
    trace::Notes steps;

    void clear() {
        bytes.clear();
        pieces.clear();
        commands.clear();
        submissions.clear();
        run.waits = false;
        run.room = 0;
        acknowledged.clear();
        has_unlogged = false;
        body.clear();
        withdraw.reset();
        end = End::kNone;
        why = {};
        report.code = mqtt::ReasonCode::kSuccess;
        report.detail.clear();
        report.denials.clear();
        deadline_changed = false;
        queues.changed = false;
        queues.room = false;
        queues.done.clear();
        queues.returned.clear();
    }
};

// Counted by each session for itself.
struct Tally {
    std::uint64_t messages_in = 0;
    std::uint64_t messages_out = 0;
    std::uint32_t denied_publishes = 0;
    std::uint32_t refused_publishes = 0;  // because there was no room for them
    std::uint32_t dropped_qos0 = 0;
};

// Counted by each loop for its sessions, and summed as an array of 64-bit numbers. At the end of
// every connection
//   received = ok + refused + unanswered + repeated + unlogged passed.
struct Counters {
    std::uint64_t publishes_received[3] = {0, 0, 0};  // by QoS
    std::uint64_t publishes_ok = 0;
    std::uint64_t publishes_refused = 0;
    std::uint64_t publishes_unanswered = 0;  // the connection closed first
    std::uint64_t publishes_repeated = 0;    // QoS 2, the same packet id again
    std::uint64_t unlogged_passed = 0;
    std::uint64_t deliveries_sent[3] = {0, 0, 0};
    std::uint64_t deliveries_dropped_full = 0;       // QoS 0, the client was too slow
    std::uint64_t deliveries_dropped_too_large = 0;  // above the client's Maximum Packet Size
    std::uint64_t deliveries_expired = 0;            // while the client's window was full
    std::uint64_t connects_ok = 0;
    std::uint64_t connects_refused = 0;
    std::uint64_t protocol_errors = 0;
    std::uint64_t malformed = 0;
    std::uint64_t keep_alive_timeouts = 0;
    std::uint64_t packet_timeouts = 0;
    std::uint64_t takeovers = 0;
    std::uint64_t slow_closed = 0;
    // How often a limit was reached.
    struct {
        std::uint64_t packet_bytes = 0;
        std::uint64_t topic = 0;  // its levels or bytes; of a publish, a filter or a will
        std::uint64_t receive_maximum = 0;
        std::uint64_t subscriptions = 0;  // filters and queues beyond what a session may have
        std::uint64_t sessions = 0;       // CONNECTs: the core has as many as it may
        std::uint64_t publish_rate = 0;
        std::uint64_t memory_deferred = 0;  // deliveries (waiting.h)
        std::uint64_t memory_closed = 0;    // connections
    } limits{};
    // Not permitted.
    struct {
        std::uint64_t publishes = 0;  // among publishes_refused
        std::uint64_t filters = 0;    // of SUBSCRIBE
        std::uint64_t deliveries = 0;
        std::uint64_t credentials_expired = 0;  // connections that ended with them
    } denied{};
};

}  // namespace causeway::session
