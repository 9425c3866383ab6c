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
using AnswerCallback = absl::AnyInvocable<void(Result<std::string>)>;

// The method name of calls about campuses, within one and between two. The body is a Request.
inline constexpr std::string_view kCampusRpcMethod = "campus";

// The kind of a Request. The numbers go on the wire. Each comment begins with the answer's type.
enum class RequestKind : std::uint8_t {
    // The other campus may send these requests to the node that a request names.
    kEntries = 1,  // LogOrTablePiece: the entries of `set` after `after_index`, up to `last_index`
    kOpenCopy,     // LogOrTablePiece: only the index of the table that is read from now on
    kChunk,        // LogOrTablePiece: one chunk of the table whose index is `after_index`
    // The other campus may send these requests to the control group's leader.
    kHeartbeat,  // Heartbeat
    kSwitch,     // no answer body; an operator may send it too
    // An operator sends these requests to the control group's leader.
    kStatus,   // Status
    kFollow,   // no answer body; it may allow discarding this campus's data
    kPromote,  // no answer body
    kLeave,    // no answer body
    kExport,   // TailPage: of the first set from `set` on, after `after_index`
    // The control group's leader sends these requests to a node of its own campus.
    kHold,       // ReplicaProgressList: the replicas that now hold back apply for the cut
    kRelease,    // ReplicaProgressList: all replicas of the node
    kOrder,      // ReplicaProgressList: the replica of `set`
    kFound,      // no answer body
    kHoldsData,  // a text, which is empty if `set` holds no data
    kTail,       // TailPage
};

struct Request {
    RequestKind kind{};
    NodeId target_node{};
    GroupId set{};
    std::uint64_t era = 0;
    Index after_index{};
    Index last_index{};
    std::uint64_t chunk_or_cut_number = 0;
    bool may_discard_or_is_first_page = false;
    bool forwarded = false;
    std::string encoded_heartbeat_or_order{};
    std::uint64_t apply_hold_ms_max = 0;  // kHold: the longest time to hold; 0: kApplyHoldMsMin

    [[nodiscard]] bool is_allowed_from_other_campus() const { return kind <= RequestKind::kSwitch; }
    [[nodiscard]] bool is_for_coordinator() const {
        return kind >= RequestKind::kHeartbeat && kind <= RequestKind::kExport;
    }
    [[nodiscard]] bool is_bandwidth_limited() const {
        return kind == RequestKind::kEntries || kind == RequestKind::kChunk;
    }
};

// What a campus reports about itself to the other campus, both in a request and in the answer.
struct Heartbeat {
    enum class RequestedAction : std::uint8_t {
        kNone = 0,
        kCut,     // a second campus wants the next cut
        kPair,    // the sender wants to follow from now on
        kResume,  // a sealed campus wants to serve again
    };
    std::string name{};
    std::string server_reference{};
    Role role = Role::kAlone;
    control::SealCause seal_cause{};
    std::uint64_t promotion_generation = 0;  // The next six are as in control::Campus too.
    bool promoted_by_force = false;
    std::uint64_t era = 0;
    std::uint64_t followed_era = 0;
    std::uint64_t era_of_refused_switch = 0;
    Cut offered_or_held_cut{};  // A campus that is followed offers one only if it was wanted.
    Cut era_origin_cut{};
    RequestedAction requested_action = RequestedAction::kNone;
    std::uint32_t format_level = 0;
    struct SetCountAndLayout {
        std::uint32_t founding_count = 0;  // how many sets the campus began with
        Cut current_layout{};              // the ids and first slots of the current sets
    } sets{};
    bool nodes_read_own_rule_folders = false;
    std::uint64_t wall_ms = 0;
    std::uint64_t rules_digest = 0;  // The digest of the rules and documents (content.h).
    std::string control_snapshot{};  // The control group's snapshot, if the digests differ.
    struct ReplicationProgress {
        std::uint64_t lag_ms = 0;
        std::uint64_t lag_bytes = 0;
        std::string current_task{};  // The long task in progress, such as a table copy.
        std::string obstacle{};      // What blocks progress, and the remedy.
    } progress{};
};

struct Status {
    Heartbeat own{};
    Heartbeat other{};  // The last heartbeat that was received; without a name if none was.
    std::string other_name{};
    std::uint64_t ms_since_other_heartbeat = 0;  // If none came, it counts from the election.
    std::vector<std::string> promotion_obstacles{};
    std::vector<std::string> switch_obstacles{};
    std::vector<std::string> warnings{};
};

struct LogOrTablePiece {
    bool is_compacted_or_abandoned = false;
    bool is_last_chunk = false;
    std::uint64_t entry_count_or_table_index = 0;
    std::string bytes{};
};

struct ReplicaProgress {
    GroupId set{};
    NodeId leader{};
    Term term{};
    std::vector<NodeId> voters{};
    bool is_held_or_applied_order = false;  // For kRelease: it was held until now.
    Index last_index_in_cut{};
    std::uint32_t set_count = 0;  // the number of sets that this replica knows of
    std::uint32_t format_level = 0;
    std::uint64_t mean_entry_bytes = 0;
    CampusStatus status{};
};
struct ReplicaProgressList {
    std::vector<ReplicaProgress> progress_by_replica{};
};

// A page of the log of a sealed set.
struct TailPage {
    struct Entry {
        Index index{};
        std::string bytes{};
        std::string encoded_unapplied_commands{};  // state::UnappliedCommand records
    };
    struct AppendedStream {
        std::uint64_t id = 0;
        std::string name{};
    };
    GroupId set{};                  // 0: there is no further set
    Index next_page_after_index{};  // 0: the set has no next page
    std::vector<Entry> entries{};
    std::vector<AppendedStream> appended_streams{};
    std::vector<std::string> missing_entries_warnings{};
};

std::string encode(const Request& request);
std::string encode(const Heartbeat& heartbeat);
std::string encode(const Status& status);
std::string encode(const LogOrTablePiece& piece);
std::string encode(const ReplicaProgressList& replicas);
std::string encode(const TailPage& tail);
// These return false if the bytes are damaged. They skip unknown fields.
bool decode(std::string_view bytes, Request& out);
bool decode(std::string_view bytes, Heartbeat& out);
bool decode(std::string_view bytes, Status& out);
bool decode(std::string_view bytes, LogOrTablePiece& out);
bool decode(std::string_view bytes, ReplicaProgressList& out);
bool decode(std::string_view bytes, TailPage& out);

template <typename Record>
[[nodiscard]] Result<Record> decode_answer(const Result<std::string>& answer) {
    Record record;
    if (!answer) {
        return tl::unexpected(answer.error());
    }
    return decode(*answer, record) ? Result<Record>(std::move(record))
                                   : fail("an answer is malformed");
}

}  // namespace causeway::campus
