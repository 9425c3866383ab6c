// Commands: what gateways, the API and the leader itself ask the state machine of a set to do. Each
// is encoded once by its maker and travels as bytes through mailboxes, links and the log:
//
//   frame   := u32 size, command                    (size: of what follows)
//   command := u8 kind, varint stream, varint seq, fields, { u8 tag, varint size, bytes }
//   entry   := u8 version (1), u64 set time in ms, { frame }
//
// `stream` and `seq` number the commands of one gateway loop to one set (docs/formats/commands.md);
// stream 0 carries what has no stream: HELLO and the leader's own commands. Unknown tags are
// skipped. Structs here hold views: they live as long as the bytes they were decoded from. Pure;
// any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/inlined_vector.h>

#include "core/base/encoding.h"
#include "core/base/tagged.h"
#include "core/base/time.h"
#include "core/message/event.h"
#include "core/message/level.h"
#include "core/message/queue_declare.h"

namespace causeway {

using StreamId = std::uint32_t;

enum class CommandKind : std::uint8_t {
    kHello = 1,    // a gateway loop asks for a stream
    kGatewayDown,  // the leader declares a stream dead
    kOpen,         // CONNECT
    kClose,        // the end of a connection
    kPublish,      // PUBLISH, QoS 1 and 2; for QoS 0 only what is retained or rules made of it
    kRelease,      // PUBREL from a client
    kSubscribe,
    kUnsubscribe,
    kAck,          // PUBACK and PUBCOMP from clients, in ranges
    kReceived,     // PUBREC from a client
    kStep,         // the leader lets time pass: due timers and bounded slices of long work
    kSelfPublish,  // a will or a delayed message leaves the set's stream to itself
    kQueueDeclare,
    kQueueSend,
    kQueueReceive,
    kQueueAck,
    kOutboxDone,  // a sink delivery ended
    kRefused,     // stands for a command the leader could not take, or a gateway withdrew
    kSetLimits,   // the limits apply decides by: in the log, so that a replay decides the same
    kSetLayout,   // which set this is and who owns each slot (peer.h)
    kPeerItems,   // items of another set's stream to this one (peer.h)
    kPeerAcked,   // another set has applied items of this set's stream to it (peer.h)
    kRecordPut,
    kRecordDelete,
    kQueue,     // queues and their topics (core/queue/command.h)
    kSteer,     // an operator changes a session or retained messages (session_admin.h)
    kAnnounce,  // an alarm was raised or cleared
    kForget,    // an operator clears the state of a rule
    kNextPage,  // a client has taken a page of retained messages
    kBarrier,   // a client waits for what it has under way to other sets
    kReadable,  // the permissions of a connected client have changed
    kRun,       // publishes of one connection in a row (run.h)
    // The next three are described in core/streaming.
    kStreaming,      // streams and their partitions
    kConsumerGroup,  // the members and offsets of a consumer group
    kCursor,         // records of a partition go to rules or subscribers, and a cursor moves
    // The commands of a split (split.h).
    kSplit,
    kFollow,
    kCrossed,
    kCampus,  // an order about a second campus (campus.h)
    kCover,   // an order about a set without a leader (cover.h)
    kShadow,  // shadows, commands to devices and jobs (core/shadow)
    kSpread,  // an order about a spread prefix (spread.h)
    kQuota,   // what a quota leaves an owner in this set (usage.h)
    kSeen,    // when devices were last connected (seen.h)
    kReread,  // a gateway reads deliveries that it did not keep (reread.h); from level 22 on
    kClock,   // the date was corrected, or the set has not run (clock.h); from level 22 on
    kSubDevices,  // sub-devices go online or offline (sub_devices.h); from level 22 on
    kErase,   // what erased devices have left beside their records (erasure.h); from level 22 on
};

// What apply decided. The gateway maps it to an MQTT reason code, the API to an HTTP status.
enum class ResultCode : std::uint8_t {
    kOk = 0,
    kNoSubscribers,  // accepted; nobody was interested («MQTT 5.0 §3.4.2.1» 0x10)
    kDuplicate,      // this stream's command was applied before
    kStale,          // the session epoch is not the owner's: close without acknowledging
    kDead,           // the stream was declared dead: say HELLO again
    kResync,         // seq skipped: re-send from the stream's applied + 1
    kQuotaExceeded,  // a limit of the set, a full queue or a full disk: nothing was done
    kNotFound,       // no such packet id, queue or receipt
    kInvalid,        // bytes that are no command (our own fault, or a newer version's)
    kLater,          // other sets must apply something first; StreamOutputs::settled follows
    kConflict,       // a record has another revision, or a session another user: nothing was done
    kMoved,          // a split has given it away, or its cover is over: nothing was done
    kRejected,       // a rule has rejected the publish; run.h has the detail. From level 22 on
    kUnserved,       // nothing takes the publish to a platform's topic. From level 22 on
};

struct CommandHeader {
    CommandKind kind{};
    StreamId stream = 0;
    std::uint64_t seq = 0;
    // How many numbers before this one had no answer when it was given to the stream.
    std::uint64_t behind = 0;
};

struct Hello {
    std::uint64_t node = 0;  // random, made once per data directory
    std::uint64_t boot = 0;  // larger at each start of the node
    std::uint32_t loop = 0;
    std::uint64_t nonce = 0;  // comes back in the answer
};

struct WillView {
    std::string_view topic;
    std::string_view body;
    std::uint32_t delay_s = 0;
    std::uint32_t expiry_s = 0;  // message expiry interval; 0: none
    std::uint8_t qos = 0;
    bool retain = false;
};

inline constexpr std::uint32_t kNeverExpires = 0xFFFFFFFF;

// An incarnation tells apart the devices that have had one key. The record of a new device has a
// random one, which is at least kFirstIncarnation.
inline constexpr std::uint64_t kUnregistered = 1;
inline constexpr std::uint64_t kUnnumbered = 2;
inline constexpr std::uint64_t kFirstIncarnation = 3;

// The identity of all clients that have proven no name. Any other identity is larger.
inline constexpr std::uint64_t kAnonymous = 1;

// Who opens a session.
struct Opener {
    std::string_view device{};       // its key; empty: it is no registered device
    std::string_view readable{};     // read_filter.h
    std::uint32_t sessions_max = 0;  // in one set, of a user or a device; 0: none
    bool user = false;               // nobody else may take the session
    bool own_id = false;             // the device's record gives it this client id
    bool refuse_when_full = false;   // its full inbox refuses publishers, and drops nothing
    // Without an incarnation, neither is told.
    std::uint64_t incarnation = 0;
    bool takes_commands = false;
    // Apply ignores these two below kLevelOfProvenNames.
    std::uint64_t identity = kAnonymous;  // a digest of the name that the client has proven
    bool named_id = false;                // the client id is that name

    [[nodiscard]] bool is_proven() const { return identity != kAnonymous; }
    [[nodiscard]] bool known() const { return !device.empty() || !readable.empty() || is_proven(); }
};

struct Open {
    std::string_view client_id;
    std::string_view username;
    std::uint64_t nonce =
        0;  // names the connection inside its gateway loop; comes back in deliveries
    std::uint32_t session_expiry_interval_s = 0;
    std::uint16_t receive_maximum = 65535;
    bool clean_start = false;
    std::optional<WillView> will;
    std::string_view peer_host{};  // for events
    Opener opener{};
};
// The detail of kQuotaExceeded if it is the user that has too many sessions, and not the set.
inline constexpr std::string_view kUserIsFull = "u";

// The answer to kOpen, in CommandResult::detail.
struct OpenAnswer {
    std::uint64_t epoch = 0;
    std::uint32_t session_expiry_interval_s = 0;
    bool session_present = false;
};

enum class CloseReason : std::uint8_t { kNormal, kWithWill, kLost };

struct Close {
    std::uint64_t epoch = 0;
    CloseReason reason = CloseReason::kLost;
    std::optional<std::uint32_t> session_expiry_interval_s;  // a 5.0 DISCONNECT may change it
    std::string_view cause{};  // for events, from level 22 on; empty: the client has said goodbye
};

struct Publish {
    std::uint64_t epoch = 0;  // of the publishing session; 0: no device (the API, a rule)
    std::string_view client_id;
    std::string_view topic;
    std::string_view body;
    std::uint32_t expiry_s = 0;   // message expiry interval; 0: none
    std::uint16_t packet_id = 0;  // QoS 2, and QoS 1 of a 5.0 client
    std::uint8_t qos = 1;
    bool retain = false;
    bool outputs_only = false;  // QoS 0: subscribers have it already; retain and outputs remain
    // Tagged fields.
    std::string_view outputs;  // what its gateway and the rules made of it: RouteOutputs
    std::uint64_t rule_version = 0;
    // For the router only, and always the last field. It is cut off before the command is logged,
    // unless the log is kept for a second campus.
    std::string_view username;
    std::string_view peer_host;

    bool resent = false;  // tagged: a 5.0 client has set DUP

    std::string_view device{};  // device_facts.h; for the router only, like `username`

    struct {
        // Tagged, between sets: only for one member of each of these shared subscriptions,
        // { string }. A string that begins with NUL goes on with PeerItem::passed for the
        // subscription behind it.
        std::string_view groups;
        // With `outputs_only`: subscribers get it with this command, even if the
        // rest is refused.
        bool live = false;
    } qos0{};

    // Tagged: the set takes it for the one that owns its topic, under this cover (cover.h).
    std::uint64_t cover = 0;

    // Tagged: it is replayed, and another campus accepted it at this time.
    SetMs first_at = 0;

    // Its prefix is spread (spread.h), so the client's home takes it.
    bool at_home = false;

    // Tagged: whose are the messages that it retains (usage.h). The leader adds it for a device.
    std::string_view holder{};

    // The topic or client id whose set takes a publish below QoS 2.
    [[nodiscard]] std::string_view key() const { return at_home ? client_id : topic; }
};

// Who publishes on which connection, as a hash that every node computes alike; 0: no device.
[[nodiscard]] std::uint64_t publisher_of(const Publish& publish);
// Likewise the client with the packet id; 0: there is none.
[[nodiscard]] std::uint64_t packet_of(const Publish& publish);
// Likewise the connection, topic and QoS: the messages that keep their order among each other.
[[nodiscard]] std::uint64_t flow_of(const Publish& publish);

// What a refused publish is known by when it is sent again.
struct PublishMark {
    std::uint64_t packet = 0;  // 0: no mark
    std::uint64_t flow = 0;
    std::uint64_t content = 0;  // hash of QoS, topic and body
    bool resent = false;
};
[[nodiscard]] PublishMark mark_of(const Publish& publish);

struct Release {
    std::uint64_t epoch = 0;
    std::uint16_t packet_id = 0;
};

struct SubscriptionRequest {
    std::string_view filter;
    std::uint32_t identifier = 0;  // 0: none
    std::uint8_t qos = 0;
    bool no_local = false;
    bool retain_as_published = false;
    std::uint8_t retain_handling = 0;
};

struct Subscribe {
    std::uint64_t epoch = 0;
    absl::InlinedVector<SubscriptionRequest, 4> filters;
};
// Answer in detail: one byte a filter, the granted QoS, 0x97 (quota exceeded) or, in a late answer,
// 0x80 (another set did not apply it in time).

struct Unsubscribe {
    std::uint64_t epoch = 0;
    absl::InlinedVector<std::string_view, 4> filters;
};
// Answer in detail: one byte a filter, 0x00 or 0x11 (no subscription existed).

struct AckRange {
    std::uint64_t epoch = 0;
    std::uint64_t first = 0;  // inbox numbers, both inclusive
    std::uint64_t last = 0;
};

struct Ack {
    std::vector<AckRange> ranges;
};

struct Received {
    std::uint64_t epoch = 0;
    std::uint64_t n = 0;
};

// The answer to Delivery::ends_page.
struct NextPage {
    std::uint64_t epoch = 0;
};

// Replaces Opener::readable.
struct Readable {
    std::uint64_t epoch = 0;
    std::string_view filter;
};

// It is settled when these sets have applied all that this one had for them of this client, or
// after 5 s.
struct Barrier {
    std::string_view client_id;
    absl::InlinedVector<GroupId, 2> sets;
};

struct QueueSend {
    std::string_view queue;
    std::string_view key;
    std::string_view body;
    std::uint32_t delay_s = 0;
};

struct QueueReceive {
    std::string_view queue;
    std::uint32_t max = 1;
    std::uint32_t visibility_timeout_s = 0;  // 0: the queue's own
};

struct QueueReceipt {
    std::uint64_t n = 0;
    std::uint64_t lease = 0;
};

struct QueueAck {
    std::string_view queue;
    std::vector<QueueReceipt> receipts;
};
// Answer in detail: one byte a receipt, a ResultCode (kOk or kNotFound).

struct OutboxDone {
    std::string_view sink;
    std::uint64_t n = 0;
    bool delivered = true;
    std::string_view reason;       // why not, when not delivered
    std::string_view dead_letter;  // queue that gets it then; empty: counted and dropped
    // So many numbers behind `n` were delivered too; at most kOutboxFollowingMax count.
    std::uint64_t following = 0;
    // kParked: it is parked unless `dead_letter` takes it. kOvertaken: no
    // delivery ends, but the children of a split need not wait for those up to `n` any more.
    enum class Fate : std::uint8_t { kPlain, kParked, kOvertaken };
    Fate fate = Fate::kPlain;
};
inline constexpr std::uint64_t kOutboxFollowingMax = 1'023;

// Stands for a command the leader could not take (kQuotaExceeded) or a gateway withdrew (kStale).
struct Refused {
    ResultCode code{};
    // Of a QoS 2 publish: sent again, it may have been accepted the first time. 0: none.
    std::uint64_t epoch = 0;
    std::uint16_t packet_id = 0;
    std::uint64_t publisher = 0;  // of a publish: publisher_of()
    PublishMark mark{};
};

// A record is a key with a value that the core does not look into: what is known of a device
// (gateway/access/auth). `expected` is its revision before the command, kNoRecord or kAnyRevision;
// with another one nothing is done (kConflict). Answer of a put in detail: varint, its new
// revision, which no record of the set ever had. A put of the value that is there changes nothing
// and answers the revision that is there, so that a put whose outcome was lost can be repeated.
inline constexpr std::uint64_t kNoRecord = 0;
inline constexpr std::uint64_t kAnyRevision = ~std::uint64_t{0};
inline constexpr std::size_t kRecordKeyBytesMax = 256;
inline constexpr std::size_t kRecordValueBytesMax = 16U << 10;  // only for the replay of old logs
inline constexpr std::size_t kLargeRecordValueBytesMax = 64U << 10;

struct RecordPut {
    std::string_view key;
    std::uint64_t expected = kAnyRevision;
    std::string_view value;
};
// kNotFound: there is none, whatever was expected.
struct RecordDelete {
    std::string_view key;
    std::uint64_t expected = kAnyRevision;
};

// A message of the hub's own, and the event of an alarm. kStale: this number or a higher one was
// announced, so a new leader may simply propose all that it knows of.
struct Announce {
    std::uint64_t number = 0;
    bool cleared = false;
    std::string_view topic;
    std::string_view body;
};

// Answer in detail: varint, how many keys the set has forgotten.
struct Forget {
    std::string_view rule;
    std::optional<std::string_view> key;  // nothing: all
};

struct SelfPublish {
    std::uint64_t n = 0;  // the item of the set's stream to itself
    std::string_view outputs;
    std::uint64_t rule_version = 0;
};

struct RecordLimits {
    std::uint64_t count_max = 10'000'000;
    std::uint64_t bytes_max = 8ULL << 30;

    friend bool operator==(const RecordLimits&, const RecordLimits&) = default;
};

// What apply decides by. Part of the replicated state. The values here are those of a set before
// its first kSetLimits: logs are replayed by them, so they never change. What a configuration
// leaves out is in gateway/program/config/config.h.
// Large because it is one logged record, with a member for each limit.
struct StateLimits {
    std::uint64_t sessions_max = 1'000'000;
    std::uint64_t subscriptions_per_session_max = 1'000;
    std::uint32_t session_expiry_max_s = 7 * 86'400;
    // A session that is absent for so long ends when room is short. From kLevelOfWrittenAges on.
    std::uint32_t session_abandoned_after_s = 7 * 86'400;
    struct Inbox {
        std::uint64_t messages_max = 1'000;
        std::uint64_t bytes_max = 16U << 20;
        bool operator==(const Inbox&) const = default;
    } inbox{};
    struct Retained {
        std::uint64_t messages_max = 1'000'000;
        std::uint64_t bytes_max = 1U << 30;
        bool operator==(const Retained&) const = default;
    } retained{};
    struct Queue {
        std::uint64_t messages_max = 1'000'000;  // of a queue nobody declared
        std::uint64_t bytes_max = 1U << 30;
        bool operator==(const Queue&) const = default;
    } queue{};
    struct Outbox {
        std::uint64_t messages_max = 100'000;
        std::uint64_t bytes_max = 256U << 20;
        bool operator==(const Outbox&) const = default;
    } outbox{};
    struct Peer {
        std::uint64_t messages_max = 100'000;  // of the stream to one other set
        std::uint64_t bytes_max = 256U << 20;  // of all together
        // A set folds beyond so many filters with one fold.
        std::uint64_t unfolded_filters_max = 1'024;
        bool operator==(const Peer&) const = default;
    } peer{};
    std::uint64_t fences_max = 65'536;          // clients of other sets whose epoch is remembered
    std::uint64_t waiting_subscribes_max = 16'384;
    RecordLimits records{};
    EventMask events = 0;     // no limit, but decided with them: the events that are made
    std::uint32_t level = 0;  // at which the entries behind it are performed (level.h)
    // Of the set's inboxes together.
    std::uint64_t all_inboxes_bytes_max = ~std::uint64_t{0};
    bool wills_skip_rules = false;  // no rule reads messages
    // Of the partitions of the set together.
    std::uint64_t streams_bytes_max = 32ULL << 30;
    // That it holds for one set without a leader.
    std::uint64_t cover_bytes_max = 1U << 30;
    // The leader's disk is nearly full.
    bool disk_low = false;
    // Of its parking queues together, or kNoParking.
    std::uint64_t parked_bytes_max = 1U << 30;
    // Of its queues together.
    std::uint64_t queues_bytes_max = ~std::uint64_t{0};
    // False: another kind of backlog or another set has filled the disk, so no inbox drops at
    // `all_inboxes_bytes_max`. Only from kLevelOfOnePool on.
    bool inboxes_yield = true;

    friend bool operator==(const StateLimits&, const StateLimits&) = default;
};

// Each appends one command, without frame; the header's kind is set by the function.
void encode(const CommandHeader& header, const Hello& command, std::string& out);
void encode_gateway_down(StreamId dead, std::string& out);
void encode(const CommandHeader& header, const Open& command, std::string& out);
void encode(const CommandHeader& header, const Close& command, std::string& out);
void encode(const CommandHeader& header, const Publish& command, std::string& out);
void encode(const CommandHeader& header, const Release& command, std::string& out);
void encode(const CommandHeader& header, const Subscribe& command, std::string& out);
void encode(const CommandHeader& header, const Unsubscribe& command, std::string& out);
void encode(const CommandHeader& header, const Ack& command, std::string& out);
void encode(const CommandHeader& header, const Received& command, std::string& out);
void encode(const CommandHeader& header, const NextPage& command, std::string& out);
void encode(const CommandHeader& header, const Barrier& command, std::string& out);
void encode(const CommandHeader& header, const Readable& command, std::string& out);
// `seq` comes back in the leader's results. `quiet`: of long work only what sends gateways nothing.
void encode_step(std::uint64_t seq, std::string& out, bool quiet = false);
void encode(const CommandHeader& header, const QueueDeclare& command, std::string& out);
void encode(const CommandHeader& header, const QueueSend& command, std::string& out);
void encode(const CommandHeader& header, const QueueReceive& command, std::string& out);
void encode(const CommandHeader& header, const QueueAck& command, std::string& out);
void encode(const CommandHeader& header, const OutboxDone& command, std::string& out);
void encode(const CommandHeader& header, const RecordPut& command, std::string& out);
void encode(const CommandHeader& header, const RecordDelete& command, std::string& out);
void encode(const CommandHeader& header, const Announce& command, std::string& out);
void encode(const CommandHeader& header, const Forget& command, std::string& out);
void encode(const CommandHeader& header, const SelfPublish& command, std::string& out);
void encode(const CommandHeader& header, const StateLimits& command, std::string& out);
void encode(const CommandHeader& header, const Refused& command, std::string& out);

// Each reads the fields behind the header; false: the bytes are no such command.
bool decode_header(ByteReader& in, CommandHeader& out);
// Of an encoded command; 0: it has none.
std::uint64_t number_of(std::string_view command);
bool decode(ByteReader& in, Hello& out);
bool decode(ByteReader& in, Open& out);
bool decode(ByteReader& in, Close& out);
bool decode(ByteReader& in, Publish& out);
// The header and a publish up to its tags, at a fraction of the cost. The members that tags would
// fill stay as they are. At QoS 0 a gateway adds no tag but the one for the router.
bool decode_without_tags(std::string_view command, CommandHeader& header, Publish& out);
bool decode(ByteReader& in, Release& out);
bool decode(ByteReader& in, Subscribe& out);
bool decode(ByteReader& in, Unsubscribe& out);
bool decode(ByteReader& in, Ack& out);
bool decode(ByteReader& in, Received& out);
bool decode(ByteReader& in, NextPage& out);
bool decode(ByteReader& in, Barrier& out);
bool decode(ByteReader& in, Readable& out);
bool decode(ByteReader& in, QueueDeclare& out);
bool decode(ByteReader& in, QueueSend& out);
bool decode(ByteReader& in, QueueReceive& out);
bool decode(ByteReader& in, QueueAck& out);
bool decode(ByteReader& in, OutboxDone& out);
bool decode(ByteReader& in, RecordPut& out);
bool decode(ByteReader& in, RecordDelete& out);
bool decode(ByteReader& in, Announce& out);
bool decode(ByteReader& in, Forget& out);
bool decode(ByteReader& in, SelfPublish& out);
bool decode(ByteReader& in, Refused& out);
bool decode(ByteReader& in, StateLimits& out);

// For the leader: a Publish as its gateway encoded it -> as it is logged: with `outputs` (may be
// empty), and normally without the router's context. `command` is one whole kPublish command.
void append_routed_publish(std::string_view command, std::string_view outputs,
                           std::uint64_t rule_version, std::string& out, bool with_context = false,
                           std::string_view holder = {});
// The holder that the leader adds to a publish with these outputs: the key of its device if it
// retains anything, and else nothing.
[[nodiscard]] std::string holder_to_log(const Publish& publish, std::string_view outputs);

void encode(const OpenAnswer& answer, std::string& out);
bool decode(std::string_view in, OpenAnswer& out);

// What a rule made of a message. A Publish carries a list of them; apply performs all or none.
// An observation (core/keyed/model.h) is the body of its output, and its key is the target.
// A record for a stream has a body and may have a key. A capture has only its stream as the target:
// it stores the message itself, and never makes the stream.
// A request for a shadow or about a command (core/shadow) is a body, and its device is the target.
// What is parked has the rule as its target, the cause as its key and the original as its tags.
// Without a body it is the publish itself, or the republish whose ordinal is its delay. Without
// tags it stands for as many as its delay says, for which the entry had no room.
// The tags of a delivery to a sink are its original, and its delay is the
// age from which the deliveries of that sink give way in a full outbox.
// A rejection has the reason as its key. It comes first, and then only
// the other outputs are performed. From kLevelOfValidation on.
enum class RouteKind : std::uint8_t {
    kQueue = 1,
    kRepublish,
    kSink,
    kObservation,
    kStream,
    kCapture,
    kShadow,
    kParked,
    kRejection,
};
[[nodiscard]] inline bool is_rejected(std::string_view outputs) {
    return outputs.starts_with(static_cast<char>(RouteKind::kRejection));
}
// The key of the republish by which a redrive lets a rejected message through.
inline constexpr std::string_view kReleasedKey = "released";

struct RouteOutput {
    RouteKind kind{};
    std::string_view target;    // queue, topic or sink
    std::string_view key;       // queue and sink: ordering key, may be empty
    std::string_view body;      // queue and republish: a body (body.h); sink: an encoded request
    std::uint32_t delay_s = 0;  // queue
    std::uint8_t qos = 0;       // republish
    bool retain = false;        // republish
    std::string_view tags;      // queue: { string }
};

void append_route_output(const RouteOutput& output, std::string& out);
// Takes one off the front; false at the end or on bad bytes (then in.failed()).
bool next_route_output(ByteReader& in, RouteOutput& out);

// Entries.
inline constexpr std::uint8_t kEntryVersion = 1;
inline constexpr std::size_t kEntryHeaderBytes = 9;
void begin_entry(SetMs time, std::string& out);
// Appends `command` with its frame.
void append_frame(std::string_view command, std::string& out);
// Takes one frame off the front; false at the end or on bad bytes (then in.failed()).
bool next_frame(ByteReader& in, std::string_view& command);

}  // namespace causeway
