// The descriptions (core/base/flat.h) of the frames between nodes: docs/formats/wire.md. Each
// stands in the namespace of its type, where archives find it. For codec.cc and test/formats only.
#pragma once

#include <string_view>
#include <utility>

#include "cluster/wire/codec.h"
#include "core/base/flat.h"
#include "core/message/spread.h"

namespace causeway::raft {

void snapshot_meta_fields(auto& a, flat::Is<SnapshotMeta> auto& v) {
    a.varint("index", v.index);
    a.varint("term", v.term);
    const auto write = [](const Configuration& configuration) { return encode(configuration); };
    const auto read = [](std::string_view bytes, Configuration& out) {
        auto configuration = decode_configuration(bytes);
        if (configuration) {
            out = std::move(*configuration);
        }
        return configuration.has_value();
    };
    a.embedded("configuration", v.configuration, write, read);
}

void fields(auto& a, flat::Is<VoteRequest> auto& v) {
    a.varint("last index", v.last_index);
    a.varint("last term", v.last_term);
    a.packed(flat::bits<0x01>("pre-vote", v.pre), flat::bits<0x02>("transfer", v.transfer));
}

void fields(auto& a, flat::Is<VoteResponse> auto& v) {
    a.packed(flat::bits<0x01>("pre-vote", v.pre), flat::bits<0x02>("granted", v.granted));
}

void fields(auto& a, flat::Is<Entry> auto& v) {
    a.varint("term", v.term);
    a.varint("index", v.index);
    a.fixed("kind (0 empty, 1 command, 2 configuration)", v.kind);
    a.check("one of these", v.kind <= EntryKind::kConfiguration);
    a.string("payload", v.payload);
}

void fields(auto& a, flat::Is<AppendRequest> auto& v) {
    a.varint("prev index", v.prev_index);
    a.varint("prev term", v.prev_term);
    a.varint("commit", v.commit);
    a.list("entries", v.entries, flat::kAnyCount);
}

void fields(auto& a, flat::Is<AppendResponse> auto& v) {
    a.varint("index", v.index);
    a.boolean("rejected", v.rejected);
    a.varint("hint index", v.hint_index);
    a.varint("hint term", v.hint_term);
}

void fields(auto&, flat::Is<Heartbeat> auto&) {}

void fields(auto& a, flat::Is<HeartbeatResponse> auto& v) { a.varint("commit", v.commit); }

void fields(auto& a, flat::Is<InstallSnapshot> auto& v) { snapshot_meta_fields(a, v.meta); }

void fields(auto&, flat::Is<TimeoutNow> auto&) {}

inline constexpr flat::Kinds kMessageKinds{
    flat::Kind<VoteRequest>(1, "vote request"),
    flat::Kind<VoteResponse>(2, "vote response"),
    flat::Kind<AppendRequest>(3, "append request"),
    flat::Kind<AppendResponse>(4, "append response"),
    flat::Kind<Heartbeat>(5, "heartbeat"),
    flat::Kind<HeartbeatResponse>(6, "heartbeat response"),
    flat::Kind<InstallSnapshot>(7, "install snapshot"),
    flat::Kind<TimeoutNow>(8, "timeout now"),
};

}  // namespace causeway::raft

namespace causeway {

void fields(auto& a, flat::Is<CommandResult> auto& v) {
    a.varint("seq", v.seq);
    a.fixed("result", v.code);
    a.check("a known one", v.code <= ResultCode::kUnserved);
    a.string("detail", v.detail);
}

void fields(auto& a, flat::Is<Message> auto& v) {
    a.string("topic", v.topic);
    a.string("body", v.body);
    a.varint("expires at", v.expires_at);
}

void fields(auto& a, flat::Is<Delivery> auto& v) {
    a.fixed("nonce", v.nonce);  // random: a varint would be longer
    a.varint("epoch", v.epoch);
    a.varint("n", v.n);
    a.varint("index of the message", v.message);
    a.packed(flat::bits<0x03>("QoS", v.qos), flat::bits<0x04>("retain", v.retain),
             flat::bits<0x08>("dup", v.dup), flat::bits<0x10>("release", v.release),
             flat::bits<0x20>("paced, from level 6", v.paced),
             flat::bits<0x40>("ends a page, from level 6", v.ends_page),
             flat::bits<0x80>("keeps its place, from level 19", v.keeps_place));
    a.check("QoS ≤ 2", v.qos <= 2);
    a.list("subscription identifiers", v.subscription_ids, flat::kAnyCount);
}

void fields(auto& a, flat::Is<Takeover> auto& v) {
    a.fixed("nonce", v.nonce);
    a.varint("epoch", v.epoch);
}

void fields(auto& a, flat::Is<Settled> auto& v) {
    a.fixed("nonce", v.nonce);
    a.varint("epoch", v.epoch);
    a.varint("seq", v.seq);
    a.string("detail", v.detail);
}

void fields(auto& a, flat::Is<StreamOutputs> auto& v) {
    a.varint("stream", v.stream);
    a.varint("time", v.time);
    a.boolean("dead", v.dead);
    a.varint("QoS 0 bytes done", v.unlogged_bytes_done);
    a.list("results", v.results, flat::kAnyCount);
    a.list("messages", v.messages, flat::kAnyCount);
    a.list("deliveries", v.deliveries, flat::kAnyCount, [&](auto& delivery) {
        fields(a, delivery);
        a.check("a release, or of a message in this frame",
                delivery.release || delivery.message < v.messages.size());
    });
    a.list("takeovers", v.takeovers, flat::kAnyCount);
    a.list("late answers", v.settled, flat::kAnyCount);
    const bool paces = !v.slow_readers.empty() || !v.wide_filters.empty();
    const bool spreads = !v.spread.empty() || paces;
    const bool brakes = v.brake != Brake::kUnchanged || spreads;
    a.trailing("it is told, from level 7", v.level != 0 || v.child || brakes, [&] {
        a.varint("level of the set", v.level);
        a.trailing("the set has split or more follows, from level 9", v.child || brakes, [&] {
            a.varint("child", v.child);
            a.trailing("it has changed or more follows, from level 13", brakes, [&] {
                a.fixed("brake (1 open, 2 shut)", v.brake);
                a.trailing("the set has spread a prefix or more follows, from level 16", spreads,
                           [&] {
                               a.string("prefix", v.spread);
                               a.trailing("there are any, from level 22", paces, [&] {
                                   a.string("slow readers (filters and a read filter for each)",
                                            v.slow_readers);
                                   a.string("wide filters (a string each)", v.wide_filters);
                               });
                           });
            });
        });
    });
}

void fields(auto& a, flat::Is<Record> auto& v) {
    a.string("key", v.key);
    a.varint("revision", v.revision);
    a.string("value", v.value);
}

}  // namespace causeway

namespace causeway::wire {

void fields(auto& a, flat::Is<RaftFrame> auto& v) {
    a.varint("group", v.group);
    a.varint("from", v.message.from);
    a.varint("to", v.message.to);
    a.varint("term", v.message.term);
    a.choice("raft kind", v.message.body, raft::kMessageKinds);
}

void fields(auto& a, flat::Is<SnapshotChunk> auto& v) {
    a.varint("group", v.group);
    raft::snapshot_meta_fields(a, v.meta);
    a.varint("transfer", v.transfer);
    a.varint("number", v.number);
    a.boolean("last", v.last);
    a.string("chunk", v.bytes);
}

void fields(auto& a, flat::Is<SnapshotAck> auto& v) {
    a.varint("group", v.group);
    a.varint("transfer", v.transfer);
    a.varint("next", v.next);
    a.boolean("refused", v.refused);
}

void command_channel_header_fields(auto& a, auto& v) {
    a.varint("set", v.set);
    a.varint("loop", v.loop);
    a.varint("attachment", v.attachment);
}

void fields(auto& a, flat::Is<OpenStream> auto& v) { command_channel_header_fields(a, v); }

void fields(auto& a, flat::Is<AttachStream> auto& v) {
    command_channel_header_fields(a, v);
    a.varint("stream", v.stream);
    a.varint("received", v.received);
}

void fields(auto& a, flat::Is<Commands> auto& v) {
    command_channel_header_fields(a, v);
    a.varint("stream", v.stream);
    a.string("framed commands", v.frames);
    a.string("framed QoS 0 publishes", v.unlogged);
    a.trailing("it is so, from level 16", v.batched,
               [&] { a.boolean("the commands were batched", v.batched); });
}

void fields(auto& a, flat::Is<StreamOpened> auto& v) {
    command_channel_header_fields(a, v);
    a.varint("stream", v.stream);
    a.varint("index", v.index);
    a.trailing("the set knows of a split or a spread prefix, from level 9", !v.layout.empty(), [&] {
        a.varint("applied", v.applied);
        a.string("layout command", v.layout);
        a.check("not empty", !v.layout.empty());
        a.trailing("there are any, from level 16", !v.spread.empty(),
                   [&] { a.list("spread prefixes", v.spread, kSpreadPrefixesMax); });
    });
}

void fields(auto& a, flat::Is<Welcome> auto& v) {
    command_channel_header_fields(a, v);
    a.varint("applied", v.applied);
}

void fields(auto& a, flat::Is<StreamRefused> auto& v) {
    command_channel_header_fields(a, v);
    a.fixed("reason (0 not leader, 1 gap, 2 dead)", v.reason);
    a.check("one of these", v.reason <= StreamRefused::Reason::kDead);
    a.varint("leader", v.leader);
}

// The outputs may lie apart from the frame: they are shared, and not copied to be sent.
void fields(auto& a, flat::Is<StreamNews> auto& v, flat::Is<StreamOutputs> auto& outputs) {
    command_channel_header_fields(a, v);
    a.varint("upto", v.upto);
    a.varint("QoS 0 publishes dropped", v.unlogged_dropped);
    fields(a, outputs);
}

void fields(auto& a, flat::Is<StreamNews> auto& v) { fields(a, v, v.outputs); }

void fields(auto& a, flat::Is<Led> auto& v) {
    a.varint("group", v.group);
    a.varint("term", v.term);
    a.varint("applied", v.applied);
}

void fields(auto& a, flat::Is<Ping> auto& v) {
    a.varint("wall clock (ms since 1970)", v.wall_ms);
    a.list("groups led", v.led, flat::kAnyCount);
}

void fields(auto& a, flat::Is<PeerItems> auto& v) {
    a.varint("from", v.from);
    a.varint("to", v.to);
    a.varint("first", v.first);
    a.string("items", v.items);
    a.varint("term", v.term);
    const bool more = v.ahead || v.batched;
    a.trailing("there is one or more follows, from level 10", v.cover != 0 || more, [&] {
        a.varint("cover", v.cover);
        a.trailing("it is so or more follows, from level 13", more, [&] {
            a.boolean("earlier frames are in flight", v.ahead);
            a.trailing("it is so, from level 16", v.batched,
                       [&] { a.boolean("the items may wait for a batch", v.batched); });
        });
    });
}

void fields(auto& a, flat::Is<PeerItemsAck> auto& v) {
    a.varint("from", v.from);
    a.varint("to", v.to);
    a.varint("accepted", v.accepted);
    a.trailing("it is so, from level 13", v.behind,
               [&] { a.boolean("the sender is to brake", v.behind); });
}

void fields(auto& a, flat::Is<Call> auto& v) {
    a.varint("id", v.id);
    a.string("method", v.method);
    a.string("body", v.body);
}

void fields(auto& a, flat::Is<Reply> auto& v) {
    a.varint("id", v.id);
    a.boolean("ok", v.ok);
    a.string("body", v.body);
}

void fields(auto& a, flat::Is<QueuesReady> auto& v) { a.list("queues", v.queues, flat::kAnyCount); }

void fields(auto& a, flat::Is<ReadRecords> auto& v) {
    command_channel_header_fields(a, v);
    a.varint("question", v.question);
    a.string("key", v.query.key);
    a.boolean("prefix", v.query.prefix);
    a.string("after", v.query.after);
    a.varint("max", v.query.max);
}

void fields(auto& a, flat::Is<RecordsRead> auto& v) {
    command_channel_header_fields(a, v);
    a.varint("question", v.question);
    a.varint("index applied", v.found.index);
    a.boolean("more", v.found.more);
    a.list("records", v.found.records, flat::kAnyCount);
}

void fields(auto& a, flat::Is<RecordsChanged> auto& v) {
    a.varint("set", v.set);
    a.varint("index", v.index);
    a.list("keys (none: any of the set's)", v.keys, flat::kAnyCount);
}

void fields(auto& a, flat::Is<FetchEntries> auto& v) {
    a.varint("parent", v.parent);
    a.varint("child", v.child);
    a.varint("after", v.after);
    a.varint("followed", v.followed);
}

void fields(auto& a, flat::Is<ParentEntries> auto& v) {
    a.varint("child", v.child);
    a.varint("after", v.after);
    a.fixed("source (0 leader, 1 follower, 2 compacted, 3 not held)", v.source);
    a.check("one of these", v.source <= ParentEntries::Source::kNotHeld);
    a.list("entries", v.entries, flat::kAnyCount, [&](auto& entry) { a.string("entry", entry); });
}

void fields(auto& a, flat::Is<SlowEntries> auto& v) {
    a.varint("set", v.set);
    a.varint("delay (ms)", v.delay_ms);
}

// All kinds of frame but the hello, which is protobuf (hello.h).
inline constexpr flat::Kinds kFrameKinds{
    flat::Kind<RaftFrame>(FrameType::kRaft, "raft"),
    flat::Kind<SnapshotChunk>(FrameType::kSnapshotChunk, "snapshot chunk"),
    flat::Kind<SnapshotAck>(FrameType::kSnapshotAck, "snapshot ack"),
    flat::Kind<OpenStream>(FrameType::kOpenStream, "open stream"),
    flat::Kind<AttachStream>(FrameType::kAttachStream, "attach stream"),
    flat::Kind<Commands>(FrameType::kCommands, "commands"),
    flat::Kind<StreamOpened>(FrameType::kStreamOpened, "stream opened"),
    flat::Kind<Welcome>(FrameType::kWelcome, "welcome"),
    flat::Kind<StreamRefused>(FrameType::kStreamRefused, "stream refused"),
    flat::Kind<StreamNews>(FrameType::kStreamNews, "stream news"),
    flat::Kind<Ping>(FrameType::kPing, "ping"),
    flat::Kind<PeerItems>(FrameType::kPeerItems, "peer items"),
    flat::Kind<PeerItemsAck>(FrameType::kPeerItemsAck, "peer items ack"),
    flat::Kind<Call>(FrameType::kCall, "call"),
    flat::Kind<Reply>(FrameType::kReply, "reply"),
    flat::Kind<QueuesReady>(FrameType::kQueuesReady, "queues ready"),
    flat::Kind<ReadRecords>(FrameType::kReadRecords, "read records"),
    flat::Kind<RecordsRead>(FrameType::kRecordsRead, "records read"),
    flat::Kind<RecordsChanged>(FrameType::kRecordsChanged, "records changed"),
    flat::Kind<FetchEntries>(FrameType::kFetchEntries, "fetch entries"),
    flat::Kind<ParentEntries>(FrameType::kParentEntries, "parent entries"),
    flat::Kind<SlowEntries>(FrameType::kSlowEntries, "slow entries"),
};

}  // namespace causeway::wire
