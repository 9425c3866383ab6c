// format_tables FOLDER [--write]: compares the tables in the pages of docs/formats, and those of
// settings and configuration keys in the manual and the console, with the descriptions in the code,
// or writes them anew. Exit status 1: one is stale or has no place.
#include <fstream>
#include <iostream>
#include <map>
#include <sstream>

#include "cluster/campus/message_fields.h"
#include "cluster/control/record_fields.h"
#include "cluster/wire/frame_fields.h"
#include "core/message/command_fields.h"
#include "core/message/content_fields.h"
#include "core/message/device_history.h"
#include "core/message/session_admin_fields.h"
#include "core/message/spread_fields.h"
#include "core/raft/stored_fields.h"
#include "core/shadow/fields.h"
#include "core/state/partition/fields.h"
#include "core/state/partition/group_fields.h"
#include "core/state/queue/fields.h"
#include "core/state/table/campus_rows.h"
#include "core/state/table/chunk_fields.h"
#include "core/state/table/ledger_fields.h"
#include "core/state/table/peer_channel_reserves.h"
#include "core/state/table/row_fields.h"
#include "core/state/table/spread_row.h"
#include "core/store/extent_fields.h"
#include "core/streaming/cursor_fields.h"
#include "core/streaming/settings.h"
#include "core/wal/record_fields.h"
#include "gateway/access/history/lasting.h"
#include "gateway/program/config/known_keys.h"
#include "gateway/queues/client/settings.h"
#include "rules/engine/memory/kept_message_fields.h"
#include "rules/engine/original_fields.h"
#include "test/formats/describer.h"
#include "test/formats/setting_tables.h"

namespace causeway::formats {
namespace {

template <typename T, typename Archive = Describer>
Archive described(auto... more) {
    T record{};
    Archive archive;
    using control::fields;  // A weight is a pair of types from other namespaces.
    fields(archive, record, more...);
    return archive;
}

template <typename T, typename Archive = Describer>
std::string row(const std::string& name, auto... more) {
    return "| " + name + " | " + described<T, Archive>(more...).text() + " |\n";
}

template <typename T>
std::string tagged(const std::string& name) {
    return row<T, TaggedDescriber>(name);
}

std::string records(const std::vector<std::string>& rows) {
    return "| record | fields |\n|---|---|\n" + joined(rows, "");
}

template <typename Archive, typename T>
std::string kind_row(const flat::Kind<T>& kind, std::set<int>& numbers) {
    if (!numbers.insert(kind.number).second) {
        const std::string problem = std::to_string(kind.number) + " is the number of two kinds";
        throw std::logic_error(problem);
    }
    return row<T, Archive>(std::to_string(kind.number) + " " + kind.name);
}

template <typename Archive = Describer, typename... T>
std::string kinds(const std::string& title, const flat::Kinds<T...>& all) {
    std::set<int> numbers;
    return "| " + title + " | fields |\n|---|---|\n" +
           joined({kind_row<Archive, T>(all, numbers)...}, "");
}

std::string state_rows() {
    return records({
        row<state::Meta>("meta"),
        row<state::Stream>("stream"),
        row<state::Session>("session"),
        row<state::Subscription>("subscription"),
        row<state::Item>("item"),
        row<Event>("event, in an item"),
        row<state::ItemMessage>("body"),
        row<state::RetainedRow>("retained"),
        row<state::RetainedExpiryTimerRow>("retained due, without time and topic"),
        row<state::Queue>("queue"),
        row<state::WorkItem>("work", false),
        row<state::Peer>("peer"),
        row<state::RefusedPublishRow>("refused publish"),
        row<state::PublisherFenceRow>("fence"),
        row<state::PublisherFenceAgeRow>("fence, without a client id"),
        row<state::PeerItemRefs>("asked"),
        row<state::WaitingSubscribe>("waiting"),
        row<state::SharedSubscriptionTurnRow>("group"),
        row<state::SharedBacklogRow>("shared backlog"),
        row<state::AudienceRow>("audience"),
        row<state::AudienceMemberRow>("audience member"),
        row<state::AudienceLogRow>("audience log"),
        row<state::FormerOwnerRow>("former owner"),
        row<state::SessionLoginRow>("login"),
        row<state::SessionUserRow>("user"),
        row<state::SessionDeviceRow>("owner"),
        row<state::DeviceRecordRow>("record"),
        row<state::DeviceLastSeenRow>("last seen"),
        row<state::DeviceRecordTotalsRow>("record totals"),
        row<state::LastAlarmAnnouncementRow>("announced"),
        row<state::SplitRow>("split"),
        row<state::MirrorRow>("mirror"),
        row<state::Shortage>("shortage, in an item for another set"),
        row<state::ShortageRow>("shortages"),
        row<state::SpreadRow>("spread"),
        row<state::OwnerAccountRow>("account"),
        row<state::RetainedOrBirthUsageRow>("retainer"),
        row<state::ReserveLoansRow>("reserve"),
    });
}

std::string control_records() {
    return records({
        tagged<control::NewNode>("new node"),
        tagged<control::Node>("node"),
        tagged<control::RemovedNode>("removed node"),
        tagged<std::pair<GroupId, control::Members>>("group"),
        tagged<control::Members>("members"),
        tagged<control::RuleVersion>("rule version"),
        tagged<control::RuleFile>("rule file"),
        tagged<control::Document>("document"),
        tagged<control::Growth>("growth"),
        tagged<control::Splitting>("split"),
        tagged<std::pair<GroupId, std::uint32_t>>("weight"),
        tagged<control::Campus>("campus"),
        tagged<control::CampusCut>("cut"),
        tagged<control::SetInCut>("set in a cut"),
        tagged<control::Newcomer>("newcomer"),
    });
}

std::string campus_words() {
    return records({
        tagged<campus::Request>("request"),
        tagged<campus::Heartbeat>("word"),
        tagged<campus::Status>("status"),
        tagged<campus::LogOrTablePiece>("piece"),
        tagged<campus::ReplicaProgressList>("replicas"),
        tagged<campus::ReplicaProgress>("replica"),
        tagged<campus::TailPage>("tail"),
        tagged<campus::TailPage::Entry>("entry of a tail"),
        tagged<campus::TailPage::AppendedStream>("stream of a tail"),
    });
}

std::string queue_rows() {
    return records({row<state::QueuePartRow>("part"), row<state::QueueJobsRow>("jobs"),
                    row<state::StoredMessage>("stored message"),
                    row<state::DeliveryStatesRow>("marks"), row<state::OrderingKeyRow>("key line"),
                    row<state::TransactionRow>("transaction"),
                    row<state::DedupEntry>("recollection"), row<state::DedupScopeBytes>("tally"),
                    row<state::DedupArrivalNumbers>("range"), row<state::TopicRow>("topic"),
                    row<state::TopicCounts>("topic counts")});
}

std::string consumer_group_records() {
    namespace g = streaming::group;
    return records({row<g::Command>("command"), row<g::Answer>("answer"), row<g::Query>("query"),
                    row<g::Page>("page")});
}

std::string consumer_group_rows() {
    return records({row<state::ConsumerGroupRow>("group"),
                    row<state::MemberTimeoutClockRow>("clock"),
                    row<state::MemberJoinAndHeartbeatRow>("attendance"),
                    row<state::MemberRow>("member"), row<streaming::group::Position>("position")});
}

struct Table {
    std::string page;
    std::string name;
    std::string text;
};

std::string cursor_records() {
    namespace cursor = streaming::cursor;
    return records({row<cursor::Job>("job"), row<cursor::Cursor>("cursor"),
                    row<cursor::Answer>("answer"), row<cursor::Query>("query"),
                    row<cursor::View>("view")});
}

std::string peer_items() {
    return records({row<NumberedPeerItem>("numbered item"), row<PeerItem>("item"),
                    row<Covered>("covered message")});
}

std::string spread_records() {
    return records({row<SpreadNotice>("notice"), row<SpreadView>("view")});
}

std::vector<Table> later_tables() {
    return {
        {"commands.md", "history",
         records({row<DeviceEvent>("device event"), row<history::EventDetails>("its details")})},
        {"commands.md", "erasure", records({row<ErasedSlice>("erased slice")})},
        {"commands.md", "usage", records({row<UsageView>("usage")})},
        {"shadows.md", "records",
         records({row<shadow::Request>("request"), row<shadow::Answer>("answer"),
                  row<shadow::Offer>("offer"), row<shadow::Query>("query"),
                  row<shadow::Search>("search"), row<shadow::SearchSlice>("slice"),
                  row<shadow::Member>("member")})},
        {"shadows.md", "actions", kinds("action", shadow::kRequestKinds)},
        {"shadows.md", "rows",
         records({row<shadow::Totals>("totals"), row<shadow::ShadowRow>("shadow"),
                  row<shadow::CommandRow>("command"), row<shadow::JobRow>("job"),
                  row<shadow::JobDeviceRow>("device of a job")})},
    };
}

std::vector<Table> tables() {
    return {
        {"commands.md", "heads",
         records({row<EntryHead>("entry head"), row<CommandHeader>("command header")})},
        {"commands.md", "commands", kinds("kind", kCommandKinds)},
        {"commands.md", "route output", records({row<RouteOutput>("route output")})},
        {"commands.md", "runs",
         records({row<RunMessage>("message"), row<RunRouted>("routed message")})},
        {"commands.md", "details",
         records({row<OpenAnswer>("open answer"), row<SessionQueues>("session queues"),
                  row<QueueMessage>("queue message"), row<RereadAnswer>("reread answer")})},
        {"commands.md", "steering",
         records({row<session_admin::Command>("command"), row<session_admin::Answer>("answer"),
                  row<session_admin::Query>("query"), row<session_admin::View>("view")})},
        {"commands.md", "peer items", peer_items()},
        {"commands.md", "spreading", spread_records()},
        {"state.md", "rows", state_rows()},
        {"queues.md", "actions", kinds("action", mq::kActionKinds)},
        {"queues.md", "records",
         records({row<mq::Command>("command"), row<mq::Answer>("answer"),
                  row<mq::Held>("held message"), row<mq::Attempt>("attempt"),
                  row<mq::Query>("query"), row<mq::View>("view")})},
        {"queues.md", "rows", queue_rows()},
        {"rule-state.md", "messages",
         records({row<keyed::Observation>("observation"), row<keyed::DeferredRun>("recall"),
                  row<rules::KeptMessage>("kept message"), row<rules::Original>("original")})},
        {"rule-state.md", "rows",
         records({row<state::RuleStateRow>("kept rule"), row<state::RuleKeyRow>("kept key"),
                  row<keyed::KeyState>("row")})},
        {"rule-state.md", "reading",
         records({row<keyed::RuleStateQuery>("query"), row<keyed::RuleStateView>("view")})},
        {"streams.md", "actions", kinds("action", streaming::kActionKinds)},
        {"streams.md", "notices", kinds("notice", streaming::kNoticeKinds)},
        {"streams.md", "queries", kinds("query", streaming::kQueryKinds)},
        {"streams.md", "answers",
         records({row<streaming::Answer>("answer to a command"), row<streaming::View>("view")})},
        {"streams.md", "rows",
         records({row<state::StreamTotalsRow>("totals"), row<state::UnreadOffsetsRow>("unread"),
                  row<state::Partition>("partition"), row<state::ProducerRow>("producer"),
                  row<state::UndefinedStreamRecordRow>("unplaced record"),
                  row<state::BatchRow>("batch index")})},
        {"consumer-groups.md", "records", consumer_group_records()},
        {"consumer-groups.md", "actions", kinds("action", streaming::group::kActionKinds)},
        {"consumer-groups.md", "rows", consumer_group_rows()},
        {"cursors.md", "actions", kinds("action", streaming::cursor::kCursorKinds)},
        {"cursors.md", "records", cursor_records()},
        {"snapshot.md", "chunk",
         records(
             {row<state::SnapshotChunkHeader>("head"), row<state::SnapshotChunkRow>("record")})},
        {"segments.md", "extent", records({row<store::Extent>("extent")})},
        {"snapshot.md", "origin", records({row<raft::SnapshotMeta>("origin")})},
        {"wal.md", "header",
         "| offset | field |\n|---|---|\n" +
             described<wal::RecordHeader>(wal::Checksums{}).rows_with_offsets()},
        {"wal.md", "payloads",
         records({row<wal::SegmentHead>("segment"), row<raft::HardState>("hard state"),
                  row<raft::Configuration>("configuration"), row<wal::GroupHead>("group head")})},
        {"wire.md", "frames", kinds("type", wire::kFrameKinds)},
        {"wire.md", "raft messages", kinds("raft kind", raft::kMessageKinds)},
        {"control.md", "commands", kinds<TaggedDescriber>("kind", control::kControlCommandKinds)},
        {"control.md", "records", control_records()},
        {"control.md", "snapshot", records({tagged<control::Model>("snapshot")})},
        {"campus.md", "rows",
         records({row<state::CampusRow>("campus"),
                  row<state::SessionGraceAfterPromotionRow>("grace"),
                  row<state::UnappliedCommand>("undone")})},
        {"campus.md", "words", campus_words()},
    };
}

std::vector<Table> setting_tables() {
    const std::string console = "../../gateway/admin/console/web/src/hub/settings.ts";
    queues::Definition queue;
    streaming::Settings stream;
    return {{"../reference/queue-api.md", "settings", manual_table(table_of(queue))},
            {"../reference/stream-api.md", "settings", manual_table(table_of(stream))},
            {"../rules/postgresql.md", "postgres", sink_table("postgres")},
            {"../rules/mysql.md", "mysql", sink_table("mysql")},
            {"../rules/kafka.md", "kafka", sink_table("kafka")},
            {"../rules/mqtt-bridge.md", "mqtt", sink_table("mqtt")},
            {"../rules/influxdb.md", "influxdb", sink_table("influxdb")},
            {"../rules/s3.md", "s3", sink_table("s3")},
            {console, "queue", console_table(table_of(queue))},
            {console, "stream", console_table(table_of(stream))}};
}

std::vector<Table> configuration_tables() {
    const root::KnownKeys keys;
    std::map<std::string, std::string> rows;
    for (const root::KeyDescription& one : keys.descriptions()) {
        absl::StrAppend(&rows[one.table], "| `", one.key, "` | ", one.usual, " | ", one.values,
                        " | ", one.meaning, " |\n");
    }
    std::vector<Table> all;
    all.reserve(rows.size());
    for (const auto& [name, text] : rows) {
        all.push_back({"../reference/configuration.md", name,
                       "| key | default | values | meaning |\n|---|---|---|---|\n" + text});
    }
    return all;
}

// Whether the page has the table as it should be, afterwards.
bool visit(const std::string& folder, const Table& table, bool write) {
    const std::string path = folder + "/" + table.page;
    std::ostringstream read;
    read << std::ifstream(path).rdbuf();
    std::string page = read.str();
    const std::string begin = "<!-- format_tables: " + table.name + " -->\n";
    const std::string end = "<!-- end -->\n";
    const std::size_t from = page.find(begin);
    const std::size_t to = page.find(end, from);
    if (to == std::string::npos) {
        std::cerr << path << " has no place for a table: add the lines\n" << begin << end;
        return false;
    }
    const std::string wanted = begin + table.text;
    if (page.compare(from, to - from, wanted) == 0) {
        return true;
    }
    if (!write) {
        std::cerr << path << ": the table '" << table.name
                  << "' is not what the code describes: run this program again with --write\n";
        return false;
    }
    if (!(std::ofstream(path) << page.replace(from, to - from, wanted) << std::flush)) {
        std::cerr << path << " cannot be written\n";
        return false;
    }
    return true;
}

}  // namespace
}  // namespace causeway::formats

int main(int argc, char** argv) try {
    const bool write = argc == 3 && std::string_view(argv[2]) == "--write";
    if (argc != 2 && !write) {
        std::cerr << "usage: format_tables docs/formats [--write]\n";
        return 2;
    }
    bool fresh = true;
    for (const auto& some :
         {causeway::formats::tables(), causeway::formats::later_tables(),
          causeway::formats::setting_tables(), causeway::formats::configuration_tables()}) {
        for (const auto& table : some) {
            fresh = causeway::formats::visit(argv[1], table, write) && fresh;
        }
    }
    return fresh ? 0 : 1;
} catch (const std::exception& error) {
    std::cerr << "a description cannot be read back: " << error.what() << '\n';
    return 1;
}
