// What sets log, store and send for shadows, commands to devices and jobs.
#include <string>
#include <utility>
#include <vector>

#include "core/message/event.h"
#include "core/message/peer.h"
#include "core/shadow/file_url.h"
#include "core/shadow/model.h"
#include "core/shadow/texts.h"
#include "core/shadow/tree.h"
#include "core/state/table/rows.h"
#include "test/formats/samples.h"

namespace causeway::formats {
namespace shadow_samples {

using shadow::State;

// {"desired": {"a": 1, "b": [2], "c": null}, "reported": {"a": 1}}
std::string change() {
    using Kind = shadow::Member::Kind;
    std::string reported;
    shadow::append_member({"a", Kind::kValue, 0, "1"}, reported);
    std::string desired = reported;
    shadow::append_member({"b", Kind::kValue, 0, "[2]"}, desired);
    shadow::append_member({"c", Kind::kNull, 0, {}}, desired);
    std::string tree;
    shadow::append_member({shadow::kDesired, Kind::kObject, 0, desired}, tree);
    shadow::append_member({shadow::kReported, Kind::kObject, 0, reported}, tree);
    return tree;
}

shadow::Order order() { return {"reboot", "{}", 300}; }
shadow::Plan plan() { return {"pump", R"({"a":"b"})", order(), 2, {10, 100}, 3, 4, 5}; }

void add_requests(std::vector<Sample>& all) {
    const auto add = [&all](const std::string& name, shadow::Request::Action action) {
        all.push_back(command_sample(
            "shadows/" + name,
            shadow::Request{shadow::Sender::kApp, "p/d", "n", std::move(action), "token", true}));
    };
    static const std::string tree = change();
    add("get", shadow::GetShadow{});
    add("update", shadow::UpdateShadow{300, tree});
    add("delete", shadow::DeleteShadow{});
    add("malformed", shadow::Malformed{"topic", 400, "why"});
    add("call", shadow::DeviceCommand{order(), "job"});
    add("reply", shadow::Reply{State::kFailed, "1"});
    add("steer_command", shadow::SteerCommand{shadow::SteerCommand::Action::kHold, "job"});
    add("list_waiting", shadow::ListWaiting{});
    add("define_job", shadow::DefineJob{plan()});
    add("enroll", shadow::Enroll{{"p/a", "p/b"}});
    add("outcome", shadow::Outcome{"p/a", State::kTimedOut, "1"});
    add("steer_job", shadow::SteerJob{shadow::SteerJob::Action::kResume});
    all.push_back(record_sample("shadows/answer", shadow::Answer{409, "{}"}));
    const shadow::Query query{shadow::Query::Kind::kCommands, "p/d", "n", 300, "failed"};
    all.push_back({"shadows/query", [query](std::string& out) { out += record_key_of(query); },
                   [](const SharedBytes& bytes, std::string* again) {
                       const auto read = shadow::query_of(bytes.view());
                       if (read && again != nullptr) {
                           *again += record_key_of(*read);
                       }
                       return read.has_value();
                   }});
}

void add_carriers(std::vector<Sample>& all) {
    const RouteOutput output{RouteKind::kShadow, "p/d", {}, "request", 0, 0, false, {}};
    all.push_back({"shadows/output",
                   [output](std::string& out) { append_route_output(output, out); },
                   [](const SharedBytes& bytes, std::string* again) {
                       ByteReader in(bytes.view());
                       RouteOutput read;
                       const bool sound = next_route_output(in, read);
                       if (sound && again != nullptr) {
                           append_route_output(read, *again);
                       }
                       return sound;
                   }});
    PeerItem item;
    item.kind = PeerItemKind::kShadow;
    item.from_event = true;
    item.body = "request";
    all.push_back(record_sample("shadows/item", item));
    for (const EventKind kind :
         {EventKind::kShadowUpdated, EventKind::kCommandEnded, EventKind::kJobStopped}) {
        Event event;
        event.kind = kind;
        all.push_back(
            record_sample("shadows/event_" + std::to_string(static_cast<int>(kind)), event));
    }
    state::SplitRow split;
    split.reset_for_split(SplitStage::kHalf, GroupId(2), GroupId(300), true);
    split.phase = state::SplitPhase::kEraseShadows;
    all.push_back(record_sample("shadows/row_split", split));
}

// Inboxes and retained messages hold these texts, so all replicas must write them alike.
void add_text(const std::string& name, const std::string& text, std::vector<Sample>& all) {
    all.push_back({"shadows/text_" + name, [text](std::string& out) { out += text; },
                   [](const SharedBytes& bytes, std::string* again) {
                       if (again != nullptr) {
                           *again += bytes.view();
                       }
                       return true;
                   }});
}

void add_rows(std::vector<Sample>& all) {
    static const std::string state = shadow::merged({}, change(), 300);
    const shadow::ShadowRow row{7, true, state};
    const shadow::CommandRow command{order(), "job", State::kFailed, true, "1", 2, 3, 4};
    const shadow::Counts counts{{11, 12, 13, 14, 15, 16, 17, 300}};
    shadow::JobRow job{plan(), "id",   shadow::JobRow::Phase::kStopped,
                       "why",  counts, 6,
                       7,      1,      "p/b",
                       8,      true,   "p/a",
                       9,      10,     false,
                       {}};
    all.push_back(record_sample("shadows/row_shadow", row));
    all.push_back(record_sample("shadows/row_command", command));
    all.push_back(record_sample("shadows/row_job", job));
    all.push_back(
        record_sample("shadows/row_job_device", shadow::JobDeviceRow{State::kFailed, "1"}));
    all.push_back(record_sample("shadows/row_totals", shadow::Totals{1, 2, 3, 4, 5, counts}));

    const shadow::Stamp stamp{301, "token"};
    const shadow::Request request{shadow::Sender::kDevice, "p/d", "n", shadow::GetShadow{}};
    add_text("shadow", shadow_json(row, stamp), all);
    add_text("accepted", accepted_json(change(), 7, stamp), all);
    add_text("delta", delta_json(shadow::delta_of(state), 7, stamp), all);
    add_text("deleted", deleted_json(7, stamp), all);
    add_text("documents", documents_json(request, {6, true, {}}, row, stamp), all);
    add_text("rejection", rejection(409, "why", stamp, &row).json, all);
    add_text("request", request_json("id", command), all);
    add_text("command", command_json("p/d", "id", command), all);
    add_text("job", job_json("job", job, {}), all);

    // From level 21 on.
    job.rollout = {"p/c", 2, 3, 4, 5, 6, 7, 300};
    all.push_back(record_sample("shadows/row_job.rollout", job));
    add_text("job.silent", job_json("job", job, {.with_silent = true}), all);
    all.push_back(record_sample(
        "shadows/row_command.watched",
        shadow::CommandRow{order(), "job", State::kRunning, false, "1", 2, 3, 4, 300, 5, true}));
    all.push_back(record_sample(
        "shadows/row_job_device.marked",
        shadow::JobDeviceRow{State::kPending, {}, shadow::JobDeviceRow::Mark::kSilent}));
    all.push_back(record_sample("shadows/offer", shadow::Offer{300, "id", "{}", 2}));
    const auto add_request = [&all](const char* name, shadow::Request::Action action) {
        all.push_back(record_sample(
            name, shadow::Request{shadow::Sender::kSet, "p/d", "id", std::move(action)}));
    };
    add_request("shadows/call.announces", shadow::DeviceCommand{order(), "job", 300, true});
    add_request("shadows/steer_command.confirmed",
                shadow::SteerCommand{shadow::SteerCommand::Action::kHold, "job", 300});
    add_request("shadows/take", shadow::Take{300, true, true});
    add_request("shadows/report", shadow::Report{"p/d", shadow::Report::Kind::kNoRoom, 300, "why"});
}

void add_level_22(std::vector<Sample>& all) {
    const auto add_request = [&all](const char* name, shadow::Request::Action action) {
        all.push_back(record_sample(
            name, shadow::Request{shadow::Sender::kSet, "p/d", "id", std::move(action)}));
    };
    shadow::JobRow job;
    job.plan = plan();
    job.plan.search = R"({"seen":true})";
    job.plan.traits = {true, false, true};
    job.plan.file = {300, "fw", "key", "https://hub"};
    job.is_closed = true;
    job.newcomers = {"p/a"};
    shadow::CommandRow command{order(), "job", State::kFailed, false, "{}", 2, 3, 4};
    command.traits.notifies = true;
    command.file = 300;
    command.progress = {5, 6, 7, 8, true};
    add_request("shadows/define_job.open", shadow::DefineJob{job.plan});
    add_request("shadows/call.file",
                shadow::DeviceCommand{order(), "job", 300, false, job.plan.traits, job.plan.file});
    add_request("shadows/execution",
                shadow::Execution{shadow::Execution::Verb::kUpdate, "j/update", State::kFailed,
                                  true, false, true, "{}", 2, 300, "code", "why"});
    add_request("shadows/firmware_report", shadow::FirmwareReport{"2.1", State::kRunning, "{}"});
    all.push_back(record_sample("shadows/row_job.open", job));
    all.push_back(record_sample("shadows/row_command.execution", command));
    add_text("job.open", job_json("job", job, {}), all);
    add_text("command.rejected", command_json("p/d", "id", command), all);
    add_text("file_url", make_file_url(job.plan.file, "p/d", "id", 300), all);
}

}  // namespace shadow_samples

void add_shadow_samples(std::vector<Sample>& all) {
    shadow_samples::add_requests(all);
    shadow_samples::add_carriers(all);
    shadow_samples::add_rows(all);
    shadow_samples::add_level_22(all);
}

}  // namespace causeway::formats
