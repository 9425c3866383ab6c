// How what rules and captures make gets into partitions. The records of one entry for one partition
// become one batch, which is appended here or sent to the partition's set. Records of a stream
// that this set does not know yet wait in rows until its definition comes. Apply thread only.
//
// Invariant: every record that was made is appended, forwarded, waiting or counted as dropped, and
// those of one partition keep their order.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/partition/partitions.h"
#include "core/state/table/peers.h"

namespace causeway::state {

class Intake {
public:
    // Of the records that wait for definitions. One entry places them all.
    static constexpr std::uint64_t kUnplacedBytesMax = 16U << 20;

    Intake(Context& context, Peers& peers, const StreamDefinitions& definitions,
           Partitions& partitions, StreamTotalsRow& totals)
        : context_(context),
          peers_(peers),
          definitions_(definitions),
          partitions_(partitions),
          totals_(totals) {}
    bool load();

    // What has no room for the record, in words. Empty: it fits.
    [[nodiscard]] std::string lack(std::string_view stream,
                                   const streaming::MqttRecord& record) const;
    // A record would fit into any partition of the stream.
    [[nodiscard]] bool has_room(std::string_view stream) const;
    [[nodiscard]] bool is_full(GroupId set) const;
    void add(const streaming::Definition& stream, const streaming::MqttRecord& record);
    // Effect: the record waits for release(). True: it is the first of that stream to do so.
    bool hold(std::string_view stream, const streaming::MqttRecord& record);
    void release(const streaming::Definition& stream);
    [[nodiscard]] std::vector<std::string> awaited() const;
    // Effect: what add() has gathered is appended or on its way.
    void seal();
    // Effect: seals, and tells the other sets if this one has become full or has room again.
    void end_entry();

    // From another set. It is never refused.
    void take(const streaming::Forwarded& forwarded);
    void set_full(GroupId set, bool full);
    // Behind Partitions::divide(). Effect: each half keeps the waiting records of its own topics,
    // so that the next ones cannot overtake them, and tells the others if it is full.
    void divide();

    void tell(GroupId set, const streaming::Notice& notice);
    void tell_others(const streaming::Notice& notice);

private:
    struct Open {
        std::string_view name;  // Definitions change only behind seal().
        streaming::BatchBuilder batch;
        std::vector<streaming::Forwarded::Traced> traced;
    };
    struct Gathered {
        std::map<streaming::PartitionId, Open> partitions;
        std::size_t bytes = 0;
    };

    void seal(GroupId set, Gathered& gathered);
    // False: its stream was deleted.
    bool append(const streaming::Forwarded::Batch& batch, const streaming::BatchHead& head);
    void take(const streaming::Forwarded::Batch& batch, const streaming::BatchHead& head);
    // Effect: erases the waiting record if it is the other half's, and then returns true.
    bool give_away(std::uint64_t number);

    Context& context_;
    Peers& peers_;
    const StreamDefinitions& definitions_;
    Partitions& partitions_;
    StreamTotalsRow& totals_;
    std::map<GroupId, Gathered> open_;
    std::map<std::string, std::vector<std::uint64_t>, std::less<>> unplaced_;  // rows, by stream
    std::uint64_t unplaced_bytes_ = 0;
};

}  // namespace causeway::state
