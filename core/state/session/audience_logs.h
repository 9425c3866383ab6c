// Stores the audiences of a set, from level 22 on (docs/decisions/0093-audiences.md). An audience
// is the offline sessions that have the same common subscriptions. A message for them is appended
// once to its log. This part sends nothing and knows no inbox. Apply thread only.
//
// Invariants:
// - The messages of a log have the positions 1 to `end.messages`, and those from `first` on are
//   stored. Each holds one reference to its shared body.
// - A member is owed all messages behind its place, until they become a range of its inbox.
// - Each member pins the position after its place, and each range its first one. Only what is
//   before every pin is erased, and an audience ends with its last pin.
// - A member that a split has orphaned is owed nothing behind `end_at_split`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>

#include "core/state/session/session_table.h"
#include "core/state/table/context.h"
#include "core/state/table/item.h"
#include "core/state/table/rows.h"
#include "core/state/table/work.h"

namespace causeway::state {

struct Audience : AudienceRow {
    // This session stands for all members in the subscription index. It has the audience's id.
    Session stand_in;
    absl::btree_map<std::uint64_t, LogPlace> places_by_member_id;
    absl::btree_map<std::uint64_t, std::uint64_t> pin_count_by_position;
    std::uint64_t orphaned_member_count = 0;
    bool is_dirty = false;

    [[nodiscard]] std::uint64_t id() const { return stand_in.id; }
    // Returns how many members get a message that is appended now.
    [[nodiscard]] std::uint64_t receiver_count() const {
        return places_by_member_id.size() - orphaned_member_count;
    }
};

class AudienceLogs {
public:
    AudienceLogs(Context& context, SessionTable& table, Items& items, WorkList& work)
        : context_(context), session_table_(table), item_store_(items), work_list_(work) {}

    // Call after the sessions are loaded, and before their inboxes. False: a row is damaged.
    bool load();
    void flush();
    // Call when a split has orphaned some of the sessions.
    void apply_split();

    using AudiencesById = std::map<std::uint64_t, Audience>;
    [[nodiscard]] AudiencesById& all() { return audiences_by_id_; }
    // Precondition: the session is a member of an audience, or stands in for one.
    [[nodiscard]] Audience& audience_of(const Session& session) const {
        return *audience_by_session_id_.at(session.id);
    }
    // Returns the audience with members that has these AudienceRow::subscriptions, or a new one.
    Audience& open_audience(std::string_view subscriptions);
    // Returns whether open_audience() would find one.
    [[nodiscard]] bool is_open(std::string_view subscriptions) const {
        return open_audience_by_subscriptions_.contains(subscriptions);
    }
    // The session is owed what is appended from now on.
    void add_member(Audience& audience, Session& session);
    // Precondition: the member is owed nothing. The audience may end with this call.
    void remove_member(Session& session);

    // Appends an inbox item for all members, and counts a copy for each.
    void append(const Session& stand_in, const Item& item);
    [[nodiscard]] LogRange range_owed_to(const Session& member) const;
    // Moves the member's place behind all that it is owed.
    void advance_member(const Session& member);

    void pin(const LogRange& range);
    // Erases what nobody needs any more, in part by the work list. The audience may end with it.
    void unpin(const LogRange& range);
    // Visits the encoded items of the range in order, until the visitor returns false.
    void scan(const LogRange& range, absl::FunctionRef<bool(std::string_view)> visitor) const;
    // Returns what is left of the range without its first `count` messages.
    [[nodiscard]] LogRange without_first(const LogRange& range, std::uint64_t count) const;

    // Does a slice of a kTrimAudience, returns the units done and sets `more`.
    std::uint32_t trim_slice(const WorkItem& item, std::uint32_t budget, bool& more);
    // Call when a kSettleAudience has reached the last member. It may schedule the next.
    void end_settling(Audience& audience);

    // Returns the copies that members are owed and that their inboxes do not count yet.
    [[nodiscard]] std::uint64_t owed_copies() const { return owed_copies_; }
    // Returns the disk space of the logs, with their shares of the bodies.
    [[nodiscard]] std::uint64_t stored_bytes() const { return stored_bytes_; }
    [[nodiscard]] bool is_trimming() const { return trimming_count_ != 0; }

private:
    Audience& insert_audience(std::uint64_t id, AudienceRow row);
    void insert_member(Audience& audience, Session& session, LogPlace place);
    void mark_changed(Audience& audience);
    [[nodiscard]] std::uint64_t bytes_before(const Audience& audience,
                                             std::uint64_t position) const;
    // Erases at most `budget` messages, and lowers it by their number. True: more are to go.
    bool trim(Audience& audience, std::uint32_t& budget);
    void erase_if_unused(Audience& audience);
    void schedule_settling_if_due(Audience& audience);

    Context& context_;
    SessionTable& session_table_;
    Items& item_store_;
    WorkList& work_list_;
    AudiencesById audiences_by_id_;
    // The keys are views of AudienceRow::subscriptions.
    absl::flat_hash_map<std::string_view, Audience*> open_audience_by_subscriptions_;
    absl::flat_hash_map<std::uint64_t, Audience*> audience_by_session_id_;
    std::vector<std::uint64_t> dirty_audience_ids_;
    std::uint64_t owed_copies_ = 0;
    std::uint64_t stored_bytes_ = 0;
    std::size_t trimming_count_ = 0;
};

}  // namespace causeway::state
