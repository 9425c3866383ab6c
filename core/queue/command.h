// What changes a queue or a topic: the command kQueue and its answer.
//
// Every set holds a part of a queue, because rules put their outputs into the entry of the publish.
// The set of the name is its *home*. Definitions, sends, transactions and topics go there; receipts
// go to the set that gave them; receives, purges and jobs go to every set.
//
// The result is kOk with an Answer as its detail. It is kInvalid from a set below level 3,
// whichever program runs it, and kQuotaExceeded on a low disk. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/tagged.h"
#include "core/message/command.h"
#include "core/queue/queue.h"

namespace causeway::mq {

// Creates or replaces. `expected` is the revision that is there, 0 for none, or kAnyRevision. The
// settings that are there succeed whatever was expected, so a define can be repeated. The home
// tells the other sets, which follow a moment later. Answers the revision.
struct Define {
    std::uint64_t expected = kAnyRevision;
    Settings settings;
};
// With all its messages and transactions. The other sets follow, even if the home has no part.
struct Delete {};
// Every message of this part goes at once, leased and kept ones too. Answers their number, without
// the kept ones.
struct Purge {};

// Each message succeeds or fails alone. But in an ordered queue, one that meets a full queue takes
// the later ones of its key with it.
struct Send {
    std::vector<Message> messages;
    bool creates = true;  // the queue, if there is none
    // As Publish::cover. Answer::number is then the set that has taken it.
    std::uint64_t cover = 0;
    bool standby = false;  // for the gateway's CommandTag, and not encoded
};

// Answer::number is the length of its leases in ms.
struct Receive {
    std::uint32_t max = 1;
    std::optional<std::uint32_t> visibility_timeout_s;  // none: the queue's
    std::vector<std::string_view> tags;                 // any of them; none: any message
    std::string_view consumer;
    // The messages behind one of a key may come with it. From kLevelOfEarlierReceipts on, and
    // without tags, it also gets one that was given back while later ones of its run are leased.
    bool runs = false;
};

struct Receipt {
    enum class Action : std::uint8_t {
        kAcknowledge,
        kAcknowledgeLate,  // also after the lease, as long as nobody else has received it
        kExtend,           // the lease ends `seconds` from now
        kRelease,          // it comes back after `seconds`
        kRetry,            // it comes back after the delay of the queue's schedule
        kReject,           // it is a dead letter now
        // These two take every lease that the message has had, as a standard queue of SQS does.
        // Below kLevelOfEarlierReceipts the result of a command with one of them is kInvalid.
        kDelete,  // it is acknowledged
        kHide,    // it comes back `seconds` from now, whether it is leased or not
    };
    std::uint64_t n = 0;
    std::uint64_t lease = 0;
    Action action{};
    std::uint32_t seconds = 0;
    std::string_view note;  // for the record of attempts

    [[nodiscard]] bool may_be_earlier() const { return action >= Action::kDelete; }
};
struct Addressed {
    std::string_view queue;
    Message message;
};
// Without sends each receipt succeeds or fails alone. With them, all receipts must acknowledge, and
// all is done or nothing. The answer has an outcome for each receipt, and then for each send.
// But if a split has moved all of their messages, it has none, and its fault is kMoved.
struct Settle {
    std::vector<Receipt> receipts;
    std::vector<Addressed> sends;
};

// The messages are stored and have their room, but nobody gets them yet. It can be repeated.
struct Prepare {
    std::string_view transaction;
    std::vector<Message> messages;
};
// It can be repeated; only the first commit has outcomes. To roll back an unknown transaction
// succeeds, and refuses a prepare that comes late.
struct Decide {
    std::string_view transaction;
    bool commit = false;
};
// Answers the transactions whose producer is to be asked, and counts that as a check-back.
struct TakeChecks {
    std::uint32_t max = 1;
};

// An order with a known id changes nothing. A job's first slice is done with the command.
struct StartJob {
    JobOrder order;
};
struct CancelJob {
    std::uint64_t id = 0;  // 0: the one that runs
};

struct DefineTopic {
    std::uint64_t expected = kAnyRevision;
    TopicSettings settings;
};
struct DeleteTopic {};
// Each message goes once to every queue that wants it, or to none. Outcome::n counts the copies.
struct FanOut {
    std::vector<Message> messages;
};

// Only from a home to the other sets.
struct Defined {
    Revision revision;
    Settings settings;
};
struct Crowded {
    bool full = false;
};

using Action =
    std::variant<Define, Delete, Purge, Send, Receive, Settle, Prepare, Decide, TakeChecks,
                 StartJob, CancelJob, DefineTopic, DeleteTopic, FanOut, Defined, Crowded>;

struct Command {
    std::string_view name;  // of the queue or topic
    Action action;
};

struct Outcome {
    Fault fault{};
    bool duplicate = false;  // then `n` and `uid` are those of the first
    std::uint64_t n = 0;     // 0 also for a message that is on the way to its queue's home
    std::uint64_t uid = 0;
};

struct Answer {
    Fault fault{};
    std::uint64_t number = 0;
    std::vector<Outcome> outcomes;
    std::string blamed;  // the queue of a fault, if it is not that of the command
    // Receive and TakeChecks. With `more`, ask again at once, even after an empty answer.
    bool more = false;
    std::uint64_t due_in_ms = 0;  // something may come by itself then; 0: nothing will
    std::vector<Transaction> transactions;
    // messages_of(). Of a Settle without sends: the Command of its receipts that are kMoved.
    std::string_view messages;
    GroupId set{};  // that has answered; the gateway notes it
};

// Whether a leader with a low disk refuses it.
[[nodiscard]] bool takes_space(const Command& command);

void encode(const CommandHeader& header, const Command& command, std::string& out);
// Without a header, as it travels between sets.
void encode(const Command& command, std::string& out);
bool decode(ByteReader& in, Command& out);
void encode(const Answer& answer, std::string& out);
bool decode(std::string_view in, Answer& out);

}  // namespace causeway::mq
