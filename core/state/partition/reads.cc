#include "core/state/partition/reads.h"

#include <algorithm>

#include "core/base/digits.h"
#include "core/state/partition/retention.h"
#include "core/streaming/file_stream.h"

namespace causeway::state {
namespace {

constexpr std::size_t kStreamsInPage = 128;
constexpr std::uint32_t kBatchesCountedMax = 32'768;

class StreamRead {
public:
    StreamRead(const Context& context, const StreamDefinitions& definitions,
               const Partitions& partitions)
        : context_(context), definitions_(definitions), partitions_(partitions) {
        plan_.partial_answer.records.emplace_back();
    }

    void operator()(const streaming::FindStream& query) {
        const std::string_view name = query.name;
        const auto id = name.starts_with(streaming::kStreamIdPrefix)
                            ? whole_number(name.substr(streaming::kStreamIdPrefix.size()))
                            : std::nullopt;
        if (const auto* stream = id ? definitions_.find(*id) : definitions_.find(name)) {
            view_.definitions.push_back(*stream);
        } else {
            view_.fault = streaming::Fault::kNotFound;
        }
    }

    void operator()(const streaming::ListStreams& query) {
        const auto& all = definitions_.by_name();
        const auto first_other =
            all.lower_bound(after_prefix(std::string(streaming::kFileStreamPrefix)));
        const bool wants_files = streaming::is_file_stream(query.after);
        const auto end = wants_files ? first_other : all.end();
        auto at = query.after.empty() ? first_other : all.upper_bound(query.after);
        for (; at != end && view_.definitions.size() < kStreamsInPage; ++at) {
            if (!wants_files || context_.layout.owns(at->first)) {
                view_.definitions.push_back(at->second);
            }
        }
        view_.more = at != end;
    }

    void operator()(const streaming::ListPartitions& query) {
        const auto& all = partitions_.by_id();
        for (auto at = all.lower_bound({query.stream, 0});
             at != all.end() && (query.stream == 0 || at->first.stream == query.stream); ++at) {
            if (!at->second.is_deleted) {
                view_.partitions.push_back(at->second);
                for (const streaming::Leap& leap : at->second.leaps) {
                    view_.leaps.push_back({at->first, leap});
                }
            }
        }
    }

    void operator()(const streaming::Fetch& query) {
        for (const streaming::Fetch::From& from : query.partitions) {
            plan_.partial_answer.records.emplace_back();
            streaming::Fetched& fetched = view_.fetched.emplace_back();
            fetched.next = from.offset;
            const Partition* partition = partitions_.find(from.partition);
            if (partition == nullptr) {
                fetched.fault = definitions_.other_set_owning_partition(from.partition)
                                    ? streaming::Fault::kUnavailable
                                    : streaming::Fault::kNotFound;
                continue;
            }
            fetched.start = partition->start;
            fetched.end = partition->end;
            if (partition->next() != partition->end) {
                view_.leaps.push_back({from.partition, partition->leaps.back()});
            }
            if (from.offset < partition->start || from.offset > partition->next()) {
                fetched.fault = streaming::Fault::kOutOfRange;
            } else if (from.offset < partition->end && !exhausted_) {
                fetch(query, from, *partition, fetched);
            }
        }
    }

    void operator()(const streaming::TrySettings& query) {
        const streaming::Definition* stream = definitions_.find(query.stream);
        std::uint32_t budget = kBatchesCountedMax;
        for (std::uint32_t index = 0; stream != nullptr && index < stream->slots.size(); ++index) {
            if (const Partition* partition = partitions_.find({stream->id, index})) {
                streaming::PartitionStatus& status = view_.partitions.emplace_back();
                status.id = partition->id;
                status.counts = records_deleted_by_settings_change(
                    context_, partitions_, *partition, {stream->settings, query.settings}, budget);
            }
        }
    }

    RecordReadPlan finish() {
        view_.now = context_.date();
        for (streaming::Definition& stream : view_.definitions) {
            stream.created_at = context_.calendar().date(stream.created_at);
        }
        for (streaming::PartitionStatus& partition : view_.partitions) {
            partition.oldest_at = context_.calendar().date(partition.oldest_at);
            partition.newest_at = context_.calendar().date(partition.newest_at);
        }
        encode(view_, plan_.partial_answer.records.front().value);
        return std::move(plan_);
    }

private:
    void fetch(const streaming::Fetch& query, const streaming::Fetch::From& from,
               const Partition& partition, streaming::Fetched& fetched) {
        const std::uint64_t all_max = std::min(query.bytes_max, streaming::kFetchBytesMax);
        const std::uint64_t before = bytes_;
        bool cut = false;
        partitions_.scan_batches(
            partition, from.offset, [&](streaming::Offset last, const BatchRow& row) {
                const bool wanted = row.is_appended_by_app || !query.produced_only;
                const bool bounded = wanted && bytes_ != 0;
                exhausted_ = ++batches_ > streaming::kFetchBatchesMax ||
                             (bounded && bytes_ + row.bytes > all_max);
                cut = exhausted_ || (bounded && bytes_ - before + row.bytes > from.bytes_max);
                if (cut) {
                    return false;
                }
                fetched.next = last + 1;
                if (wanted) {
                    bytes_ += row.bytes;
                    plan_.rows.push_back({view_.fetched.size(),
                                          key_of(Table::kBatch, partition.storage_id, last),
                                          row.bytes});
                    if (query.with_times) {
                        fetched.appended_at.push_back(row.appended_at);
                    }
                }
                return true;
            });
        if (!cut) {
            fetched.next = partition.end;
            if (bytes_ == before && !query.produced_only) {
                streaming::append_empty_batch(partition.end - 1,
                                              plan_.partial_answer.records.back().value);
            }
        }
    }

    const Context& context_;
    const StreamDefinitions& definitions_;
    const Partitions& partitions_;
    streaming::View view_;
    RecordReadPlan plan_;
    std::uint64_t bytes_ = 0;
    std::uint32_t batches_ = 0;
    bool exhausted_ = false;
};

}  // namespace

RecordReadPlan plan_stream_read(const streaming::Query& query, const StreamDefinitions& definitions,
                                const Partitions& partitions, const Context& context) {
    StreamRead read(context, definitions, partitions);
    std::visit(read, query);
    return read.finish();
}

streaming::Offset offset_by_time(const Partitions& partitions, const Partition& partition,
                                 std::uint64_t timestamp) {
    // The highest timestamp so far never falls, so it can be bisected.
    streaming::Offset low = partition.start;
    for (streaming::Offset high = partition.end; low < high;) {
        const streaming::Offset middle = low + (high - low) / 2;
        partitions.scan_batches(partition, middle,
                                [&](streaming::Offset last, const BatchRow& row) {
                                    low = row.max_timestamp_so_far < timestamp ? last + 1 : low;
                                    return false;
                                });
        high = low > middle ? high : middle;
    }
    // The record with that timestamp may have been erased, so the search goes on linearly.
    std::uint32_t left = streaming::kFetchBatchesMax;
    streaming::Offset found = partition.end;
    partitions.scan_batches(partition, low, [&](streaming::Offset last, const BatchRow& row) {
        if (row.max_timestamp < timestamp && --left != 0) {
            return true;
        }
        found = std::max(last - row.last_offset_delta, partition.start);
        return false;
    });
    return found;
}

}  // namespace causeway::state
