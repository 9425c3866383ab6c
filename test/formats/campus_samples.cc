// What a set logs and stores for a second campus, and what campuses say to each other.
#include <string>
#include <vector>

#include "cluster/campus/messages.h"
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "test/formats/samples.h"

namespace causeway::formats {
namespace {

template <typename Record>
Sample campus_word(const std::string& name, const Record& record) {
    return {"campus/" + name, [record](std::string& out) { out += encode(record); },
            [](const SharedBytes& bytes, std::string* again) {
                Record read;
                const bool sound = decode(bytes.view(), read);
                if (sound && again != nullptr) {
                    *again += encode(read);
                }
                return sound;
            }};
}

}  // namespace

void add_campus_samples(std::vector<Sample>& all) {
    const Position at{0x8877665544332211, Index(300)};
    const CampusStatus status{true, {1, 2}, at,       {3, Index(4)}, Index(5),  6,
                              7,    true,   Index(8), Index(9),      Index(10), Index(11)};
    const campus::Cut cut{
        "east",     1, 2, 3, 4, {{GroupId(5), Index(300), Slot(6), Index(7), NodeId(8), 9}},
        GroupId(10)};
    const campus::Heartbeat word{"east",
                                 "e:1",
                                 campus::Role::kSealed,
                                 control::SealCause::kFollow,
                                 1,
                                 true,
                                 2,
                                 3,
                                 4,
                                 cut,
                                 {},
                                 campus::Heartbeat::RequestedAction::kResume,
                                 10,
                                 {5},
                                 true,
                                 6,
                                 7,
                                 "content",
                                 {8, 300, "doing", "trouble"}};
    all.push_back(command_sample(
        "campus/order",
        CampusOrder{CampusOrder::Action::kEntries, {1, 2}, at, 3, {4, Index(5)}, "bytes"}));
    all.push_back(flat_sample(
        "campus/row",
        state::CampusRow{status, 12, 13, 14, true,
                         state::CampusRow::TableReplacementPhase::kErasing, "key", 15}));
    all.push_back(flat_sample("campus/grace", state::SessionGraceAfterPromotionRow{1, 300}));
    all.push_back(flat_sample("campus/undone", state::UnappliedCommand{1, 300, {2, 3}}));
    all.push_back(
        campus_word("request", campus::Request{campus::RequestKind::kChunk, NodeId(1), GroupId(2),
                                               3, Index(4), Index(300), 5, true, true, "bytes"}));
    all.push_back(campus_word("request_hold", campus::Request{.apply_hold_ms_max = 300}));
    all.push_back(campus_word("word", word));
    all.push_back(campus_word("word_with_sets", campus::Heartbeat{.sets = {1, cut}}));
    all.push_back(campus_word(
        "status", campus::Status{{"east"}, {"west"}, "west", 300, {"a"}, {"b"}, {"c"}}));
    all.push_back(campus_word("piece", campus::LogOrTablePiece{true, true, 300, "bytes"}));
    all.push_back(campus_word(
        "replicas",
        campus::ReplicaProgressList{
            {{GroupId(1), NodeId(2), Term(3), {NodeId(4)}, true, Index(300), 5, 10, 6, status}}}));
    all.push_back(campus_word(
        "tail",
        campus::TailPage{
            GroupId(1), Index(300), {{Index(2), "entry", "undone"}}, {{3, "stream"}}, {"gap"}}));
}

}  // namespace causeway::formats
