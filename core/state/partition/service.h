// The state machine's interface to the streams of one set (docs/formats/streams.md). Outputs of
// rules and notices from other sets are applied at any format level of the set, because they are
// made only when level 8 is in force in the cluster. Apply thread only.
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

struct LostTime;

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
    // Call when the set's limits have changed. `level_before` is the level that they had.
    void follow_limits(std::uint32_t level_before);
    void step();
    // Effect: sets the timers anew, after a change of the calendar.
    void follow_calendar();
    // When step() is next due. A time in the past means that work is waiting. 0: no timer.
    [[nodiscard]] SetMs next_timer() const;

    // Applies a command that format level 8 introduced.
    ResultCode perform(CommandKind kind, ByteReader& in, PublishEffect publish,
                       std::string& detail);
    void take_from_peer(GroupId from, std::string_view notice);

    // Says in words what is too full for an output of kind kStream or kCapture. Empty: it fits.
    [[nodiscard]] std::string lack(const RouteOutput& output,
                                   const streaming::MqttRecord& record) const;
    [[nodiscard]] bool has_room(std::string_view stream) const;
    // Whether the stream of a FullShare takes records again.
    [[nodiscard]] bool is_relieved(std::string_view holder) const;
    // Unless `checked` is set, a record that does not fit is dropped and counted.
    void take(const RouteOutput& output, const streaming::MqttRecord& record, bool checked);

    // Nothing: the key is no query of streams.
    [[nodiscard]] std::optional<ReadPlan> read(std::string_view record_key) const;
    [[nodiscard]] const streaming::Totals& totals() const;
    // The bytes of the records that give way when room is needed.
    [[nodiscard]] std::uint64_t spare_bytes() const;
    [[nodiscard]] const streaming::Captures& captures() const;
    // Empty: there is no such stream.
    [[nodiscard]] std::string name_of(streaming::Id id) const;

    // Call in both halves of a split, with the new layout. Effect: each keeps what it now owns.
    void divide();
    // Effect: erases a slice of what a split has given to the other half. True: nothing is left.
    bool erase_ghosts(std::string& cursor);
    // Call in each set that only observes a split. Effect: the child counts as full if its parent
    // did, and as having the parent's readers, until the child says otherwise.
    void split_observer(GroupId parent, GroupId child);

    void skip_offsets(std::uint64_t count);
    void plan_leaps(const LostTime& lost);
    void plan_leaps_of_lost(SetMs now);
    // For reconcile.h: see StreamDecisions.
    void catch_up(const StreamService& other);
    void ask_again();
    // For reconcile.h. Effect: this set knows what the readers in the other one have not read.
    void learn_readers(GroupId set, const StreamService& other);

private:
    struct Parts;
    std::unique_ptr<Parts> parts_;
};

}  // namespace causeway::state
