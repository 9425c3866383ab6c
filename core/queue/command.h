// What changes a queue or a topic: the command kQueue and its answer.
//
// Every set holds a part of a queue, because rules put their outputs into the entry of the publish.
// The set of the name is its *home*. Definitions, sends, transactions and topics go there; receipts
// go to the set that gave them; receives, purges and jobs go to every set.
//
// The result is kOk with an Answer as its detail. It is kQuotaExceeded on a low disk.
// Pure; any thread.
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

// Creates or replaces a queue. `expected` is the current revision, 0 for none, or kAnyRevision.
// Unchanged settings succeed whatever was expected, so a define can be repeated. The home tells the
// other sets, which follow a moment later. Answers the revision.
struct Define {
    std::uint64_t expected = kAnyRevision;
    Settings settings;
};
// Deletes a queue, its messages and transactions. Other sets follow, even if the home has no part.
struct Delete {};
// Removes every message of this set's part at once, leased and kept ones too. Answers their number,
// without the kept ones.
struct Purge {};

// Each message succeeds or fails alone. But when an ordered queue is full and refuses a message, it
// also refuses the later ones with the same key.
struct Send {
    std::vector<Message> messages;
    bool creates = true;  // create the queue if there is none
    // The cover number, as in Publish::cover. Answer::number is then the set that took the send.
    std::uint64_t cover = 0;
    bool standby = false;       // for the gateway's CommandTag, and not encoded
    std::string_view holder{};  // as in Settings, for a queue that it makes
};

// Leases messages. Answer::number is the length of the leases in ms.
struct Receive {
    std::uint32_t max = 1;
    std::optional<std::uint32_t> visibility_timeout_s;  // none: the queue's
    std::vector<std::string_view> tags;                 // any of them; none: any message
    std::string_view consumer;
    // A message may come with the next ones of its key. A receive
    // without tags also gets a message that was given back while later ones of its run are leased.
    bool runs = false;
};

struct Receipt {
    enum class Action : std::uint8_t {
        kAcknowledge,
        kAcknowledgeLate,  // also after the lease, if nobody else has received the message
        kExtend,           // the lease ends `seconds` from now
        kRelease,          // the message comes back after `seconds`
        kRetry,            // the message comes back after the delay of the queue's schedule
        kReject,           // the message becomes a dead letter
        // kDelete and kHide accept any lease that the message has had, as an SQS standard queue
        // does.
        kDelete,  // the message is acknowledged
        kHide,    // the message comes back `seconds` from now, whether it is leased or not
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

// Stores a transaction's messages, which take space but are not delivered yet. Can be repeated.
struct Prepare {
    std::string_view transaction;
    std::vector<Message> messages;
    std::string_view holder{};  // as in Send
};
// Commits or rolls back a transaction. Can be repeated; only the first commit has outcomes. Rolling
// back an unknown transaction succeeds, and makes a late Prepare fail.
struct Decide {
    std::string_view transaction;
    bool commit = false;
    std::string_view holder{};  // as in Send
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
    std::string_view holder{};  // as in Settings
};
struct DeleteTopic {};
// Each message goes once to every queue that wants it, or to none. Outcome::n counts the copies.
struct FanOut {
    std::vector<Message> messages;
};

// Defined and Crowded go only from a queue's home to the other sets.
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
    bool duplicate = false;  // if so, `n` and `uid` are those of the original message
    std::uint64_t n = 0;     // 0 also for a message that is on the way to its queue's home
    std::uint64_t uid = 0;
};

struct Answer {
    Fault fault{};
    std::uint64_t number = 0;
    std::vector<Outcome> outcomes;
    std::string blamed;  // the queue of a fault, if it is not that of the command
    // For Receive and TakeChecks: ask again at once, even after an empty answer.
    bool more = false;
    std::uint64_t due_in_ms = 0;  // when something may next become due; 0: nothing will
    std::vector<Transaction> transactions;
    // Read by messages_of(). For a Settle without sends: the Command of its kMoved receipts.
    std::string_view messages;
    GroupId set{};  // the set that answered; the gateway fills it in
};

// Whether a leader that is low on disk space refuses the command.
[[nodiscard]] bool takes_space(const Command& command);

void encode(const CommandHeader& header, const Command& command, std::string& out);
// Encodes the command without a header, as it travels between sets.
void encode(const Command& command, std::string& out);
bool decode(ByteReader& in, Command& out);
void encode(const Answer& answer, std::string& out);
bool decode(std::string_view in, Answer& out);

}  // namespace causeway::mq
