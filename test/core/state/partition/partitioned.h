// The fixture for streams of records in three sets, with the way between them in the hands of the
// test.
#pragma once

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/state/table/tables.h"
#include "core/streaming/batch.h"
#include "core/streaming/command.h"
#include "core/streaming/query.h"
#include "test/core/state/sets.h"

namespace causeway::state {

inline std::string batch_of(const std::vector<std::string>& values,
                            streaming::ProducerStamp stamp = {}, std::int64_t timestamp = 1) {
    streaming::BatchBuilder batch;
    for (const std::string& value : values) {
        batch.add({0, timestamp, "k", value, {}});
    }
    return batch.finish(stamp);
}

// The stream "s…" is at home in set 1. It has three partitions, and partition i is in set i + 1.
class Partitioned : public ::testing::TestWithParam<Rig::Mode> {
protected:
    Partitioned() {
        limit({});
        while (sets.home(name) != 1) {
            name += "s";
        }
    }

    void TearDown() override {
        if (!balanced) {
            return;
        }
        sets.pump();
        const streaming::Totals all = totals();
        EXPECT_EQ(all.made, all.routed + all.dropped);
        EXPECT_EQ(all.forwarded, all.arrived);
        EXPECT_EQ(all.waiting, 0);
        const streaming::RecordCounts& n = all.records;
        EXPECT_EQ(n.appended, n.retained + n.expired + n.compacted + n.deleted);
    }

    streaming::Totals totals() {
        streaming::Totals all;
        for (std::uint32_t set = 1; set <= sets.count(); ++set) {
            all += sets.rig(set).statistics().streams;
        }
        return all;
    }
    void limit(StateLimits limits) {
        limits.level = kLevel;
        sets.limits(limits);
    }
    streaming::Answer call(std::uint32_t set, const streaming::Command& command) {
        streaming::Answer answer;
        EXPECT_TRUE(decode(sets.run(set, command).detail, answer));
        return answer;
    }
    streaming::View read(std::uint32_t set, const streaming::Query& query) {
        RecordQuery asked;
        asked.key = record_key_of(query);
        const RecordsFound found = sets.rig(set).machine().read_records(asked);
        streaming::View view;
        EXPECT_TRUE(decode(found.records.at(0).value, view));
        for (std::size_t i = 0; i < view.fetched.size(); ++i) {
            view.fetched[i].batches = found.records.at(i + 1).value;
        }
        return view;
    }
    void learn_id() { id = read(1, streaming::FindStream{name}).definitions.at(0).id; }
    void define(streaming::Settings settings = {}) {
        settings.partitions = 3;
        EXPECT_EQ(call(1, streaming::Define{name, 0, settings}).fault, streaming::Fault::kNone);
        learn_id();
    }
    streaming::Answer append(const std::string& batch) {
        return call(1, streaming::Append{{id, 0}, batch});
    }
    streaming::Fetched fetch(streaming::Offset from, std::uint32_t bytes_max = 1U << 20) {
        return read(1, streaming::Fetch{{{{id, 0}, from, bytes_max}}}).fetched.at(0);
    }
    // "offset:value" of all that a set retains of the stream.
    std::vector<std::string> records(std::uint32_t set = 1) {
        std::vector<std::string> all;
        for (const auto& one : read(set, streaming::ListPartitions{id}).partitions) {
            const auto view = read(set, streaming::Fetch{{{one.id, one.start}}});
            EXPECT_TRUE(
                streaming::read_records(view.fetched.at(0).batches, [&](const auto& record) {
                    all.push_back(std::to_string(record.offset) + ":" + std::string(*record.value));
                    return true;
                }));
        }
        return all;
    }
    // A rule in set `from` makes a record for a partition.
    ResultCode route(std::uint32_t from, std::uint32_t partition, const std::string& value,
                     RouteKind kind = RouteKind::kStream) {
        std::string key = "k";
        while (streaming::partition_of_key(key, 12) != partition) {
            key += "k";
        }
        const std::string topic = sets.key_in(from);
        std::string outputs;
        append_route_output({kind, name, key, make_body({}, value), 0, 0, false, {}}, outputs);
        Publish publish;
        publish.topic = topic;
        publish.outputs = outputs;
        return sets.publish("c", 0, publish, "payload").code;
    }
    void deliver(std::uint32_t from, std::uint32_t to) {
        const PeerBatch batch = sets.rig(from).machine().read_peer(GroupId(to), 0, 1U << 20);
        sets.lead(to, PeerItems{GroupId(from), batch.first, batch.items});
    }
    std::size_t rows(Table table) {
        std::size_t count = 0;
        sets.rig(1).kv().scan(key_of(table), after_prefix(key_of(table)),
                              [&](auto, auto) { return ++count != 0; });
        return count;
    }

    Sets sets{3, GetParam()};
    std::string name = "s";
    streaming::Id id = 0;
    bool balanced = true;
};

}  // namespace causeway::state
