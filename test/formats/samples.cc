// Within a sample, fields of one type differ, so that two that change places change its bytes.
#include "test/formats/samples.h"

#include <memory>
#include <utility>

#include "cluster/control/machine.h"
#include "cluster/wire/codec.h"
#include "core/message/command_parts.h"
#include "core/message/reread.h"
#include "core/message/session_admin.h"
#include "core/message/session_queues.h"
#include "core/replica/replica.h"
#include "core/replica/snapshot_install.h"
#include "core/state/queue/model.h"
#include "core/state/table/interests.h"
#include "core/state/table/queues.h"
#include "core/state/table/rows.h"
#include "core/state/table/session.h"
#include "core/state/table/snapshot.h"
#include "core/state/table/streams.h"
#include "core/state/table/work.h"
#include "core/wal/format.h"

namespace causeway::formats {
namespace {

using Samples = std::vector<Sample>;

constexpr std::uint64_t kTime = 1'700'000'000'123;
constexpr std::uint64_t kNonce = 0x8877665544332211;
constexpr std::string_view kBody =
    R"({"temperature":21.5,"humidity":40,"battery":3.71,"door":"closed"})";
constexpr CommandHeader kHeader{{}, 7, 70'000, 3};

// write(value, out) and read(bytes, value) are the codec.
template <typename T>
void add(Samples& all, const char* name, T value, const auto& write, const auto& read) {
    const auto kept = std::make_shared<T>(std::move(value));
    all.push_back({name, [=](std::string& out) { write(*kept, out); },
                   [=](const SharedBytes& bytes, std::string* again) {
                       T got{};
                       const bool sound = read(bytes.view(), got);
                       if (sound && again != nullptr) {
                           write(got, *again);
                       }
                       return sound;
                   }});
}

// For a decoder that returns an optional.
auto unwrapped(auto decode) {
    return [=](std::string_view bytes, auto& out) {
        auto got = decode(bytes);
        if (got) {
            out = std::move(*got);
        }
        return got.has_value();
    };
}

// For a decoder that takes a ByteReader.
auto from_front(auto decode) {
    return [=](std::string_view bytes, auto& out) {
        ByteReader in(bytes);
        return decode(in, out);
    };
}

template <typename T>
void plain(Samples& all, const char* name, T value) {
    add(
        all, name, std::move(value), [](const T& v, std::string& out) { encode(v, out); },
        [](std::string_view in, T& v) { return decode(in, v); });
}

void encode(const CommandHeader&, const GatewayDown& down, std::string& out) {
    encode_gateway_down(down.stream, out);
}
void encode(const CommandHeader& header, const LeaderStep& step, std::string& out) {
    encode_step(header.seq, out, step.quiet);
}

template <typename T>
void command(Samples& all, const char* name, T value) {
    add(
        all, name, std::pair(kHeader, std::move(value)),
        [](const auto& v, std::string& out) { encode(v.first, v.second, out); },
        from_front([](ByteReader& in, auto& v) {
            return decode_header(in, v.first) && decode(in, v.second);
        }));
}

void add_publishes(Samples& all) {
    command(all, "command/publish",
            Publish{300, "plant/dev7", "plant/dev7/up", kBody, 0, 0, 1, false, false, "", 0, "user",
                    "127.0.0.1"});
    command(all, "command/publish_device",
            Publish{1, "c", "t", "b", 0, 0, 1, false, false, "", 0, "", "", false, "facts"});
    command(all, "command/publish_tags",
            Publish{1,
                    "c",
                    "t",
                    "b",
                    60,
                    513,
                    2,
                    true,
                    false,
                    "outputs",
                    300,
                    "u",
                    "",
                    false,
                    "",
                    {"groups"}});
    command(all, "command/publish_outputs_only",
            Publish{0, "c", "t", "b", 0, 0, 0, false, true, "o", 0, "", ""});
}

void add_state_limits(Samples& all) {
    command(all, "command/limits_level_0", StateLimits{});
    command(all, "command/limits_level_5",
            StateLimits{2,
                        3,
                        4,
                        StateLimits{}.session_abandoned_after_s,
                        {5, 6},
                        {7, 8},
                        {9, 10},
                        {11, 12},
                        {13, 14},
                        15,
                        16,
                        {17, 18},
                        19,
                        5,
                        20});
    command(all, "command/limits_level_22",
            StateLimits{.session_abandoned_after_s = 300, .level = 22, .inboxes_yield = false});
    command(all, "command/limits_level_12",
            StateLimits{.level = 12, .wills_skip_rules = true, .cover_bytes_max = 300});
    command(all, "command/limits_level_21",
            StateLimits{.peer = {.unfolded_filters_max = 300},
                        .level = 21,
                        .disk_low = true,
                        .parked_bytes_max = 301,
                        .queues_bytes_max = 302});
}

void add_commands(Samples& all) {
    command(all, "command/hello", Hello{1, 2, 300, kNonce});
    command(all, "command/gateway_down", GatewayDown{300});
    command(all, "command/open", Open{"plant/dev7", "user", kNonce, 3600, 20, true, {}});
    command(all, "command/open_will",
            Open{"c", "u", 1, 2, 3, false, WillView{"t", "b", 4, 5, 2, true}});
    command(all, "command/open_host", Open{"c", "u", 1, 2, 3, false, {}, "127.0.0.1"});
    command(all, "command/close", Close{300, CloseReason::kLost, {}});
    command(all, "command/close_expiry", Close{300, CloseReason::kNormal, kNeverExpires});
    add_publishes(all);
    command(all, "command/release", Release{300, 513});
    command(all, "command/subscribe",
            Subscribe{300, {{"a/+", 400, 1, true, false, 2}, {"b/#", 0, 2, false, true, 1}}});
    command(all, "command/unsubscribe", Unsubscribe{300, {"a/+", "b/#"}});
    command(all, "command/ack", Ack{{{300, 1, 2}, {301, 70'000, 70'009}}});
    command(all, "command/received", Received{300, 2});
    command(all, "command/step", LeaderStep{false});
    command(all, "command/step_quiet", LeaderStep{true});
    command(all, "command/self_publish", SelfPublish{300, "outputs", 2});
    command(all, "command/queue_declare", QueueDeclare{"q", 1000, 1ULL << 33, 3, 4, 5, "dead"});
    command(all, "command/queue_send", QueueSend{"q", "key", kBody, 300});
    command(all, "command/queue_receive", QueueReceive{"q", 10, 300});
    command(all, "command/queue_ack", QueueAck{"q", {{1, 2}, {300, 400}}});
    command(all, "command/outbox_done", OutboxDone{"sink", 300, true, "why", "dead"});
    command(all, "command/outbox_done_range", OutboxDone{"sink", 300, true, "", "", 1'023});
    command(all, "command/outbox_done_parked",
            OutboxDone{"sink", 300, false, "why", "", 0, OutboxDone::Fate::kParked});
    command(all, "command/refused", Refused{ResultCode::kStale});
    command(all, "command/refused_publish", Refused{ResultCode::kQuotaExceeded, 300, 513, kNonce});
    command(all, "command/refused_marked",
            Refused{ResultCode::kQuotaExceeded, 300, 0, kNonce, {1, 2, 3, true}});
    command(all, "command/publish_resent",
            Publish{300, "c", "t", "b", 0, 513, 1, false, false, "", 0, "u", "h", true});
    add_state_limits(all);
    SetLayout layout{GroupId(2), SlotMap::even(GroupId(1), 1)};
    layout.slots.assign(Slot(500), GroupId(2));
    command(all, "command/layout", layout);
    command(all, "command/peer_items", PeerItems{GroupId(2), 300, "items"});
    command(all, "command/peer_acked", PeerAcked{GroupId(2), 300});
    command(all, "command/record_put", RecordPut{"key", 300, "value"});
    command(all, "command/record_delete", RecordDelete{"key", kAnyRevision});
    command(all, "command/announce", Announce{kTime, true, "$SYS/alarms/disk/n", "body"});
    add(
        all, "command/entry_head", EntryHead{kTime},
        [](EntryHead v, std::string& out) { begin_entry(v.time, out); },
        from_front([](ByteReader& in, EntryHead& v) { return decode(in, v); }));
}

void add_contents(Samples& all) {
    add(all, "content/route_queue",
        RouteOutput{RouteKind::kQueue, "q", "key", kBody, 300, 0, false, "tags"},
        append_route_output, from_front(next_route_output));
    add(all, "content/route_republish",
        RouteOutput{RouteKind::kRepublish, "t", "", "b", 0, 2, true, ""}, append_route_output,
        from_front(next_route_output));
    add(all, "content/queue_message",
        QueueMessage{1, 2, kTime, 4, 5, 6, "key", "t", "c", "why", "tags", kBody},
        append_queue_message, from_front(next_queue_message));
    plain(all, "content/open_answer", OpenAnswer{300, 3600, true});
    plain(all, "content/reread_answer", RereadAnswer{3, {{2, true, {7}, 300, "t", "body"}}});
    plain(all, "content/event",
          Event{EventKind::kRuleFailed, 0, "", 300, "u", "why", true, false, 60, "", "", "from", 2,
                true, "q", false, "dead", "key"});
    plain(all, "content/event_host",
          Event{EventKind::kClientDisconnected, 0, "", 1, "u", "lost", false, false, 0, "", "", "",
                0, false, "", false, "", "", "127.0.0.1"});
    plain(all, "content/event_flags",
          Event{EventKind::kClientConnack, 0, "", 1, "", "", true, false, 0, "", "", "", 1, false,
                "", true, "", ""});
    unsigned kind = 0;
    for (const char* name : {"content/peer_message", "content/peer_publish",
                             "content/peer_interest", "content/peer_no_interest",
                             "content/peer_ask", "content/peer_retained", "content/peer_group"}) {
        ++kind;
        plain(all, name,
              PeerItem{static_cast<PeerItemKind>(kind),
                       "a/b",
                       "body",
                       "c",
                       kTime,
                       300,
                       2,
                       kind == 1,
                       {kind == 2},
                       kind == 6,
                       kind == 7,
                       "a/+",
                       kind == 2 ? 0U : 400U});
    }
    plain(all, "content/peer_publish_replayed",
          PeerItem{PeerItemKind::kPublish,
                   "a/b",
                   "body",
                   "c",
                   0,
                   0,
                   0,
                   false,
                   {},
                   false,
                   false,
                   "",
                   kTime});
    Publish publish;
    publish.topic = "t";
    publish.first_at = kTime;
    command(all, "command/publish_replayed", publish);
    add(
        all, "content/numbered_item", std::pair<std::uint64_t, std::string_view>(300, "item"),
        [](const auto& v, std::string& out) { append_peer_item(v.first, v.second, out); },
        from_front([](ByteReader& in, auto& v) { return next_peer_item(in, v.first, v.second); }));
}

void add_sessions(Samples& all) {
    const auto session = [](bool attached, bool present) {
        state::Session made;
        made.client_id = "plant/dev7";
        made.epoch = 300;
        made.stream = 2;
        made.nonce = kNonce;
        made.expiry_s = 3600;
        made.connection.receive_maximum = 20;
        made.connection.attached = attached;
        made.connection.present = present;
        made.connection.direct = !attached;
        made.expires_at = kTime;
        made.will_at = 5;
        return made;
    };
    plain(all, "row/session", session(false, false));
    state::Session full = session(true, false);
    full.inbox = std::make_unique<state::Inbox>(state::Inbox{300, 200, 250, 0, 0, {}});
    plain(all, "row/session_inbox", std::exchange(full, session(true, true)));
    full.inbox = std::make_unique<state::Inbox>(
        state::Inbox{9, 7, 8, 0, 0, {}, 0, 0, 0, 6, 5, 4, 0, 0, 0, true});
    full.will = std::make_unique<state::Will>(state::Will{"t", "b", 10, 11, 2, true});
    full.incoming = {1, 513};
    plain(all, "row/session_all", std::move(full));
    state::Session logged_in = session(true, false);
    logged_in.login.has_row = true;
    plain(all, "row/session_login", std::move(logged_in));
    for (const bool has_inbox : {false, true}) {
        state::Session lowered = session(true, false);
        lowered.lowered = true;
        lowered.inbox = has_inbox ? std::make_unique<state::Inbox>() : nullptr;
        plain(all, has_inbox ? "row/session_lowered_inbox" : "row/session_lowered",
              std::move(lowered));
    }
    state::Session owned = session(true, false);
    owned.identity = 0x0102030405060708;
    owned.login.by_own_name = true;
    plain(all, "row/session_identity", std::move(owned));
    plain(all, "row/login", state::SessionLoginRow{"user", "127.0.0.1"});
    plain(all, "row/subscription", state::Subscription{"", 300, 1, true, false, 0});
    plain(all, "row/subscription_waiting", state::Subscription{"", 0, 2, false, true, 300});
}

void add_items(Samples& all) {
    state::Item item;
    item.message = {"plant/dev7/up", "plant/dev7", kBody, kTime};
    item.qos = 1;
    plain(all, "row/item", item);
    plain(all, "row/body", item.message);
    plain(all, "row/item_shared",
          state::Item{
              {}, {}, 300, 400, 0, 2, false, true, {1, 500}, "$share/g/t", false, "", false, {}});
    state::Item share;
    share.body_id = 300;
    share.body_bytes = 400;
    share.body_share = 4;
    plain(all, "row/item_with_share", share);
    const state::ItemMessage message{"t", "c", "b", 0};
    const state::QueueItemFields queued{"key", "tags", "why", kTime, 2, 3, 4, 5};
    plain(all, "row/item_queued",
          state::Item{queued, message, 0, 0, 0, 0, true, false, {}, "", true, "", false, {}});
    const state::QueueItemFields tagged{"", "tags", ""};
    plain(all, "row/item_self",
          state::Item{tagged, message, 0, 0, 0, 0, false, false, {}, "", false, "event", true, {}});
}

void add_rows(Samples& all) {
    const state::Counters counters{{1, 2, 3, 4, 5, 29},
                                   {6, 7, 8, 9, 10},
                                   11,
                                   12,
                                   13,
                                   14,
                                   15,
                                   16,
                                   17,
                                   18,
                                   19,
                                   {20, 21, 22, 23, 24, 25, 26},
                                   27,
                                   28,
                                   30};
    plain(all, "row/meta", state::Meta{kTime, 2, 3, 4, 5, 6, 7, 8, {}, counters});
    plain(all, "row/stream",
          state::Stream{0, 1, 2, 3, 4, 70'000, kTime, {{300, ResultCode::kStale, kNonce}}});
    plain(all, "row/queue",
          state::Queue{
              1,     {}, "", 70'000, 3,     4, 5, 6, 7, 8, 9, 10, {11, 12, 13, 14, 15, "dead"},
              kTime, {}, {}, {},     false, 0, {}});
    state::Queue outbox;
    outbox.awaits = GroupId(2);
    outbox.heirs = {{GroupId(300), 70'000, 5}};
    plain(all, "row/queue_of_a_half", outbox);
    plain(all, "row/peer", state::Peer{{}, 1, 70'000, 3, 4, 5, 6, 7, 8, 9});
    const state::PeerItemRefs asked{{GroupId(2), 300}, {GroupId(3), 4}};
    plain(all, "row/asked", asked);
    plain(all, "row/waiting",
          state::WaitingSubscribe{0, 1, kNonce, 3, 4, kTime, "ab", {{1, "a/+", asked}}});
    plain(all, "row/refused", state::RefusedPublishRow{300, 1, 2, kNonce, true});
    plain(all, "row/fence", state::PublisherFenceRow{300, kTime});
    plain(all, "row/fence_leader", state::PublisherFenceAgeRow{kTime});
    plain(all, "row/former_owner", state::FormerOwnerRow{300, 2, kTime});
    plain(all, "row/group", state::SharedSubscriptionTurnRow{1ULL << 63 | 2});
    plain(all, "row/record", state::DeviceRecordRow{300, "value"});
    plain(all, "row/record_totals", state::DeviceRecordTotalsRow{300, 2, 70'000});
    plain(all, "row/retained", state::RetainedRow{kBody, "c", kTime, 1});
    plain(all, "row/retained_timer", state::RetainedExpiryTimerRow{kTime});
    plain(all, "row/announced", state::LastAlarmAnnouncementRow{kTime});
    state::SplitRow split;
    split.reset_for_split(SplitStage::kHalf, GroupId(2), GroupId(300), true);
    split.phase_cursor = "c";
    split.command_channels_on_old_layout = {1, 300};
    split.observers = {{GroupId(1), 2, 3, 300, true}};
    plain(all, "row/split", split);
    plain(all, "row/mirror", state::MirrorRow{GroupId(2), Index(300)});
    all.push_back(command_sample(
        "split/divide", Split{Split::Action::kDivide, GroupId(1), GroupId(2), Index(300)}));
    all.push_back(command_sample("split/follow", Follow{Index(300), "entry"}));
    for (const bool parked : {false, true}) {
        const state::WorkItem work{0,
                                   state::WorkItem::Kind::kPeerReplay,
                                   300,
                                   2,
                                   "a/+",
                                   "a/b",
                                   3,
                                   1,
                                   GroupId(parked ? 4 : 0)};
        add(
            all, parked ? "row/work_parked" : "row/work", std::pair(work, parked),
            [](const auto& v, std::string& out) { state::encode(v.first, v.second, out); },
            [](std::string_view in, auto& v) { return decode(in, v.first, v.second); });
    }
}

raft::SnapshotMeta origin() {
    return {Index(70'000), Term(5), {{NodeId(1), NodeId(2)}, {NodeId(3)}}};
}

void add_stored(Samples& all) {
    const auto write_batch = [buffer = std::make_shared<wal::RecordBuffer>()](
                                 const wal::RecordView& v, std::string& out) {
        buffer->clear();
        put_record(*buffer, v.header, v.payload);
        put_record(*buffer, v.header, {});
        wal::seal(buffer->data(), buffer->size(), v.header.batch, v.header.lsn, kNonce);
        out.append(buffer->view());
    };
    add(all, "stored/wal_batch",
        wal::RecordView{{0, 1, 2, 3, 4, 5, 6, 0, wal::Kind::kCopy, false, 7}, kBody}, write_batch,
        unwrapped([](std::string_view in) { return wal::decode_record(in, kNonce); }));
    add(
        all, "stored/segment", wal::SegmentHead{1, 2, kNonce, 4096},
        [](const auto& v, std::string& out) { out += encode_segment_head(v); },
        unwrapped(wal::decode_segment_head));
    add(
        all, "stored/hard_state", raft::HardState{Term(1), NodeId(2), Index(3)},
        [](const auto& v, std::string& out) { out += replica::encode_hard_state(v); },
        replica::decode_hard_state);
    add(
        all, "stored/configuration", origin().configuration,
        [](const auto& v, std::string& out) { out += raft::encode(v).view(); },
        unwrapped(raft::decode_configuration));
    add(
        all, "stored/origin", origin(),
        [](const auto& v, std::string& out) { out += replica::encode(v); },
        unwrapped(replica::decode_snapshot_meta));
    using Pairs = std::vector<std::pair<std::string_view, std::string_view>>;
    add(
        all, "stored/chunk", Pairs{{"a", kBody}, {"b", ""}},
        [](const Pairs& v, std::string& out) {
            state::ChunkWriter writer(out, 0, 1024);
            for (const auto& [key, value] : v) {
                writer.add(key, value);
            }
            writer.seal();
        },
        [](std::string_view in, Pairs& v) {
            const auto take = [&](std::string_view key, std::string_view value) {
                v.emplace_back(key, value);
            };
            return state::ChunkSequence().take(in, take).has_value();
        });
}

bool read_frame(const SharedBytes& bytes, std::string* again) {
    ByteReader head(bytes.view());
    head.u32();
    const auto got = wire::decode(head.u8(), bytes.slice(wire::kFrameHeadBytes));
    if (got && again != nullptr) {
        append(*got, *again);
    }
    return got.has_value();
}

void frame(Samples& all, const char* name, const wire::Frame& value) {
    all.push_back({name, [value](std::string& out) { append(value, out); }, read_frame});
}

void add_raft_frames(Samples& all) {
    const auto message = [&](const char* name, const decltype(raft::Message::body)& body) {
        frame(all, name, wire::RaftFrame{GroupId(1), {NodeId(2), NodeId(3), Term(4), body}});
    };
    const raft::Entry entry{Term(6), Index(70'001), raft::EntryKind::kCommand,
                            SharedBytes::copy(kBody)};
    message("frame/vote_request", raft::VoteRequest{Index(300), Term(5), true, false});
    message("frame/vote_response", raft::VoteResponse{false, true});
    message("frame/append_request",
            raft::AppendRequest{Index(70'000), Term(5), Index(69'999), {entry}});
    message("frame/append_response",
            raft::AppendResponse{Index(70'000), true, Index(300), Term(5)});
    message("frame/heartbeat", raft::Heartbeat{});
    message("frame/heartbeat_response", raft::HeartbeatResponse{Index(300)});
    message("frame/install_snapshot", raft::InstallSnapshot{origin()});
    message("frame/timeout_now", raft::TimeoutNow{});
}

void add_frames(Samples& all) {
    const GroupId set(1);
    const SharedBytes body = SharedBytes::copy(kBody);
    frame(all, "frame/snapshot_chunk", wire::SnapshotChunk{set, origin(), 300, 2, true, body});
    frame(all, "frame/snapshot_ack", wire::SnapshotAck{set, 300, 2, true});
    frame(all, "frame/open_stream", wire::OpenStream{set, 2, 3});
    frame(all, "frame/attach_stream", wire::AttachStream{set, 2, 3, 4, Index(300)});
    frame(all, "frame/commands", wire::Commands{set, 2, 3, 4, std::string(kBody), "unlogged"});
    frame(all, "frame/stream_opened", wire::StreamOpened{set, 2, 3, 4, Index(300)});
    frame(all, "frame/welcome", wire::Welcome{set, 2, 3, 300});
    frame(all, "frame/stream_refused",
          wire::StreamRefused{set, 4, 3, wire::StreamRefused::Reason::kDead, NodeId(5)});
    StreamOutputs outputs;
    outputs.stream = 4;
    outputs.time = kTime;
    outputs.results = {{70'000, ResultCode::kOk, ""}, {70'001, ResultCode::kConflict, "detail"}};
    outputs.messages = {{SharedBytes::copy("a/b"), body, 5}};
    outputs.deliveries = {{kNonce, 300, 6, 0, 1, true, false, false, {7, 400}},
                          {1, 2, 3, 0, 2, false, true, false, {}},
                          {1, 2, 4, 9, 0, false, false, true, {}}};
    outputs.takeovers = {{8, 9}};
    outputs.settled = {{10, 11, 12, "late"}};
    outputs.unlogged_bytes_done = 13;
    outputs.dead = true;
    frame(all, "frame/stream_news", wire::StreamNews{set, 2, 3, Index(300), outputs, 14});
    StreamOutputs told;
    told.level = 21;
    frame(all, "frame/stream_news_level", wire::StreamNews{set, 2, 3, Index(300), told, 0});
    frame(all, "frame/ping", wire::Ping{kTime, {{set, Term(2), Index(300)}}});
    frame(all, "frame/peer_items", wire::PeerItems{set, GroupId(2), 300, "items", Term(3)});
    frame(all, "frame/peer_items_cover", wire::PeerItems{set, GroupId(2), 0, {}, Term(3), 300});
    frame(all, "frame/peer_items_ahead",
          wire::PeerItems{set, GroupId(2), 1, "items", Term(3), 0, true});
    frame(all, "frame/peer_items_batched",
          wire::PeerItems{set, GroupId(2), 1, "items", Term(3), 0, false, true});
    frame(all, "frame/commands_batched",
          wire::Commands{set, 2, 3, 4, std::string(kBody), {}, true});
    frame(all, "frame/peer_items_ack_behind", wire::PeerItemsAck{set, GroupId(2), 300, true});
    frame(all, "frame/peer_items_ack", wire::PeerItemsAck{set, GroupId(2), 300});
    frame(all, "frame/call", wire::Call{300, "method", "body"});
    frame(all, "frame/reply", wire::Reply{300, true, "body"});
    frame(all, "frame/queues_ready", wire::QueuesReady{{"a", "b", "c"}});
    frame(all, "frame/read_records", wire::ReadRecords{set, 2, 3, 4, {"key", true, "after", 300}});
    frame(all, "frame/records_read",
          wire::RecordsRead{set, 2, 3, 4, {Index(300), true, {{"key", 5, "value"}}}});
    frame(all, "frame/records_changed", wire::RecordsChanged{set, Index(300), {"a", "b", "c"}});
    told.child = GroupId(5);
    frame(all, "frame/stream_news_child", wire::StreamNews{set, 2, 3, Index(300), told, 0});
    frame(all, "frame/stream_opened_layout", wire::StreamOpened{set, 2, 3, 4, Index(300), 6, "l"});
    frame(all, "frame/fetch_entries", wire::FetchEntries{set, told.child, Index(300), Index(7)});
    frame(all, "frame/parent_entries", wire::ParentEntries{set, Index(300), {}, {body, {}}});
    frame(all, "frame/slow_entries", wire::SlowEntries{set, 700});
    StreamOutputs leapt;
    leapt.level = 21;
    leapt.spread = "a/b";
    frame(all, "frame/stream_news_spread", wire::StreamNews{set, 2, 3, Index(300), leapt, 0});
    frame(all, "frame/stream_opened_spread",
          wire::StreamOpened{set, 2, 3, 4, Index(300), 6, "l", {"a/b", "c"}});
}

void add_control(Samples& all) {
    control::Machine machine;
    const auto apply = [&](const char* name, const control::Command& one) {
        add(
            all, name, one, [](const auto& v, std::string& out) { out += control::encode(v); },
            unwrapped(control::decode_command));
        machine.apply(machine.model().applied.next(), control::encode(one));
    };
    const auto snapshot = [&](const char* name) {
        add(
            all, name, machine, [](const auto& v, std::string& out) { out += v.snapshot(); },
            [](std::string_view in, auto& v) { return v.restore(in); });
    };
    const std::string unknown = "\x63\x01?";
    const control::NewNode first{"0123456789abcdef", "one", "one:1", {true, true}, unknown};
    apply("control/create_cluster", control::CreateCluster{"cluster", 2, 1, {first}});
    apply("control/add_node",
          control::AddNode{{"fedcba9876543210", "two", "two:2", {true, false}, ""}});
    apply("control/update_node", control::UpdateNode{NodeId(2), "two:3", 0});
    apply("control/update_node_itself", control::UpdateNode{NodeId(1), "one:3", 300});
    apply("control/drain_node", control::DrainNode{NodeId(2), true});
    apply("control/set_members",
          control::SetMembers{GroupId(1), {Index(300), {NodeId(1)}, {NodeId(2)}}});
    apply("control/set_voters", control::SetMembers{GroupId(1), {Index(301), {NodeId(1)}, {}}});
    apply("control/remove_node", control::RemoveNode{NodeId(2)});
    apply("control/put_rules",
          control::PutRules{{1, {{"a.sql", "text"}}, "author", "comment", kTime, unknown}});
    apply("control/activate_rules", control::ActivateRules{1});
    machine.apply(machine.model().applied.next(), "");  // the entry of a new leader
    apply("control/put_document",
          control::PutDocument{"kind", "name", control::kAnyDocument, "text"});
    apply("control/delete_document", control::DeleteDocument{"kind", "other", 300});
    snapshot("control/snapshot");
    apply("control/create_cluster_level_5", control::CreateCluster{"other", 4, 3, {first}, 5});
    apply("control/raise_level", control::RaiseLevel{5, false});
    snapshot("control/snapshot_level_5");
    apply("control/reseal_rules", control::ResealRules{1, {{"a.sql", "sealed"}}});
    using To = control::AdvanceSplit::To;
    apply("control/raise_level_12", control::RaiseLevel{12, true});
    apply("control/grow", control::Grow{6, 1'000'000, GroupId(2)});
    apply("control/raise_voters", control::RaiseVoters{5});
    apply("control/set_weights", control::SetWeights{{{GroupId(2), 7}}});
    apply("control/begin_split",
          control::BeginSplit{GroupId(2), GroupId(300), NodeId(1), {NodeId(1)}});
    apply("control/advance_split",
          control::AdvanceSplit{GroupId(300), To::kGivingUp, control::GiveUp::kDiskFull});
    snapshot("control/snapshot_growth");
    apply("control/cancel_growth", control::CancelGrowth{});
    control::Campus campus{0, 2, control::CampusRole::kFirst, {}, 3, true, kNonce, "west", "w:1"};
    campus.cut = {"east", 4, 5, kTime, 6, {{GroupId(1), Index(300), Slot(7)}}, GroupId(8)};
    campus.newcomers = {{GroupId(301), NodeId(1)}};
    apply("control/set_campus", control::SetCampus{campus});
    apply("control/adopt", control::Adopt{"command"});
    snapshot("control/snapshot_level_12");
    apply("control/raise_level_21", control::RaiseLevel{21, true});
    apply("control/set_zone", control::SetZone{NodeId(1), "a"});
    snapshot("control/snapshot_level_21");
    apply("control/activate_rules_base", control::ActivateRules{2, 1});
}

template <typename Row>
void queue_row(Samples& all, const char* name, Row row) {
    add(all, name, std::move(row), state::RowCodec<Row>::write, state::read_row<Row>);
}

void add_divided_queue(Samples& all, const mq::Counts& counts) {
    queue_row(
        all, "queue/row_part_divided",
        state::QueuePartRow{1, 2, 3, kTime, 5, 6, true, counts, true, GroupId(7), GroupId(300), 9});
    state::QueuePartRow covered;
    covered.last_send_at = kTime;
    covered.last_send_accepting_set = GroupId(2);
    covered.last_send_via_other_set_at = 300;
    queue_row(all, "queue/row_part_covered", covered);
    mq::View divided;
    divided.queues.emplace_back().settings.spread = true;
    divided.rank = GroupId(300);
    plain(all, "queue/view_divided", divided);
}

void add_queues(Samples& all) {
    const mq::Message message{"body", "key",  "tags", "attributes", "id",     "t",        "c",
                              300,    kNonce, kTime,  "why",        "source", "attempts", true};
    const mq::Settings settings{1, 2,  3,  4,    5,     6,      7,        8,
                                9, 10, 11, true, false, "dead", {1, 300}, "{}"};
    const mq::TopicSettings topic{{{"s", "q", {"tag"}, {"a.#"}}}, "{}"};
    const mq::Filter filter{1, 2, kTime, "key", "tag", "why", "source"};
    const mq::JobOrder order{kNonce, mq::JobOrder::Kind::kRewind, filter, 300, "to", 4, 5, "me"};
    const mq::Job job{order, mq::Job::State::kTargetFull, kTime, 2, 3, 4, 5, 6};
    const mq::Counts counts{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18};
    const mq::Transaction transaction{"t", mq::Decision::kCommitted, kTime, 2, 3, 4, 5, "key"};
    const auto action = [&](const char* name, mq::Action what) {
        command(all, name, mq::Command{"q", std::move(what)});
    };
    action("queue/define", mq::Define{300, settings});
    action("queue/delete", mq::Delete{});
    action("queue/purge", mq::Purge{});
    action("queue/send", mq::Send{{message, {}}, true});
    action("queue/receive", mq::Receive{10, 300, {"a", "b"}, "me", false});
    action("queue/settle",
           mq::Settle{{{1, 2, mq::Receipt::Action::kRelease, 300, "note"}}, {{"to", message}}});
    action("queue/prepare", mq::Prepare{"t", {message}});
    action("queue/decide", mq::Decide{"t", true});
    action("queue/take_checks", mq::TakeChecks{10});
    action("queue/start_job", mq::StartJob{order});
    action("queue/cancel_job", mq::CancelJob{kNonce});
    action("queue/define_topic", mq::DefineTopic{300, topic});
    action("queue/delete_topic", mq::DeleteTopic{});
    action("queue/fan_out", mq::FanOut{{message}});
    action("queue/defined", mq::Defined{{1, 2, kTime}, settings});
    action("queue/crowded", mq::Crowded{true});
    plain(all, "queue/answer",
          mq::Answer{mq::Fault::kFull,
                     300,
                     {{mq::Fault::kNoRewind, true, 2, kNonce}},
                     "to",
                     true,
                     4,
                     {transaction},
                     "held"});
    add(
        all, "queue/query",
        mq::Query{mq::Query::Kind::kTopics, "q", "after", {kTime, 2}, 300, filter},
        [](const mq::Query& query, std::string& out) { out += mq::record_key_of(query); },
        unwrapped(mq::query_of));
    plain(all, "queue/view",
          mq::View{mq::Fault::kNotFound,
                   kTime,
                   true,
                   {1, 2},
                   {{"q", {1, 2, 3}, settings, counts, 4, {job}}},
                   {{"t", {1, 2, 3}, topic, 4, 5, 6}},
                   {transaction},
                   "held"});
    plain(all, "queue/of_session", SessionQueues{{{"q", 300, 1}}, 2, 70'000});
    queue_row(all, "queue/row_part", state::QueuePartRow{1, 2, 3, kTime, 5, 6, true, counts});
    add_divided_queue(all, counts);
    queue_row(all, "queue/row_jobs", state::QueueJobsRow{{job}, {1, 2}, 3, 4});
    queue_row(all, "queue/row_stored", state::StoredMessage{message, 1, 300});
    queue_row(all, "queue/row_marks",
              state::DeliveryStatesRow{
                  {{mq::Standing::kKept, true, false, true, false, 1, 2, 3, kTime, 5, "me"}, {}}});
    queue_row(all, "queue/row_key", state::OrderingKeyRow{1, 2, 300});
    queue_row(all, "queue/row_key_run", state::OrderingKeyRow{3, 2, 300, {298, 299}, 297});
    queue_row(all, "queue/row_transaction", state::TransactionRow{transaction, kNonce});
    queue_row(all, "queue/row_recollection", state::DedupEntry{kTime, 2, kNonce});
    queue_row(all, "queue/row_range", state::DedupArrivalNumbers{1, 2, kTime});
    queue_row(all, "queue/row_topic", state::TopicRow{{1, 2, kTime}, topic});
    queue_row(all, "queue/row_topic_counts", state::TopicCounts{1, 2, 3, 300});
}

void add_steering(Samples& all) {
    const session_admin::MessageView message{"t", "c", "pay", 300, kTime, 2, 1, true, false, true};
    session_admin::SessionView session{"c", 1, true, 2, kTime, 3,  4,  5,
                                       6,   7, 8,    9, 10,    11, 12, message};
    session.subscriptions = {{"f", 300, 2, true, false}};
    session.inbox = {message};
    command(all, "steer/command",
            session_admin::Command{session_admin::Command::Action::kClearInbox, 300, 2, 3, {"f"}});
    plain(all, "steer/answer", session_admin::Answer{1, 2, 300});
    add(
        all, "steer/query",
        session_admin::Query{
            session_admin::Query::Kind::kRetainedOne, "t", "after", 300, true, false, {"c"}},
        [](const session_admin::Query& query, std::string& out) {
            out += session_admin::record_key_of(query);
        },
        unwrapped(session_admin::query_of));
    plain(all, "steer/view", session_admin::View{"last", {session}, {message}});
    const session_admin::SessionView offline{.client_id = "c", .id = 1, .device = "p/d"};
    plain(all, "steer/offline", session_admin::View{.sessions = {offline}});
    plain(all, "steer/losses",
          session_admin::View{.losses = {{{Loss::kQueueFull, "q", 300, kTime, kTime + 1}}}});
}

}  // namespace

std::vector<Sample> samples() {
    Samples all;
    add_commands(all);
    add_steering(all);
    add_contents(all);
    add_sessions(all);
    add_items(all);
    add_rows(all);
    add_stored(all);
    add_raft_frames(all);
    add_frames(all);
    add_control(all);
    add_queues(all);
    add_trace_samples(all);
    add_keyed_samples(all);
    add_one_broker_samples(all);
    add_run_samples(all);
    add_stream_samples(all);
    add_cursor_samples(all);
    add_user_samples(all);
    add_audience_samples(all);
    add_campus_samples(all);
    add_cover_samples(all);
    add_backpressure_samples(all);
    add_parking_samples(all);
    add_shadow_samples(all);
    add_spread_samples(all);
    add_owner_samples(all);
    add_seen_samples(all);
    add_clock_samples(all);
    return all;
}

}  // namespace causeway::formats
