// This is the state machine's interface to a set's streams (docs/formats/streams.md). Outputs of
// rules and notices from other sets are applied at any format level of the set, because they are
// made only when level 12 is in force in the cluster. Apply thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/partition/cursors.h"
#include "core/state/table/context.h"
#include "core/state/table/peers.h"
#include "core/state/table/read_plan.h"
#include "core/streaming/captures.h"
#include "core/streaming/mqtt_record.h"

namespace causeway::state {

struct PeriodLostByRestore;

class StreamService {
public:
    StreamService(Context& context, Peers& peers);
    ~StreamService();
    StreamService(const StreamService&) = delete;
    StreamService& operator=(const StreamService&) = delete;

    bool load();
    void flush();
    // Call before the commands of an entry that has a time stamp.
    void begin_entry();
    void end_entry();
    void on_limits_changed(bool was_below_level_22);
    void run_due_work();
    // Reschedules the retention timers after the clock was corrected.
    void on_calendar_changed();
    // Returns when run_due_work() is next due. A past time means that work waits; 0: no timer.
    [[nodiscard]] SetMs next_timer() const;

    // Applies a command for streams, consumer groups or cursors. Below level 12 it is kInvalid.
    ResultCode apply(CommandKind kind, ByteReader& in, RecordPublisher publish,
                     std::string& detail);
    void receive_from_peer(GroupId from, std::string_view notice);

    // Returns the name of what is too full for a kStream or kCapture output; empty if it fits.
    [[nodiscard]] std::string rejection_reason(const RouteOutput& output,
                                               const streaming::MqttRecord& record) const;
    [[nodiscard]] bool has_capacity(std::string_view stream) const;
    // Returns whether a stream or tenant that was announced as full takes records again.
    [[nodiscard]] bool has_capacity_again(std::string_view ledger_key) const;
    // Adds the record to its stream. If that is full, an unchecked one is dropped and counted.
    void add_rule_output(const RouteOutput& output, const streaming::MqttRecord& record,
                         bool capacity_is_checked);

    // Plans the read for a query of streams. Returns nullopt if the key is no such query.
    [[nodiscard]] std::optional<RecordReadPlan> plan_query_read(std::string_view record_key) const;
    [[nodiscard]] const streaming::Totals& totals() const;
    [[nodiscard]] std::uint64_t evictable_bytes() const;
    [[nodiscard]] const streaming::Captures& topic_capture_filters() const;
    // Returns the stream's name; empty if there is no such stream.
    [[nodiscard]] std::string stream_name_of(streaming::Id id) const;

    // Keeps only what this half of a split owns. Call it in both halves, with the new layout.
    void apply_split();
    // Erases some rows that a split gave to the other half. Returns true if none is left.
    bool erase_orphaned_rows(std::string& cursor);
    // Call in each set that only observes a split. Effect: the child counts as full if its parent
    // did, and as having the parent's readers, until the child says otherwise.
    void on_other_set_split(GroupId parent, GroupId child);

    void advance_all_end_offsets(std::uint64_t count);
    void plan_offset_leaps(const PeriodLostByRestore& lost);
    void plan_offset_leaps_after_recovery(SetMs now);
    // A recovery calls these two, to adopt another set's newer definitions and to resend notices.
    void copy_newer_definitions(const StreamService& other);
    void resync_sets_after_recovery();
    // In a recovery, copies what the readers in the other set have not read (reconcile.h).
    void copy_unread_offsets(GroupId set, const StreamService& other);

private:
    struct Components;
    std::unique_ptr<Components> components_;
};

}  // namespace causeway::state
