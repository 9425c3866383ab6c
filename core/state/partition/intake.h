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
    // level 21 on it has a reserve, which the awaited streams share in equal parts.
    static constexpr std::uint64_t kPendingBytesMax = 16U << 20;

    Intake(Context& context, Peers& peers, const StreamDefinitions& definitions,
           Partitions& partitions, const StreamBytes& bytes, StreamTotalsRow& totals)
        : context_(context),
          peers_(peers),
          definitions_(definitions),
          partitions_(partitions),
          bytes_(bytes),
          totals_(totals) {}
    bool load();

    // Returns a text that names what is too full for the record; empty if the record fits.
    [[nodiscard]] std::string rejection_reason(std::string_view stream,
                                               const streaming::MqttRecord& record) const;
    // Returns whether a record would fit into any partition of the stream.
    [[nodiscard]] bool has_capacity(std::string_view stream) const;
    [[nodiscard]] bool is_full(GroupId set, const streaming::Definition& stream) const;
    void add(const streaming::Definition& stream, const streaming::MqttRecord& record);
    // Stores the record until release_pending(). Returns true if it is the stream's first one.
    bool hold_pending(std::string_view stream, const streaming::MqttRecord& record);
    void release_pending(const streaming::Definition& stream);
    [[nodiscard]] std::vector<std::string> awaited_streams() const;
    // Appends the batches that add() has gathered, or sends them to their sets.
    void flush_batches();
    // Calls flush_batches(), and tells the other sets if this one became full or ceased to be.
    void end_entry();

    // Appends batches that another set has forwarded. They are never refused.
    void receive_forwarded(const streaming::Forwarded& forwarded);
    void set_full(GroupId set, bool full);
    // Keeps the pending records of this half's topics, so that later ones cannot overtake them, and
    // announces if the half is full. Call it after Partitions::apply_split().
    void apply_split();

    void send_to(GroupId set, const streaming::Notice& notice);
    void broadcast(const streaming::Notice& notice);

private:
    [[nodiscard]] bool is_full_for_all(std::uint64_t margin) const;
    [[nodiscard]] bool has_pending_capacity(std::string_view stream) const;
    struct PendingRecords {
        std::vector<std::uint64_t> rows;
        std::uint64_t bytes = 0;
    };
    struct OpenBatch {
        std::string_view name;  // Definitions change only after flush_batches().
        streaming::BatchBuilder batch;
        std::vector<streaming::Forwarded::Traced> traced;
    };
    struct SetBatches {
        std::map<streaming::PartitionId, OpenBatch> partitions;
        std::size_t bytes = 0;
    };

    void flush_batches(GroupId set, SetBatches& gathered);
    // Returns false if the batch's stream was deleted.
    bool append(const streaming::Forwarded::Batch& batch, const streaming::BatchHead& head);
    void receive_forwarded(const streaming::Forwarded::Batch& batch,
                           const streaming::BatchHead& head);
    // Erases a pending record if the other half of a split owns it. Returns whether it did.
    bool hand_over(std::uint64_t number, PendingRecords& of_stream);

    Context& context_;
    Peers& peers_;
    const StreamDefinitions& definitions_;
    Partitions& partitions_;
    const StreamBytes& bytes_;
    StreamTotalsRow& totals_;
    std::map<GroupId, SetBatches> open_;
    std::map<std::string, PendingRecords, std::less<>> pending_;  // by stream
    std::uint64_t pending_bytes_ = 0;
};

}  // namespace causeway::state
