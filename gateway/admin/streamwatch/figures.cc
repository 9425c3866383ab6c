#include "gateway/admin/streamwatch/figures.h"

#include <algorithm>
#include <map>
#include <utility>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include "core/base/one_line.h"
#include "gateway/streams/client/lag.h"

namespace causeway::streamwatch {
namespace {

using prometheus::MetricFamily;
using prometheus::MetricType;

void add_sample(MetricFamily& family, std::uint64_t value,
                std::vector<prometheus::ClientMetric::Label> labels = {}) {
    prometheus::ClientMetric& sample = family.metric.emplace_back();
    sample.label = std::move(labels);
    sample.gauge.value = sample.counter.value = static_cast<double>(value);
}

MetricFamily gauges(const char* name, const char* help) {
    return {name, help, MetricType::Gauge, {}};
}

template <typename Key>
std::vector<std::pair<Key, std::uint64_t>> largest(const std::map<Key, std::uint64_t>& all) {
    std::vector<std::pair<Key, std::uint64_t>> some(all.begin(), all.end());
    std::stable_sort(some.begin(), some.end(),
                     [](const auto& a, const auto& b) { return a.second > b.second; });
    some.resize(std::min(some.size(), kSeriesMax));
    return some;
}

struct Tally {
    const Census& census;
    std::map<streaming::Id, const streaming::Definition*> by_id{};
    std::vector<MetricFamily> families{};
    alarms::StreamsState state{};

    void streams() {
        auto counts = partitions::counts_by_stream(census.survey);
        std::map<streaming::Id, std::uint64_t> sizes;
        for (const partitions::StreamPtr& stream : census.streams) {
            by_id[stream->id] = stream.get();
            sizes[stream->id] = counts[stream->id].bytes;
        }
        MetricFamily all = gauges("causeway_streams", "Streams of the hub");
        MetricFamily records =
            gauges("causeway_stream_retained_records", "Records in a stream. Labels: stream");
        MetricFamily bytes =
            gauges("causeway_stream_retained_bytes", "Bytes in a stream. Labels: stream");
        MetricFamily appended{"causeway_stream_appended_total",
                              "Records appended to a stream. Labels: stream",
                              MetricType::Counter,
                              {}};
        add_sample(all, by_id.size());
        for (const auto& [id, size] : largest(sizes)) {
            const prometheus::ClientMetric::Label label{"stream", by_id[id]->name};
            add_sample(records, counts[id].retained, {label});
            add_sample(bytes, size, {label});
            add_sample(appended, counts[id].appended, {label});
        }
        families.insert(families.end(), {all, records, bytes, appended});
    }

    void groups() {
        std::map<std::pair<std::string, streaming::Id>, std::uint64_t> of_pairs;
        std::map<std::string, std::uint64_t> of_groups;
        for (const auto& group : census.groups.groups) {
            const std::string name = one_line(group.name);  // a client may choose any bytes
            for (const auto& [id, records] : partitions::lag_by_stream(group, census.survey)) {
                if (by_id.contains(id)) {
                    of_pairs[{name, id}] += records;
                    of_groups[name] += records;
                }
            }
        }
        MetricFamily all = gauges("causeway_consumer_groups", "Consumer groups of the hub");
        MetricFamily lag = gauges(
            "causeway_consumer_group_lag_records",
            "Records of a stream after what a consumer group has committed. Labels: group, stream");
        add_sample(all, census.groups.groups.size());
        for (const auto& [pair, records] : largest(of_pairs)) {
            add_sample(lag, records, {{"group", pair.first}, {"stream", by_id[pair.second]->name}});
        }
        families.insert(families.end(), {all, lag});
        state.lag_of_groups = largest(of_groups);
    }

    void sets(absl::FunctionRef<GroupId(Slot)> owner) {
        for (const streaming::PartitionStatus& partition : census.survey.partitions) {
            const auto found = by_id.find(partition.id.stream);
            if (found != by_id.end() && partition.id.index < found->second->slots.size()) {
                state.bytes_of_sets[owner(found->second->slots[partition.id.index]).value()] +=
                    partition.counts.bytes;
            } else if (found ==
                       by_id.end()) {  // A file's stream is not listed, and is at its home.
                const Slot home(static_cast<std::uint16_t>(partition.id.stream % kSlots));
                state.bytes_of_sets[owner(home).value()] += partition.counts.bytes;
            }
        }
        MetricFamily bytes = gauges("causeway_set_streams_bytes",
                                    "Bytes of the streams and files in a set. Labels: set");
        MetricFamily limit = gauges("causeway_set_streams_limit_bytes",
                                    "limits.streams_bytes_max, or by default the most that one set "
                                    "can get of the disk");
        for (const auto& [set, size] : state.bytes_of_sets) {
            add_sample(bytes, size, {{"set", std::to_string(set)}});
        }
        add_sample(limit, state.set_bytes_max);
        families.insert(families.end(), {bytes, limit});
    }
};

}  // namespace

Figures figures_of(const Census& census, absl::FunctionRef<GroupId(Slot)> owner,
                   std::uint64_t set_bytes_max) {
    Tally tally{census};
    tally.state.set_bytes_max = set_bytes_max;
    tally.streams();
    tally.groups();
    tally.sets(owner);
    return {std::move(tally.state), prometheus::TextSerializer().Serialize(tally.families)};
}

}  // namespace causeway::streamwatch
