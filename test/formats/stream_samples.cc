// What streams of records leave in the log and the store, and send between nodes.
#include <string>
#include <vector>

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/state/partition/consumer_groups.h"
#include "core/state/partition/model.h"
#include "core/store/extent_fields.h"
#include "core/streaming/command.h"
#include "core/streaming/query.h"
#include "test/formats/samples.h"

namespace causeway::formats {
namespace {

template <typename Row>
Sample stream_row_sample(const std::string& name, const Row& row) {
    return {"streams/" + name, [row](std::string& out) { state::RowCodec<Row>::write(row, out); },
            [](const SharedBytes& bytes, std::string* again) {
                Row read{};
                const bool sound = state::read_row(bytes.view(), read);
                if (sound && again != nullptr) {
                    state::RowCodec<Row>::write(read, *again);
                }
                return sound;
            }};
}

Sample extent_sample() {
    const store::Extent extent{300, 1, 2, 3};
    return {"streams/extent", [extent](std::string& out) { flat::write(extent, out); },
            [](const SharedBytes& bytes, std::string* again) {
                store::Extent read;
                const bool sound = flat::read_exactly(bytes.view(), read);
                if (sound && again != nullptr) {
                    flat::write(read, *again);
                }
                return sound;
            }};
}

void add_consumer_group_samples(std::vector<Sample>& all) {
    namespace g = streaming::group;
    const auto command = [&](const std::string& name, const auto& what) {
        all.push_back(command_sample("streams/group-" + name, g::Command{"g", what}));
    };
    const g::Identity who{"m", "i"};
    const g::Profile profile{"c", "h", 300, 1, {{"p", "meta"}}};
    const g::Position position{{300, 1}, 2, "note", 3};
    const g::MemberView member{who, "c", "h", "meta", "share"};
    const g::Refusal full = g::Refusal::kFull;
    const g::Answer answer{full, true, 300, "m", "l", "p", {member}, "share", {full}, {position}};
    const g::Page page{{{"g", g::Phase::kStable, 300, "t", "p", 1, {member}, {position}}}, "h"};
    const state::ConsumerGroupRow row{300, {{g::Phase::kStable, 1, "t", "p", "l", 2, 3}}, 4, 5, 6};
    const state::MemberJoinAndHeartbeatRow attendance{
        state::MemberJoinAndHeartbeatRow::JoinStep::kSynced, 300};
    command("join", g::Join{who, "t", profile, true});
    command("await-join", g::AwaitJoin{who});
    command("sync", g::Sync{who, 300, {{"m", "share"}}});
    command("heartbeat", g::Heartbeat{who, 300});
    command("leave", g::Leave{{who}});
    command("commit", g::Commit{{position}, who, 300});
    command("read-offsets", g::ReadOffsets{false, {{300, 1}}});
    command("erase", g::Erase{});
    all.push_back(record_sample("streams/group-answer", answer));
    all.push_back(record_sample("streams/group-page", page));
    all.push_back(stream_row_sample("group-row", row));
    all.push_back(stream_row_sample("group-attendance", attendance));
    all.push_back(stream_row_sample("group-member", state::MemberRow{"i", profile, "share"}));
    all.push_back(stream_row_sample("group-clock", state::MemberTimeoutClockRow{300, 1, 2}));
}

}  // namespace

void add_stream_samples(std::vector<Sample>& all) {
    namespace s = streaming;
    add_consumer_group_samples(all);
    const auto command = [&](const std::string& name, const s::Command& one) {
        all.push_back(command_sample("streams/" + name, one));
    };
    const auto notice = [&](const std::string& name, const s::Notice& one) {
        all.push_back(record_sample("streams/" + name, one));
    };
    const s::Settings settings{1, true, true, 300, 2, 3, 4, 5, {"a/#"}, "t", 2, {{"n", "v"}}};
    const s::Definition definition{"s", 300, 2, 3, settings, {Slot(700)}};
    const s::PartitionStatus status{{300, 1}, 2, 3, 4, 5, 6, 7, {8, 9, 10, 11, 12, 13}};
    command("define", s::Define{"s", 300, settings});
    command("delete", s::Delete{"s"});
    command("declare-defaults", s::Declare{"s", {}});
    command("new-producer", s::NewProducer{});
    command("append", s::Append{{300, 1}, "batch"});
    command("locate", s::Locate{{300, 1}, 2});
    command("truncate", s::Truncate{{300, 1}, 2});
    command("compact", s::Compact{{300, 1}, {{2, 3, "batch"}}, 4, 5});
    notice("defined", definition);
    notice("erased", s::Erased{"s", 300});
    notice("wanted", s::Wanted{"s"});
    notice("forwarded", s::Forwarded{{{{300, 1}, "s", "batch", {{2, "mark"}}}}});
    notice("crowded", s::Crowded{true});
    all.push_back(record_sample("streams/answer", s::Answer{s::Fault::kFull, 300, 1, 2}));
    all.push_back(record_sample(
        "streams/view",
        s::View{{}, 300, true, {definition}, {status}, {{{}, 1, 2, 3, {4}, {}}}, {}}));
    all.push_back(extent_sample());
    all.push_back(stream_row_sample("batch-row", state::BatchRow{300, 1, 2, true, 3, 4, 5}));
    all.push_back(
        stream_row_sample("partition", state::Partition{status, 14, 15, 16, 17, 18, true}));
    all.push_back(stream_row_sample("producer", state::ProducerRow{300, 1, {{2, 3, 4}}}));
    all.push_back(stream_row_sample(
        "unplaced", state::UndefinedStreamRecordRow{"s", {"k", "t", "c", "b", 300}}));
    all.push_back(stream_row_sample(
        "totals", state::StreamTotalsRow{{status.counts, 1, 2, 3, 4, 5, 6}, {300}}));
    all.push_back(stream_row_sample("partition.moved",
                                    state::Partition{status, 14, 15, 16, 17, 18, true, true}));
    all.push_back(stream_row_sample(
        "totals.moved", state::StreamTotalsRow{{status.counts, 1, 2, 3, 4, 5, 6, 7}, {300}}));

    // From level 21 on.
    command("define.partition-by", s::Define{"s", 0, {.partition_by = s::PartitionBy::kTopic}});
    command("append.first", s::Append{{300, 1}, "batch", true});
    all.push_back(record_sample("streams/view.leaps",
                                s::View{{}, 300, false, {}, {status}, {}, {{{300, 1}, {2, 300}}}}));
    state::Partition leapt{status, 14, 15, 16, 17, 18, false, false, 300};
    leapt.leaps = {{2, 300}};
    all.push_back(stream_row_sample("partition.leapt", leapt));

    // From level 22 on.
    command("declare.left-out",
            s::Declare{"s", {.retention_kind = s::RetentionKind::kWritten}, 300, true});
    notice("awaited", s::Awaited{300, {{1, 2}, true}});
    all.push_back(stream_row_sample("unread", state::UnreadOffsetsRow{{{1, 2}, true}, 300}));
    all.push_back(
        stream_row_sample("batch-row.so-far", state::BatchRow{300, 1, 2, true, 3, 4, 5, 6}));
    all.push_back(stream_row_sample(
        "partition.so-far", state::Partition{status, 14, 15, 16, 17, 18, false, false, 0, 300}));
    all.push_back(stream_row_sample("totals.producer", state::StreamTotalsRow{{}, {}, 300, 1}));
}

}  // namespace causeway::formats
