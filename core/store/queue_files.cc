#include "core/store/queue_files.h"

#include <rocksdb/sst_partitioner.h>

#include <memory>
#include <string_view>

#include "core/base/encoding.h"
#include "core/state/table/tables.h"
#include "core/store/store_impl.h"

namespace causeway::store {
namespace {

using state::Table;

constexpr const char* kSampleProperty = "causeway.queue_rows";
constexpr std::size_t kSampleKeysMax = 32;
constexpr std::uint64_t kSampleBytesMin = 4096;
constexpr std::size_t kNumberBytes = 8;
constexpr std::uint64_t kStretchStepMax = 256;  // well above the messages of one block

Table table_of(std::string_view row_key) {
    return row_key.empty() ? Table::kMeta : static_cast<Table>(row_key.front());
}

bool grows_with_a_backlog(Table table) {
    return table == Table::kBlock || table == Table::kDueList || table == Table::kMarks ||
           table == Table::kAttempts || table == Table::kKey || table == Table::kSharedBody ||
           table == Table::kBodyUsers || table == Table::kPrepared || table == Table::kBatch ||
           table == Table::kBatchIndex || table == Table::kItem || table == Table::kBody;
}

// The start of a key that the rows of its list share. Empty: no list that grows only at its end.
std::string_view list_of(std::string_view key) {
    const std::string_view row = row_key_of(key);
    const Table table = table_of(row);
    if (row.size() <= kNumberBytes) {
        return {};
    }
    if (table == Table::kBlock || table == Table::kSharedBody || table == Table::kBatch ||
        table == Table::kBatchIndex || table == Table::kItem || table == Table::kBody) {
        return key.substr(0, key.size() - kNumberBytes);
    }
    return table == Table::kDueList ? key.substr(0, key.size() - row.size() + 1 + 2 * kNumberBytes)
                                    : std::string_view();
}

// A stretch is rows of one list without a gap, so no other file has much that lies between them.
bool continues_stretch(std::string_view before, std::string_view key) {
    const auto number = [](std::string_view of) {
        return ByteReader(of.substr(of.size() - kNumberBytes)).key_u64();
    };
    const std::string_view list = list_of(key);
    return !list.empty() && before.size() == key.size() && before.starts_with(list) &&
           number(key) - number(before) <= kStretchStepMax;
}

// Cuts where a stretch has turned out to be long, and where it ends.
class StretchCutter final : public rocksdb::SstPartitioner {
public:
    explicit StretchCutter(std::uint64_t long_bytes) : long_bytes_(long_bytes) {}
    [[nodiscard]] const char* Name() const override { return "CausewayStretches"; }

    rocksdb::PartitionerResult ShouldPartition(const rocksdb::PartitionerRequest& at) override {
        const std::string_view before = at.prev_user_key->ToStringView();
        const std::uint64_t size = at.current_output_file_size;
        if (size < began_at_) {  // RocksDB has begun another file by itself.
            began_at_ = 0;
        }
        bool cut = false;
        if (continues_stretch(before, at.current_user_key->ToStringView())) {
            cut = mixed_ && size - began_at_ >= long_bytes_;
        } else {
            // Less than above, so that the start that was cut off is still long the next time.
            cut = size - began_at_ >= long_bytes_ * 3 / 4 && !list_of(before).empty();
            began_at_ = size;
            mixed_ = true;
        }
        if (!cut) {
            return rocksdb::kNotRequired;
        }
        began_at_ = 0;
        mixed_ = false;
        return rocksdb::kRequired;
    }

    bool CanDoTrivialMove(const rocksdb::Slice& /*first*/,
                          const rocksdb::Slice& /*last*/) override {
        return true;
    }

private:
    const std::uint64_t long_bytes_;
    std::uint64_t began_at_ = 0;  // the size of the file where the stretch began
    bool mixed_ = false;          // the file has other rows before it
};

class StretchCutters final : public rocksdb::SstPartitionerFactory {
public:
    explicit StretchCutters(std::uint64_t long_bytes) : long_bytes_(long_bytes) {}
    [[nodiscard]] const char* Name() const override { return "CausewayStretches"; }
    [[nodiscard]] std::unique_ptr<rocksdb::SstPartitioner> CreatePartitioner(
        const rocksdb::SstPartitioner::Context& context) const override {
        // Further down, many queues would leave many small files.
        return std::make_unique<StretchCutter>(long_bytes_ * (context.output_level == 1 ? 1 : 8));
    }

private:
    const std::uint64_t long_bytes_;
};

// Sees the rows of one new file.
class FileSurvey final : public rocksdb::TablePropertiesCollector {
public:
    // Only level 1 is written again with every few flushes, so only there a stretch is in the way.
    FileSurvey(std::uint64_t long_bytes, int level) : long_bytes_(long_bytes), sinks_(level == 1) {}
    [[nodiscard]] const char* Name() const override { return "CausewaySurvey"; }

    rocksdb::Status AddUserKey(const rocksdb::Slice& user_key, const rocksdb::Slice& value,
                               rocksdb::EntryType type, rocksdb::SequenceNumber /*seq*/,
                               std::uint64_t file_size) override {
        const std::string_view key = user_key.ToStringView();
        if (type != rocksdb::kEntryPut || !grows_with_a_backlog(table_of(row_key_of(key)))) {
            sinks_ = false;
            return {};
        }
        if (sinks_) {
            sinks_ = before_.empty() || continues_stretch(before_, key);
            before_ = key;
            file_bytes_ = file_size;
        }
        add_to_sample(key, key.size() + value.size());
        return {};
    }

    rocksdb::Status Finish(rocksdb::UserCollectedProperties* properties) override {
        if (!sample_.keys.empty()) {
            std::string bytes;
            ByteWriter(bytes).varint(sample_.bytes_each);
            for (const std::string& key : sample_.keys) {
                ByteWriter(bytes).string(key);
            }
            (*properties)[kSampleProperty] = std::move(bytes);
        }
        return {};
    }

    [[nodiscard]] rocksdb::UserCollectedProperties GetReadableProperties() const override {
        return {};
    }
    [[nodiscard]] bool NeedCompact() const override { return sinks_ && file_bytes_ >= long_bytes_; }

private:
    void add_to_sample(std::string_view key, std::uint64_t bytes) {
        for (unsampled_bytes_ += bytes; unsampled_bytes_ >= sample_.bytes_each;) {
            unsampled_bytes_ -= sample_.bytes_each;
            sample_.keys.emplace_back(key);
            if (sample_.keys.size() == kSampleKeysMax) {
                for (std::size_t i = 0; i < kSampleKeysMax / 2; ++i) {
                    sample_.keys[i].swap(sample_.keys[2 * i + 1]);
                }
                sample_.keys.resize(kSampleKeysMax / 2);
                sample_.bytes_each *= 2;
            }
        }
    }

    const std::uint64_t long_bytes_;
    bool sinks_;  // so far the file is one stretch
    std::string before_;
    std::uint64_t file_bytes_ = 0;
    RowSample sample_{kSampleBytesMin, {}};
    std::uint64_t unsampled_bytes_ = 0;
};

class FileSurveys final : public rocksdb::TablePropertiesCollectorFactory {
public:
    explicit FileSurveys(std::uint64_t long_bytes) : long_bytes_(long_bytes) {}
    [[nodiscard]] const char* Name() const override { return "CausewaySurvey"; }
    rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context context) override {
        return new FileSurvey(long_bytes_, context.level_at_creation);
    }

private:
    const std::uint64_t long_bytes_;
};

}  // namespace

void arrange_queue_files(rocksdb::Options& options) {
    const std::uint64_t long_bytes = options.target_file_size_base / 16;
    options.sst_partitioner_factory = std::make_shared<StretchCutters>(long_bytes);
    options.table_properties_collector_factories.push_back(
        std::make_shared<FileSurveys>(long_bytes));
}

RowSample sample_of(const rocksdb::TableProperties& file) {
    RowSample sample;
    const auto found = file.user_collected_properties.find(kSampleProperty);
    if (found != file.user_collected_properties.end()) {
        ByteReader in(found->second);
        sample.bytes_each = in.varint();
        while (!in.at_end() && sample.keys.size() < kSampleKeysMax) {
            sample.keys.emplace_back(in.string());
        }
    }
    return sample;
}

}  // namespace causeway::store
