// The descriptions (core/base/flat.h) of shadows, commands and jobs: docs/formats/shadows.md. For
// the codecs and test/formats only.
#pragma once

#include "core/base/flat.h"
#include "core/shadow/model.h"
#include "core/shadow/search.h"
#include "core/shadow/tree.h"

namespace causeway::shadow {

void state_field(auto& a, auto& state) {
    a.fixed("state", state);
    a.check("0 to 7", state <= State::kCancelled);
}

void version_field(auto& a, auto& version) {
    bool has_version = version.has_value();
    a.boolean("has a version", has_version);
    a.optional("has a version", has_version, version);
}

void fields(auto& a, flat::Is<Member> auto& v) {
    a.string("key", v.key);
    a.fixed("kind (0 null, 1 value, 2 object)", v.kind);
    a.check("one of these", v.kind <= Member::Kind::kObject);
    a.varint("written at, in s", v.time_s);
    a.string("JSON, or members", v.content);
}

void fields(auto& a, flat::Is<Counts> auto& v) {
    for (std::size_t state = 0; state < kStateNames.size(); ++state) {
        a.varint(kStateNames.at(state).data(), v.all.at(state));
    }
}

void fields(auto& /*a*/, flat::Is<GetShadow> auto& /*v*/) {}
void fields(auto& /*a*/, flat::Is<ListWaiting> auto& /*v*/) {}

void fields(auto& a, flat::Is<UpdateShadow> auto& v) {
    version_field(a, v.version);
    a.string("change (members)", v.change);
    a.check("a sorted tree of at most 8 levels", [&] { return is_tree(v.change); });
}

void fields(auto& a, flat::Is<DeleteShadow> auto& v) { version_field(a, v.version); }

void fields(auto& a, flat::Is<Malformed> auto& v) {
    a.string("topic of the answer", v.topic);
    a.varint("status", v.status);
    a.string("why", v.why);
}

void fields(auto& a, flat::Is<Order> auto& v) {
    a.string("name", v.name);
    a.string("payload", v.payload);
    a.varint("expiry in s", v.expiry_s);
}

void fields(auto& a, flat::Is<JobFile> auto& v) {
    a.varint("id of the file", v.id);
    a.string("its name", v.name);
    a.string("its key", v.key);
    a.string("its base URL", v.base_url);
}

void fields(auto& a, flat::Is<Traits> auto& v) {
    a.packed(flat::bits<0x01>("fills placeholders", v.fills),
             flat::bits<0x02>("notifies", v.notifies),
             flat::bits<0x04>("stays open", v.stays_open));
}

void fields(auto& a, flat::Is<DeviceCommand> auto& v) {
    fields(a, v.order);
    a.string("job", v.job);
    const bool has_more = v.traits != Traits{} || v.file.id != 0;
    a.trailing("a job watches for silence, from level 15", v.silence_s != 0 || has_more, [&] {
        a.varint("silence in s", v.silence_s);
        a.boolean("it only announces", v.announces);
        a.trailing("any of it is set, from level 22", has_more, [&] {
            fields(a, v.traits);
            fields(a, v.file);
        });
    });
}

void fields(auto& a, flat::Is<Take> auto& v) {
    a.varint("after which number", v.after);
    a.packed(flat::bits<0x01>("running ones too", v.running_too),
             flat::bits<0x02>("wants a wake-up", v.wants_wake_up));
}

void fields(auto& a, flat::Is<Offer> auto& v) {
    a.varint("number", v.number);
    a.string("id", v.id);
    a.string("request", v.request);
    a.varint("expires at", v.expires_at);
}

void fields(auto& a, flat::Is<Execution> auto& v) {
    using Verb = Execution::Verb;
    a.fixed(
        "verb (1 list, 2 start next, 3 describe, 4 update, 5 refuse, 6 notify, 7 notify next, "
        "8 appear)",
        v.verb);
    a.check("one of these", v.verb >= Verb::kList && v.verb <= Verb::kAppear);
    a.string("end of the topic", v.topic);
    a.fixed("state", v.state);
    a.check("2 to 4", v.state >= State::kRunning && v.state <= State::kFailed);
    a.packed(flat::bits<0x01>("rejects", v.rejects),
             flat::bits<0x02>("with the document", v.with_document),
             flat::bits<0x04>("with the state", v.with_state));
    a.string("details", v.details);
    version_field(a, v.version);
    a.varint("timeout of the step in s", v.step_timeout_s);
    a.string("error code", v.error_code);
    a.string("why", v.why);
}

void fields(auto& a, flat::Is<FirmwareReport> auto& v) {
    a.string("version", v.version);
    a.fixed("state", v.state);
    a.check("1 to 4", v.state >= State::kPending && v.state <= State::kFailed);
    a.string("result", v.result);
}

void fields(auto& a, flat::Is<Reply> auto& v) {
    a.fixed("state", v.state);
    a.check("2 to 4", v.state >= State::kRunning && v.state <= State::kFailed);
    a.string("result", v.result);
}

void fields(auto& a, flat::Is<SteerCommand> auto& v) {
    using Action = SteerCommand::Action;
    a.fixed("action (1 cancel, 2 hold, 3 offer)", v.action);
    a.check("one of these", v.action >= Action::kCancel && v.action <= Action::kOffer);
    a.string("job", v.job);
    a.trailing("it is to be confirmed, from level 15", v.stop != 0,
               [&] { a.varint("number of the stop", v.stop); });
}

void fields(auto& a, flat::Is<Plan> auto& v) {
    a.string("product", v.product);
    a.string("tags", v.tags);
    fields(a, v.order);
    a.varint("rate", v.rate);
    a.list("stages", v.stages, kStagesMax);
    a.check("a rate, and a last stage of 100",
            v.rate != 0 && !v.stages.empty() && v.stages.back() == 100);
    a.varint("stage wait in s", v.stage_wait_s);
    a.varint("failures percent max", v.failures_percent_max);
    a.varint("answers min", v.answers_min);
}

// A plan stands in the middle of a job's row, so its later fields are described apart.
inline bool has_later_fields(const Plan& plan) {
    return !plan.search.empty() || plan.traits != Traits{} || plan.file.id != 0;
}
void later_fields(auto& a, flat::Is<Plan> auto& v) {
    a.string("search", v.search);
    fields(a, v.traits);
    fields(a, v.file);
}

void fields(auto& a, flat::Is<DefineJob> auto& v) {
    fields(a, v.plan);
    a.trailing("any of it is set, from level 22", has_later_fields(v.plan),
               [&] { later_fields(a, v.plan); });
}

void fields(auto& a, flat::Is<Enroll> auto& v) { a.list("devices", v.devices, kPageMax); }

void fields(auto& a, flat::Is<Outcome> auto& v) {
    a.string("device", v.device);
    a.fixed("state", v.state);
    a.check("3 to 7", is_outcome(v.state) && v.state <= State::kCancelled);
    a.string("result", v.result);
}

void fields(auto& a, flat::Is<Report> auto& v) {
    using Kind = Report::Kind;
    a.string("device", v.device);
    a.fixed(
        "kind (1 present, 2 absent, 3 removed, 4 no room, 5 reached, 6 silent, 7 stopped, "
        "8 unseen)",
        v.kind);
    a.check("one of these", v.kind >= Kind::kPresent && v.kind <= Kind::kUnseen);
    a.varint("number of the stop", v.stop);
    a.string("why", v.why);
}

void fields(auto& a, flat::Is<SteerJob> auto& v) {
    using Action = SteerJob::Action;
    a.fixed("action (1 start, 2 pause, 3 resume, 4 cancel, 5 delete, 6 close)", v.action);
    a.check("one of these", v.action >= Action::kStart && v.action <= Action::kClose);
}

inline constexpr flat::Kinds kRequestKinds{
    flat::Kind<GetShadow>(1, "get shadow"),
    flat::Kind<UpdateShadow>(2, "update shadow"),
    flat::Kind<DeleteShadow>(3, "delete shadow"),
    flat::Kind<Malformed>(4, "malformed"),
    flat::Kind<DeviceCommand>(5, "call"),
    flat::Kind<Reply>(6, "reply"),
    flat::Kind<SteerCommand>(7, "steer command"),
    flat::Kind<ListWaiting>(8, "list waiting"),
    flat::Kind<DefineJob>(9, "define job"),
    flat::Kind<Enroll>(10, "enroll"),
    flat::Kind<Outcome>(11, "outcome"),
    flat::Kind<SteerJob>(12, "steer job"),
    flat::Kind<Take>(13, "take"),
    flat::Kind<Report>(14, "report"),
    flat::Kind<Execution>(15, "execution"),
    flat::Kind<FirmwareReport>(16, "firmware report"),
};

void fields(auto& a, flat::Is<Request> auto& v) {
    a.fixed("sender (0 device, 1 waiting device, 2 app, 3 rule, 4 set)", v.sender);
    a.check("one of these", v.sender <= Sender::kSet);
    a.string("subject", v.subject);
    a.string("name", v.name);
    a.string("client token", v.token);
    a.boolean("needs a record", v.needs_record);
    a.choice("action", v.action, kRequestKinds);
}

void fields(auto& a, flat::Is<Answer> auto& v) {
    a.varint("status", v.status);
    a.string("JSON", v.json);
}

void fields(auto& a, flat::Is<Query> auto& v) {
    using Kind = Query::Kind;
    a.fixed(
        "kind (1 shadows, 2 command, 3 commands, 4 job, 5 jobs, 6 devices of a job, "
        "7 command with a file, 8 open jobs, 9 devices that a job lacks)",
        v.kind);
    a.check("one of these", v.kind >= Kind::kShadows && v.kind <= Query::kLastKind);
    a.string("subject", v.subject);
    a.string("name", v.name);
    a.varint("max", v.max);
    a.string("name of a state, or nothing", v.state);
    a.trailing("any of it is set, from level 22", v.file != 0 || !v.devices.empty(), [&] {
        a.varint("id of a file", v.file);
        a.list("devices", v.devices, kPageMax);
    });
}

void fields(auto& a, flat::Is<Condition> auto& v) {
    a.list("path", v.path, std::size_t{kLevelsMax} + 1);
    a.fixed("test (0 present, 1 equal, 2 prefix, 3 less, 4 at most, 5 greater, 6 at least)",
            v.test);
    a.check("one of these", v.test <= Condition::Test::kAtLeast);
    a.string("operand", v.operand);
    a.boolean("negated", v.negated);
    a.boolean("strings only", v.strings_only);
}

void fields(auto& a, flat::Is<Search> auto& v) {
    a.string("prefix of the keys", v.prefix);
    a.string("after", v.after);
    a.varint("max", v.max);
    a.string("name of the shadow", v.name);
    a.list("conditions", v.conditions, kConditionsMax);
}

void fields(auto& a, flat::Is<ExaminedDevice> auto& v) {
    a.string("key", v.record.key);
    bool has_certificate = !v.certificate_fingerprint.empty();
    a.packed(flat::bits<0x01>("matches", v.matches),
             flat::bits<0x02>("has shown a certificate, from level 22", has_certificate));
    a.varint("revision", v.record.revision);
    a.string("record", v.record.value);
    a.list("values", v.values, kConditionsMax);
    a.varint("last seen in s (0: never)", v.last_seen_s);
    a.when("has shown a certificate", has_certificate, [&] {
        a.string("SHA-256 fingerprint", v.certificate_fingerprint);
        a.varint("its end in s", v.certificate_ends_s);
    });
}

void fields(auto& a, flat::Is<SearchSlice> auto& v) {
    a.list("devices", v.devices, kRecordScanMax);
    a.boolean("more", v.more);
}

void fields(auto& a, flat::Is<ShadowRow> auto& v) {
    a.varint("version", v.version);
    a.boolean("exists", v.exists);
    a.string("state (members)", v.state);
}

void fields(auto& a, flat::Is<CommandRow> auto& v) {
    fields(a, v.order);
    a.string("job", v.job);
    state_field(a, v.state);
    a.boolean("held", v.held);
    a.string("result", v.result);
    a.varint("made at", v.made_at);
    a.varint("ended at", v.ended_at);
    a.varint("number of its timer", v.timer);
    const bool has_more = v.traits != Traits{} || v.file != 0 || v.progress != Progress{};
    a.trailing("a job watches for silence, from level 15", v.silence_s != 0 || has_more, [&] {
        a.varint("silence in s", v.silence_s);
        a.varint("last heard at", v.heard_at);
        a.boolean("is silent", v.silent);
        a.trailing("any of it is set, from level 22", has_more, [&] {
            fields(a, v.traits);
            a.varint("id of the file", v.file);
            a.varint("updates", v.progress.updates);
            a.varint("started at", v.progress.started_at);
            a.varint("updated at", v.progress.updated_at);
            a.varint("the step ends at", v.progress.step_ends_at);
            a.boolean("was rejected", v.progress.rejected);
        });
    });
}

void fields(auto& a, flat::Is<JobRow> auto& v) {
    fields(a, v.plan);
    a.string("id of its commands", v.id);
    a.fixed("phase (0 choosing, 1 running, 2 stopped, 3 cancelled, 4 finished, 5 deleted)",
            v.phase);
    a.check("one of these", v.phase <= JobRow::Phase::kDeleted);
    a.string("reason", v.reason);
    fields(a, v.counts);
    a.varint("made at", v.made_at);
    a.varint("due at", v.due_at);
    a.varint("stage", v.stage);
    a.check("one of its stages", v.stage < v.plan.stages.size());
    a.string("last device that was sent", v.sent);
    a.varint("sent at, in µs", v.sent_at_us);
    a.boolean("sweeps", v.sweeps);
    a.string("last device that was swept", v.swept);
    a.varint("excused answers", v.excused_answers);
    a.varint("excused failures", v.excused_failures);
    a.boolean("the stage is excused", v.stage_is_excused);
    const bool has_more = has_later_fields(v.plan);
    a.trailing("any of it is set, from level 15", v.rollout != Rollout{} || has_more, [&] {
        a.string("last device of the pass", v.rollout.cursor);
        a.varint("next pass at", v.rollout.again_at);
        a.varint("last admission at", v.rollout.admitted_at);
        a.varint("devices that ended without admission", v.rollout.skipped);
        a.varint("reached devices", v.rollout.reached);
        a.varint("silent devices", v.rollout.silent);
        a.varint("stops", v.rollout.stops);
        a.varint("unconfirmed devices", v.rollout.unconfirmed);
        a.trailing("its plan has any of it, from level 22", has_more, [&] {
            later_fields(a, v.plan);
            a.boolean("is closed", v.is_closed);
            a.list("newcomers", v.newcomers, kNewcomersMax);
        });
    });
}

void fields(auto& a, flat::Is<JobDeviceRow> auto& v) {
    state_field(a, v.state);
    a.string("result", v.result);
    a.trailing("it has one, from level 15", v.mark != JobDeviceRow::Mark::kNone,
               [&] { a.fixed("mark (1 announced, 2 reached, 3 silent)", v.mark); });
}

void fields(auto& a, flat::Is<Totals> auto& v) {
    a.varint("rows", v.rows);
    a.varint("bytes", v.bytes);
    a.varint("shadows", v.shadows);
    a.varint("changes", v.changes);
    a.varint("rejected", v.rejected);
    fields(a, v.commands);
}

}  // namespace causeway::shadow
