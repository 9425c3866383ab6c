// The bytes of cursor.h (docs/formats/cursors.md).
#pragma once

#include "core/base/flat.h"
#include "core/streaming/cursor.h"

namespace causeway::streaming::cursor {

void fields(auto& a, flat::Is<JobId> auto& v) {
    a.varint("stream id", v.stream);
    a.fixed("kind (0 publishing, 1 compaction, 2 backfill)", v.kind);
    a.check("one of these", v.kind <= Kind::kBackfill);
    a.varint("number", v.number);
}

void fields(auto& a, flat::Is<Cursor> auto& v) {
    a.varint("partition", v.partition);
    a.varint("next offset", v.next);
    a.varint("since", v.since);
    a.varint("end", v.end);
}

void state_field(auto& a, auto& state) {
    a.fixed("state (0 running, 1 done, 2 cancelled, 3 stream deleted)", state);
    a.check("one of these", state <= State::kStreamDeleted);
}

void fields(auto& a, flat::Is<Job> auto& v) {
    fields(a, v.id);
    a.string("stream", v.stream);
    a.varint("version", v.version);
    state_field(a, v.state);
    a.boolean("waits for room", v.waits);
    a.varint("started at", v.started_at);
    a.varint("ended at", v.ended_at);
    a.varint("taken", v.counts.taken);
    a.varint("ignored", v.counts.ignored);
    a.varint("failed", v.counts.failed);
    a.varint("unfit", v.counts.unfit);
    a.varint("missed", v.counts.missed);
    a.varint("passed", v.counts.passed);
    a.when("kind 2", v.id.kind == Kind::kBackfill, [&] {
        a.string("rule", v.backfill.rule);
        a.varint("rate", v.backfill.rate);
        a.varint("from this timestamp", v.backfill.since);
        a.varint("before this timestamp (0: any)", v.backfill.until);
        a.varint("offsets", v.backfill.offsets);
    });
    a.list("cursors", v.cursors, kPartitionsMax);
}

void fields(auto& a, flat::Is<Effect> auto& v) {
    a.varint("offset", v.offset);
    a.fixed("outcome (0 taken, 1 ignored, 2 failed, 3 unfit)", v.outcome);
    a.check("one of these", v.outcome <= Outcome::kUnfit);
    a.string("topic", v.topic);
    a.string("client id", v.client_id);
    a.string("body", v.body);
    a.string("outputs", v.outputs);
}

void fields(auto& a, flat::Is<Advance> auto& v) {
    fields(a, v.job);
    a.varint("version", v.version);
    a.string("stream", v.stream);
    a.varint("partition", v.partition);
    a.varint("from", v.from);
    a.varint("to", v.to);
    a.check("behind from", v.to > v.from);
    a.boolean("missed", v.missed);
    a.fixed("QoS", v.qos);
    a.check("0 to 2", v.qos <= 2);
    a.list("effects", v.effects, kEffectsMax);
}

void fields(auto& a, flat::Is<Start> auto& v) { fields(a, v.job); }

void fields(auto& a, flat::Is<Steer> auto& v) {
    fields(a, v.job);
    state_field(a, v.state);
    a.varint("version", v.version);
}

void fields(auto& a, flat::Is<Mark> auto& v) {
    a.varint("stream id", v.partition.stream);
    a.varint("partition", v.partition.index);
    a.varint("next offset", v.next);
}

void fields(auto& /*a*/, flat::Is<AskTime> auto& /*v*/) {}

inline constexpr flat::Kinds kCursorKinds{
    flat::Kind<Advance>(1, "advance"), flat::Kind<Start>(2, "start"), flat::Kind<Steer>(3, "steer"),
    flat::Kind<Mark>(4, "mark"), flat::Kind<AskTime>(5, "ask the time")};

void fields(auto& a, flat::Is<Command> auto& v) { a.choice("what", v, kCursorKinds); }

void fields(auto& a, flat::Is<Answer> auto& v) {
    a.fixed("fault", v.fault);
    a.varint("number", v.number);
}

void fields(auto& a, flat::Is<Query> auto& v) {
    a.varint("stream id (0: all)", v.stream);
    a.boolean("with cursors", v.with_cursors);
}

void fields(auto& a, flat::Is<View> auto& v) { a.list("jobs", v.jobs, flat::kAnyCount); }

}  // namespace causeway::streaming::cursor
