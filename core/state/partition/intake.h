// Puts the records of rules and captures into partitions. The records of one entry for one
// partition become one batch, which is appended here or sent to the partition's set. Records of a
// stream that this set does not know yet wait in rows for its definition. Apply thread only.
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
    // Limits the records that wait for a stream's definition, since one entry places them all. From
    // kLevelOfFairWaits on it has a reserve, which the awaited streams share in equal parts.
    static constexpr std::uint64_t kUnplacedBytesMax = 16U << 20;

    Intake(Context& context, Peers& peers, const StreamDefinitions& definitions,
           Partitions& partitions, const StreamBytes& bytes, StreamTotalsRow& totals)
        : context_(context),
          peers_(peers),
          definitions_(definitions),
          partitions_(partitions),
          bytes_(bytes),
          totals_(totals) {}
    bool load();

    // Says in words what is too full to take the record. Empty: the record fits.
    [[nodiscard]] std::string lack(std::string_view stream,
                                   const streaming::MqttRecord& record) const;
    // Whether a record would fit into any partition of the stream.
    [[nodiscard]] bool has_room(std::string_view stream) const;
    [[nodiscard]] bool is_full(GroupId set, const streaming::Definition& stream) const;
    void add(const streaming::Definition& stream, const streaming::MqttRecord& record);
    // Effect: the record waits for release(). True: it is the stream's first waiting record.
    bool hold(std::string_view stream, const streaming::MqttRecord& record);
    void release(const streaming::Definition& stream);
    [[nodiscard]] std::vector<std::string> awaited() const;
    // Effect: the batches that add() has gathered are appended here or sent to their sets.
    void seal();
    // Effect: calls seal(), and tells the other sets if this one became full or ceased to be.
    void end_entry();

    // Takes batches that another set has forwarded. They are never refused.
    void take(const streaming::Forwarded& forwarded);
    void set_full(GroupId set, bool full);
    // Call after Partitions::divide(). Effect: each half of the split keeps the waiting records of
    // its own topics, so that later ones cannot overtake them, and tells other sets if it is full.
    void divide();

    void tell(GroupId set, const streaming::Notice& notice);
    void tell_others(const streaming::Notice& notice);

private:
    [[nodiscard]] bool is_full_for_all(std::uint64_t margin) const;
    [[nodiscard]] bool has_room_to_wait(std::string_view stream) const;
    struct Unplaced {
        std::vector<std::uint64_t> rows;
        std::uint64_t bytes = 0;
    };
    struct Open {
        std::string_view name;  // Definitions change only after seal().
        streaming::BatchBuilder batch;
        std::vector<streaming::Forwarded::Traced> traced;
    };
    struct Gathered {
        std::map<streaming::PartitionId, Open> partitions;
        std::size_t bytes = 0;
    };

    void seal(GroupId set, Gathered& gathered);
    // False: the batch's stream was deleted.
    bool append(const streaming::Forwarded::Batch& batch, const streaming::BatchHead& head);
    void take(const streaming::Forwarded::Batch& batch, const streaming::BatchHead& head);
    // Effect: erases the waiting record if the other half of a split owns it. True: erased.
    bool give_away(std::uint64_t number, Unplaced& of_stream);

    Context& context_;
    Peers& peers_;
    const StreamDefinitions& definitions_;
    Partitions& partitions_;
    const StreamBytes& bytes_;
    StreamTotalsRow& totals_;
    std::map<GroupId, Gathered> open_;
    std::map<std::string, Unplaced, std::less<>> unplaced_;  // by stream
    std::uint64_t unplaced_bytes_ = 0;
};

}  // namespace causeway::state
