#include "test/sim/cluster/shadow_apps.h"

#include <algorithm>
#include <utility>

#include "core/base/concat.h"
#include "core/message/seen.h"
#include "core/shadow/reading.h"
#include "core/shadow/topics.h"
#include "test/sim/cluster/coap_device.h"
#include "test/sim/cluster/shadow_device.h"

namespace causeway::sim {
namespace {

constexpr std::size_t kFleetDevices = 4;
constexpr std::size_t kAbsentDevices = 12;
constexpr std::size_t kFleetJobsMax = 3;
constexpr std::uint32_t kOutlastsTheRunS = 10 * 86'400;
using QueryKind = shadow::Query::Kind;

}  // namespace

std::uint64_t OverflowRule::route(const Publish& publish, SetMs /*now*/, std::string& outputs) {
    if (publish.body.find(ShadowNotes::kTooMuch) != std::string_view::npos) {
        for (std::uint64_t copy = 0; copy <= kQueueMessagesMax; ++copy) {
            append_route_output({RouteKind::kQueue, "overflow", {}, publish.body, 0, 0, false, {}},
                                outputs);
        }
    }
    return 1;
}

ShadowApps::ShadowApps(World& world, Fleet& fleet, StateOf state_of)
    : notes_(world, fleet), world_(world), state_of_(std::move(state_of)) {
    const std::string product = concat("p", world.random.below(100), "/");  // for other slots
    for (std::size_t i = 0; i < kFleetDevices; ++i) {
        devices_.push_back(std::make_unique<ShadowDevice>(
            notes_, concat(product, 3 * i), concat(product, 3 * ((i + 1) % kFleetDevices))));
    }
    for (std::size_t i = 0; i < kAbsentDevices; ++i) {
        absent_.push_back(concat(product, i, "-away"));
    }
}

ShadowApps::~ShadowApps() = default;

void ShadowApps::start() {
    for (const auto& device : devices_) {
        device->start();
    }
    act();
}

void ShadowApps::submit(const std::string& key, std::string command, bool takes_space, Done done) {
    const Fleet::Gateway to = notes_.fleet.pick_gateway();
    if (to.gateway == nullptr) {
        return;
    }
    to.host->soon(world_.delay(100, 3 * kMs), [gateway = to.gateway, key, takes_space,
                                               bytes = std::move(command), then = std::move(done)] {
        gateway->calls().sets.call(slot_of(key), bytes, then, {takes_space});
        gateway->flush();
    });
}

void ShadowApps::request(const std::string& subject, std::string_view name,
                         shadow::Request::Action action, Answered answered) {
    const shadow::Request asked{shadow::Sender::kApp, subject, name, std::move(action), {}, true};
    std::string command;
    encode(CommandHeader{}, asked, command);
    submit(subject, std::move(command), takes_space(asked),
           [then = std::move(answered)](const CallResult& given) {
               if (shadow::Answer answer; given.answer() && decode(given.detail, answer)) {
                   then(answer);
               }
           });
}

void ShadowApps::act() {
    world_.after(world_.delay(20 * kMs, 200 * kMs), [this] { act(); });
    const auto enter = [this](const std::string& key) {
        if (!registered_.contains(key) && world_.random.chance(1, 3)) {
            std::string command;
            encode(CommandHeader{}, RecordPut{key, kAnyRevision, "{}"}, command);
            submit(key, std::move(command), true, [this, key](const CallResult& answer) {
                if (answer.answer()) {
                    registered_.insert(key);
                }
            });
        }
    };
    std::ranges::for_each(absent_, enter);
    ready_.clear();
    for (const auto& device : devices_) {
        enter(device->key());
        if (device->has_subscribed() && registered_.contains(device->key())) {
            ready_.push_back(device->key());
        }
    }
    if (!coap_ && devices_.front()->has_subscribed()) {
        coap_ = std::make_unique<CoapDevice>(notes_, devices_.front()->key());
        coap_->start();
    }
    for (Job& job : jobs_) {
        drive(job);
    }
    act_on_devices();
}

void ShadowApps::act_on_devices() {
    Random& random = world_.random;
    for (const std::string& device : notes_.fleet.finishing ? ready_ : std::vector<std::string>()) {
        for (const char* name : {"", "second"}) {
            if (!read_last_.contains(concat(device, "/", name))) {
                ask(device, notes_.draw(device, name, ShadowHistory::Request::Kind::kGet, true),
                    true);
            }
        }
    }
    if (ready_.empty() || !notes_.goes_on()) {
        return;
    }
    const std::string device = world_.any_of(ready_);
    ask(device, notes_.draw(device, true), false);
    const std::uint64_t dice = random.below(10);
    if (dice == 0) {  // The replicas, and the halves of a split, must agree on these rows too.
        const std::vector<SeenDevice> seen{{device, 0}, {absent_.front(), 500}};
        std::string command;
        encode(CommandHeader{}, DevicesSeen{seen}, command);
        submit(device, std::move(command), false, [](const CallResult& /*result*/) {});
    }
    if (dice < 4 || calls_.empty()) {
        const auto expiry_s = random.chance(1, 4) ? kOutlastsTheRunS : random.between(1, 4);
        call(calls_.emplace_back(Called{{device, concat("c", calls_.size())},
                                        {"reboot", "{}", static_cast<std::uint32_t>(expiry_s)}}));
    } else if (dice < 6) {
        call(world_.any_of(calls_));  // which finds the same command
    } else if (dice < 8) {
        cancel();
    } else if (jobs_.size() < kFleetJobsMax && (jobs_.empty() || random.chance(1, 8))) {
        begin_job();
    }
}

void ShadowApps::ask(const std::string& device, const ShadowNotes::Drawn& drawn, bool is_last) {
    using Kind = ShadowHistory::Request::Kind;
    const shadow::Document document = shadow::read_document(drawn.payload);
    shadow::Request asked{shadow::Sender::kApp, device,         drawn.name,
                          shadow::GetShadow{},  document.token, true};
    if (document.change) {
        asked.action = shadow::UpdateShadow{document.version, *document.change};
    } else if (notes_.history.requests[drawn.id].kind == Kind::kDelete) {
        asked.action = shadow::DeleteShadow{document.version};
    }
    std::string command;
    encode(CommandHeader{}, asked, command);
    submit(device, std::move(command), takes_space(asked),
           [this, id = drawn.id, is_last](const CallResult& given) {
               shadow::Answer answer;
               if (given.answer() == tl::unexpected(CallError::kUnknown)) {
                   return;
               }
               if (!given.answer() || !decode(given.detail, answer) ||
                   answer.status == shadow::Answer::kMoved) {
                   notes_.refused(id);
                   return;
               }
               notes_.hear_answer(answer.json);
               if (is_last) {
                   read_last_.insert(notes_.history.requests[id].shadow);
               }
           });
}

void ShadowApps::call(const Called& called) {
    notes_.history.commands[called.name].is_watched = true;
    request(called.name.first, called.name.second, shadow::DeviceCommand{called.order, {}},
            [this, asked_at = world_.now()](const shadow::Answer& answer) {
                if (answer.status < 300) {
                    notes_.hear_command(answer.json, asked_at);
                }
            });
}

// Mostly the last call, which races its reply. Else it may be a command of a job.
void ShadowApps::cancel() {
    auto& all = notes_.history.commands;
    auto& [name, command] =
        world_.random.chance(2, 3)
            ? *all.find(calls_.back().name)
            : *std::next(all.begin(), static_cast<std::ptrdiff_t>(world_.random.below(all.size())));
    command.cancel_was_asked = true;
    request(name.first, name.second,
            shadow::SteerCommand{shadow::SteerCommand::Action::kCancel, {}},
            [this, asked_at = world_.now()](const shadow::Answer& answer) {
                if (answer.status == 200) {
                    notes_.hear_command(answer.json, asked_at);
                }
            });
}

// --- jobs --------------------------------------------------------------------------------------

void ShadowApps::begin_job() {
    Random& random = world_.random;
    const auto number = [&random](std::uint64_t low, std::uint64_t high) {
        return static_cast<std::uint32_t>(random.between(low, high));
    };
    ShadowHistory::Job& noted = notes_.history.jobs.emplace_back();
    noted.id = concat("job", jobs_.size(), "-", random.below(100));
    noted.stranger = absent_.front() + "-unknown";
    noted.devices = {ready_.begin(), ready_.end()};
    for (const std::string& device : absent_) {
        if (registered_.contains(device)) {
            noted.devices.insert(device);
        }
    }
    noted.devices.insert(noted.stranger);
    for (const std::string& device : noted.devices) {
        ShadowHistory::Command& command = notes_.history.commands[{device, noted.id}];
        command.is_watched = std::ranges::count(ready_, device) != 0;
        command.is_of_job = true;
    }
    Job& job = jobs_.emplace_back(Job{jobs_.size(), shadow::subject_of(noted.id), {}});
    job.plan.order = {"update", "{}", number(1, 4)};
    job.plan.rate = random.chance(1, 3) ? number(5, 20) : 1'000;
    job.plan.stages = {static_cast<std::uint8_t>(number(1, 40)),
                       static_cast<std::uint8_t>(number(40, 90)), 100};
    if (random.chance(1, 3)) {  // Else the absent devices mostly expire before the last stage.
        job.plan.stages = {100};
    }
    job.plan.stage_wait_s = number(0, 2);
    job.plan.failures_percent_max = static_cast<std::uint8_t>(number(10, 101));
    job.plan.answers_min = number(1, 4);
}

namespace {

// To start a job again only shows it.
shadow::SteerJob::Action steering_by(std::uint64_t dice) {
    using Steer = shadow::SteerJob::Action;
    return dice == 0   ? Steer::kCancel
           : dice < 6  ? Steer::kPause
           : dice < 20 ? Steer::kStart
                       : Steer::kResume;
}

}  // namespace

// Each step is repeated until it is answered.
void ShadowApps::drive(Job& job) {
    using Steer = shadow::SteerJob::Action;
    ShadowHistory::Job& noted = notes_.history.jobs[job.index];
    const auto go_on = [&job, step = job.step](const shadow::Answer& answer) {
        if (answer.status < 300 && job.step == step) {
            job.step = step == Job::Step::kDefine ? Job::Step::kEnroll : Job::Step::kStart;
        }
    };
    if (job.step == Job::Step::kDefine) {
        request(job.subject, noted.id, shadow::DefineJob{job.plan}, go_on);
    } else if (job.step == Job::Step::kEnroll) {
        request(job.subject, noted.id, shadow::Enroll{{noted.devices.begin(), noted.devices.end()}},
                go_on);
    } else if (job.step == Job::Step::kStart) {
        steer(job, Steer::kStart);
    } else if (job.step == Job::Step::kSteer && world_.random.chance(1, 4)) {
        const std::uint64_t dice = notes_.fleet.finishing ? 39 : world_.random.below(40);
        if (dice == 0) {
            noted.cancel_was_asked = true;
            for (const std::string& device : noted.devices) {
                notes_.history.commands[{device, noted.id}].cancel_was_asked = true;
            }
        }
        steer(job, steering_by(dice));
    }
}

// A stop counts if no resume can have come behind it.
void ShadowApps::steer(Job& job, shadow::SteerJob::Action action) {
    const auto note_stop = [this, &job](TimeUs at) {
        const ShadowHistory::Job& noted = notes_.history.jobs[job.index];
        for (const std::string& device : noted.devices) {
            TimeUs& stopped_at = notes_.history.commands[{device, noted.id}].stopped_at;
            stopped_at = at == ShadowHistory::kNever ? at : std::min(stopped_at, at);
        }
    };
    const bool resumes = action == shadow::SteerJob::Action::kResume;
    if (resumes) {
        ++job.resumes;
        note_stop(ShadowHistory::kNever);
    }
    request(job.subject, {}, shadow::SteerJob{action},
            [=, this, &job, answered = job.resumes_answered](const shadow::Answer& answer) {
                job.resumes_answered += resumes ? 1 : 0;
                if (answer.status == 200) {
                    job.step = std::max(job.step, Job::Step::kSteer);
                    note_report(job, answer.json);
                } else if (answer.status == 409) {
                    job.step = Job::Step::kOver;
                }
                if (json_member(answer.json, "state") == "stopped" && job.resumes == answered) {
                    note_stop(world_.now());
                }
            });
}

void ShadowApps::note_report(Job& job, std::string_view json) {
    world_.note(concat("job: ", json));
    ShadowHistory::Report& report = notes_.history.jobs[job.index].reports.emplace_back();
    for (const std::string_view state : shadow::kStateNames) {
        if (const std::uint64_t count = json_number(json_member(json, "devices"), state)) {
            report.counts[std::string(state)] = count;
        }
    }
    if (const std::uint64_t silent = json_number(json_member(json, "devices"), "silent")) {
        report.counts["pending"] += silent;
    }
    if (!notes_.history.jobs[job.index].cancel_was_asked) {
        report.stage_percent = job.plan.stages.at(json_number(json, "stage") - 1);
    }
}

// --- the end -----------------------------------------------------------------------------------

std::string ShadowApps::read(QueryKind kind, const std::string& subject,
                             const std::string& name) const {
    const RecordsFound found = state_of_(subject).read_records(
        {shadow::record_key_of({kind, subject, name}), false, {}, 1});
    shadow::Answer answer;
    CW_CHECK(decode(found.records.at(0).value, answer));
    return answer.status == 200 ? answer.json : std::string();
}

std::map<std::string, std::string> ShadowApps::states_in(const Job& job) const {
    const std::string json = read(QueryKind::kJobDevices, job.subject);
    std::map<std::string, std::string> states;
    for (std::size_t at = 0; (at = json.find(R"({"device":)", at + 1)) != std::string::npos;) {
        const std::string_view item = std::string_view{json}.substr(at);
        states.emplace(json_member(item, "device"), json_member(item, "state"));
    }
    return states;
}

std::string ShadowApps::passed_over() const {
    for (const Job& job : jobs_) {
        const std::string& id = notes_.history.jobs[job.index].id;
        for (const auto& [device, state] : states_in(job)) {
            if (state == "pending" && read(QueryKind::kCommand, device, id).empty()) {
                return concat(device, " is pending in ", id, " without a command");
            }
        }
    }
    return "";
}

std::string ShadowApps::unfinished() const {
    if (read_last_.size() != 2 * kFleetDevices) {
        return "a shadow cannot be read";
    }
    for (const Job& job : jobs_) {
        const std::string json = read(QueryKind::kJob, job.subject);
        const std::string_view counts = json_member(json, "devices");
        if (job.step != Job::Step::kOver || json_number(counts, "queued") +
                                                    json_number(counts, "pending") +
                                                    json_number(counts, "silent") !=
                                                0) {
            return concat("the job ", job.subject, " does not end: ", json);
        }
    }
    for (const Called& called : calls_) {
        const std::string json = read(QueryKind::kCommand, called.name.first, called.name.second);
        if (called.order.expiry_s != kOutlastsTheRunS && !json.empty() &&
            json_member(json, "ended_ms").empty()) {
            return "a command does not expire: " + json;
        }
    }
    return "";
}

std::string ShadowApps::judge(const IsRetained& is_retained) {
    ShadowTotals& totals = notes_.totals;
    for (auto& [name, command] : notes_.history.commands) {
        if (const std::string json = read(QueryKind::kCommand, name.first, name.second);
            !json.empty()) {
            notes_.hear_command(json, world_.now());
            command.state = json_member(json, "state");
        }
        command.is_retained =
            is_retained(shadow::command_topic(name.first, name.second, "request"));
        totals.answered += command.state == "succeeded" || command.state == "failed" ? 1 : 0;
        totals.expired += command.state == "expired" || command.state == "timed_out" ? 1 : 0;
        totals.cancelled += command.state == "cancelled" ? 1 : 0;
    }
    for (Job& job : jobs_) {
        const std::string json = read(QueryKind::kJob, job.subject);
        note_report(job, json);
        notes_.history.jobs[job.index].states = states_in(job);
        ++(json_member(json, "state") == "finished" ? totals.jobs_finished : totals.jobs_cancelled);
    }
    std::string text;
    for (const std::string& violation : check_shadows(notes_.history)) {
        append_all(text, text.empty() ? "" : "\n", violation);
    }
    return text;
}

}  // namespace causeway::sim
