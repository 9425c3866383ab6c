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

class RecordIntake {
public:
    // Limits the records that wait for a stream's definition, since one entry places them all. From
    // level 21 on it has a reserve, which the awaited streams share in equal parts.
    static constexpr std::uint64_t kUndefinedStreamRecordBytesMax = 16U << 20;

    RecordIntake(Context& context, Peers& peers, const StreamDefinitions& definitions,
                 Partitions& partitions, const StreamDiskUsage& bytes, StreamTotalsRow& totals)
        : context_(context),
          peers_(peers),
          definitions_(definitions),
          partitions_(partitions),
          disk_usage_(bytes),
          totals_(totals) {}
    bool load();

    // Returns a text that names what is too full for the record; empty if the record fits.
    [[nodiscard]] std::string rejection_reason(std::string_view stream,
                                               const streaming::MqttRecord& record) const;
    // Returns whether a record would fit into any partition of the stream.
    [[nodiscard]] bool has_capacity(std::string_view stream) const;
    [[nodiscard]] bool is_set_full_for_stream(GroupId set,
                                              const streaming::Definition& stream) const;
    void add_record(const streaming::Definition& stream, const streaming::MqttRecord& record);
    // Stores the record until release_held_records(). Returns true if it is the stream's first one.
    bool hold_until_defined(std::string_view stream, const streaming::MqttRecord& record);
    void release_held_records(const streaming::Definition& stream);
    [[nodiscard]] std::vector<std::string> undefined_stream_names() const;
    // Appends the batches that add_record() has gathered, or sends them to their sets.
    void flush_batches();
    // Calls flush_batches(), and tells the other sets if this one became full or ceased to be.
    void end_entry();

    // Appends batches that another set has forwarded. They are never refused.
    void receive_forwarded(const streaming::Forwarded& forwarded);
    void mark_set_full(GroupId set, bool full);
    // At a split, keeps the waiting records of this half's topics, so that they stay ahead of later
    // ones, and announces if the half is full. Call it after Partitions::apply_split().
    void apply_split();

    void send_to_set(GroupId set, const streaming::Notice& notice);
    void send_to_other_sets(const streaming::Notice& notice);

private:
    [[nodiscard]] bool is_set_full_for_all_streams(std::uint64_t margin) const;
    [[nodiscard]] bool has_capacity_for_undefined_stream(std::string_view stream) const;
    struct UndefinedStreamRecords {
        std::vector<std::uint64_t> row_numbers;
        std::uint64_t bytes = 0;
    };
    struct UnflushedBatch {
        std::string_view stream_name;  // Definitions change only after flush_batches().
        streaming::BatchBuilder batch;
        std::vector<streaming::Forwarded::Traced> traced_records;
    };
    struct UnflushedBatchesForSet {
        std::map<streaming::PartitionId, UnflushedBatch> batches_by_partition;
        std::size_t bytes = 0;
    };

    void flush_batches(GroupId set, UnflushedBatchesForSet& gathered);
    // Returns false if the batch's stream was deleted.
    bool append_batch(const streaming::Forwarded::Batch& batch, const streaming::BatchHead& head);
    void receive_forwarded(const streaming::Forwarded::Batch& batch,
                           const streaming::BatchHead& head);
    // Returns whether it erased the record.
    bool erase_record_if_moved_by_split(std::uint64_t number, UndefinedStreamRecords& of_stream);

    Context& context_;
    Peers& peers_;
    const StreamDefinitions& definitions_;
    Partitions& partitions_;
    const StreamDiskUsage& disk_usage_;
    StreamTotalsRow& totals_;
    std::map<GroupId, UnflushedBatchesForSet> unflushed_batches_by_set_;
    std::map<std::string, UndefinedStreamRecords, std::less<>> records_by_undefined_stream_;
    std::uint64_t undefined_stream_bytes_ = 0;
};

}  // namespace causeway::state
