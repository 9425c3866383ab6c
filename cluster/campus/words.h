// The messages between two campuses, and between the nodes of one campus, as values and as bytes
// (docs/formats/campus.md). Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "cluster/control/model.h"
#include "core/base/result.h"
#include "core/message/campus.h"
#include "core/state/table/campus_rows.h"

namespace causeway::campus {

using Role = control::CampusRole;
using Cut = control::CampusCut;
using Answered = absl::AnyInvocable<void(Result<std::string>)>;

// The method name of calls about campuses, within one and between two. The body is a Request.
inline constexpr std::string_view kMethod = "campus";

// The kind of a Request. The numbers go on the wire. Each comment begins with the answer's type.
enum class Step : std::uint8_t {
    // The other campus may ask these of the node that a request names.
    kEntries = 1,  // Piece: the entries of `set` after `after`, up to `upto`
    kOpenCopy,     // Piece: only the index of the table that is read from now on
    kChunk,        // Piece: chunk `number` of the table at `after`
    // The other campus may ask these of the control group's leader.
    kWord,    // Heartbeat; `bytes` is the sender's heartbeat
    kSwitch,  // nothing; an operator may ask it too
    // An operator asks these of the control group's leader.
    kStatus,   // Status
    kFollow,   // nothing; `sure`: this campus's data may be discarded
    kPromote,  // nothing
    kLeave,    // nothing
    kExport,   // Tail: of the first set from `set` on, after entry `after`
    // The control group's leader asks these of a node.
    kHold,       // Replicas: those that are held for the cut `number`
    kRelease,    // Replicas: all
    kOrder,      // Replicas: that of `set`; `bytes` is the command
    kFound,      // nothing
    kHoldsData,  // a text that is empty if `set` holds none
    kTail,       // Tail
};

struct Request {
    Step step{};
    NodeId node{};
    GroupId set{};
    std::uint64_t era = 0;
    Index after{};
    Index upto{};
    std::uint64_t number = 0;
    bool sure = false;
    bool forwarded = false;
    std::string bytes{};
    std::uint64_t hold_ms = 0;  // kHold: the longest time to hold; 0: kHoldMs

    [[nodiscard]] bool may_come_from_other() const { return step <= Step::kSwitch; }
    [[nodiscard]] bool is_for_steward() const {
        return step >= Step::kWord && step <= Step::kExport;
    }
    // Whether the request counts against the bandwidth limit.
    [[nodiscard]] bool is_bulk() const { return step == Step::kEntries || step == Step::kChunk; }
};

// What a campus reports about itself to the other campus, both in a request and in the answer.
struct Heartbeat {
    enum class Wish : std::uint8_t {
        kNone = 0,
        kCut,   // a second campus wants the next cut
        kPair,  // the sender wants to follow from now on
        kBack,  // a sealed campus wants to serve again
    };
    std::string name{};
    std::string reference{};
    Role role = Role::kAlone;
    control::SealCause cause{};
    std::uint64_t generation = 0;  // The fields from here to `origin` are as in control::Campus.
    bool forced = false;
    std::uint64_t era = 0;
    std::uint64_t follows = 0;
    std::uint64_t refused = 0;
    Cut cut{};  // A campus that is followed fills this in only if a cut was wanted.
    Cut origin{};
    Wish wish = Wish::kNone;
    std::uint32_t level = 0;
    struct Sets {
        std::uint32_t founded = 0;  // how many sets the campus began with
        Cut now{};                  // only their ids and first slots; older programs do not say
    } sets{};
    bool has_own_rules = false;  // The campus's nodes read their own rule folders.
    std::uint64_t wall_ms = 0;
    std::uint64_t digest = 0;  // Of rules and documents (content.h).
    std::string content{};     // With a cut, if the digests differ: the control group's snapshot.
    struct {
        std::uint64_t lag_ms = 0;
        std::uint64_t lag_bytes = 0;
        std::string doing{};    // What takes long at the moment.
        std::string trouble{};  // What blocks progress, and the remedy.
    } progress{};
};

struct Status {
    Heartbeat own{};
    Heartbeat other{};  // The last heartbeat that was heard; it has no name if there was none.
    std::string other_name{};
    std::uint64_t silent_ms = 0;  // Since that heartbeat, or since this node leads.
    std::vector<std::string> against_promote{};
    std::vector<std::string> against_switch{};
    std::vector<std::string> remarks{};
};

struct Piece {
    bool gone = false;  // The entries are compacted, or the copy was given up.
    bool last = false;
    std::uint64_t number = 0;  // How many entries there are, or the index of the table.
    std::string bytes{};
};

struct ReplicaWord {
    GroupId set{};
    NodeId leader{};
    Term term{};
    std::vector<NodeId> voters{};
    bool done = false;  // The replica is held, was held until now, or has applied the order.
    Index index{};
    std::uint32_t layout = 0;  // SplitStatus::sets
    std::uint32_t level = 0;
    std::uint64_t entry_bytes = 0;
    CampusStatus status{};
};
struct Replicas {
    std::vector<ReplicaWord> all{};
};

// A page of the log of a sealed set.
struct Tail {
    struct Entry {
        Index index{};
        std::string bytes{};
        std::string undone{};  // { state::Undone }
    };
    struct Stream {
        std::uint64_t id = 0;
        std::string name{};
    };
    GroupId set{};  // 0: there is no further set
    Index next{};   // The next page begins after this entry; 0: the set has no next page.
    std::vector<Entry> entries{};
    std::vector<Stream> streams{};  // that the entries append to
    std::vector<std::string> gaps{};
};

std::string encode(const Request& request);
std::string encode(const Heartbeat& word);
std::string encode(const Status& status);
std::string encode(const Piece& piece);
std::string encode(const Replicas& replicas);
std::string encode(const Tail& tail);
// False: damaged. Fields that are not known are skipped.
bool decode(std::string_view bytes, Request& out);
bool decode(std::string_view bytes, Heartbeat& out);
bool decode(std::string_view bytes, Status& out);
bool decode(std::string_view bytes, Piece& out);
bool decode(std::string_view bytes, Replicas& out);
bool decode(std::string_view bytes, Tail& out);

template <typename Record>
[[nodiscard]] Result<Record> decoded(const Result<std::string>& answer) {
    Record record;
    if (!answer) {
        return tl::unexpected(answer.error());
    }
    return decode(*answer, record) ? Result<Record>(std::move(record))
                                   : fail("an answer is malformed");
}

}  // namespace causeway::campus
