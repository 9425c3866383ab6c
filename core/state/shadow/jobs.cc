#include "core/state/shadow/jobs.h"

#include <algorithm>
#include <utility>

#include "core/base/concat.h"
#include "core/base/seeded_bug.h"
#include "core/state/tables.h"

namespace causeway::state {
namespace {

using shadow::State;
using JobPhase = shadow::JobRow::Phase;

constexpr std::uint64_t kJobSlice = 256;
constexpr SetMs kChoosingMs = 3'600'000;
constexpr SetMs kCrowdedPauseMs = 250;
constexpr std::uint64_t kBurstUs = 250'000;  // of its rate, that a job may catch up on

std::string_view name_of_job(std::string_view subject) {
    return subject.substr(0, subject.size() - 1);
}

std::uint64_t failures_of(const shadow::JobRow& job) {
    return job.counts[State::kFailed] + job.counts[State::kTimedOut];
}
std::uint64_t answers_of(const shadow::JobRow& job) {
    return job.counts[State::kSucceeded] + failures_of(job);
}
std::uint64_t passed_by(const shadow::JobRow& job) {
    return job.counts.sum() - job.counts[State::kQueued];
}

// Why it must stop; empty: it need not.
std::string too_many_failures(const shadow::JobRow& job, std::uint64_t answers_min) {
    const std::uint64_t answers = answers_of(job) - job.excused_answers;
    const std::uint64_t failures = failures_of(job) - job.excused_failures;
    return answers < answers_min || failures * 100 <= answers * job.plan.failures_percent_max
               ? std::string()
               : concat(failures, " of ", answers, " devices have failed, which is more than ",
                        job.plan.failures_percent_max, " %");
}

}  // namespace

bool FleetJobs::load() {
    bool sound = true;
    const std::string prefix =
        ShadowTable::key(ShadowTable::Kind::kJob, {}, {}).substr(0, ShadowTable::kSubjectAt);
    context_.kv.scan(prefix, after_prefix(prefix), [&](auto key, std::string_view bytes) {
        sound = decode(bytes, jobs_[std::string(ShadowTable::subject_in(key))]);
        return sound;
    });
    return sound;
}

void FleetJobs::end_entry() {
    for (const std::string& subject : std::exchange(changed_, {})) {
        ShadowTable::Place place{ShadowTable::key(ShadowTable::Kind::kJob, subject, {})};
        shadow::JobRow before;
        table_.find(place, before);
        table_.put(place, jobs_.at(subject));
    }
}

void FleetJobs::erase_row(std::string_view key) {
    ShadowTable::Place place{std::string(key)};
    if (context_.kv.get(key, place.bytes)) {
        table_.erase(place);
    }
    if (ShadowTable::name_in(key).empty()) {
        const std::string subject(ShadowTable::subject_in(key));
        changed_.erase(subject);
        jobs_.erase(subject);
    }
}

FleetJobs::Job* FleetJobs::change(const shadow::Request& request) {
    const auto found = jobs_.find(request.subject);
    if (found == jobs_.end() || found->second.phase == JobPhase::kDeleted ||
        (!request.name.empty() && request.name != found->second.id)) {
        return nullptr;
    }
    changed_.insert(found->first);
    return &*found;
}

shadow::Answer FleetJobs::refusal(std::uint16_t status, std::string_view why) const {
    return shadow::rejection(status, why, {context_.now() / 1000, {}});
}

shadow::Answer FleetJobs::perform(const shadow::Request& request, const shadow::DefineJob& define) {
    const std::string_view name = name_of_job(request.subject);
    if (const auto found = jobs_.find(request.subject); found != jobs_.end()) {
        if (found->second.phase == JobPhase::kDeleted) {
            return refusal(409, "a job of this name is still being deleted: try again");
        }
        return found->second.plan == define.plan
                   ? shadow::Answer{200, job_json(name, found->second, true)}
                   : refusal(409, "there is another job of this name");
    }
    if (jobs_.size() >= shadow::kJobsMax || !table_.has_room(define.plan.order.payload.size())) {
        return refusal(507, "the set has no room for more jobs: delete some that have ended");
    }
    shadow::JobRow& job = jobs_[std::string(request.subject)];
    job.plan = define.plan;
    job.id = request.name;
    job.made_at = context_.now();
    job.due_at = context_.now() + kChoosingMs;
    changed_.emplace(request.subject);
    return {201, job_json(name, job, true)};
}

shadow::Answer FleetJobs::perform(const shadow::Request& request, const shadow::Enroll& enroll) {
    Job* job = change(request);
    if (job == nullptr || job->second.phase != JobPhase::kChoosing) {
        return refusal(409, "the job chooses no devices any more");
    }
    for (const std::string_view device : enroll.devices) {
        ShadowTable::Place place{
            ShadowTable::key(ShadowTable::Kind::kJobDevice, job->first, device)};
        if (!table_.has_room(place.key.size())) {
            return refusal(507, "the set has no room for the job's devices");
        }
        if (shadow::JobDeviceRow row; !device.empty() && !table_.find(place, row)) {
            table_.put(place, row);
            ++job->second.counts[State::kQueued];
        }
    }
    return {200, "{}"};
}

shadow::Answer FleetJobs::perform(const shadow::Request& request, const shadow::Outcome& outcome) {
    Job* job = change(request);
    if (job == nullptr ||
        !move(*job, outcome.device, State::kPending, {outcome.state, outcome.result})) {
        return {};
    }
    shadow::JobRow& row = job->second;
    if (row.phase != JobPhase::kRunning) {
        return {};
    }
    if (std::string why = too_many_failures(row, row.plan.answers_min);
        !why.empty() && row.counts[State::kQueued] + row.counts[State::kPending] != 0) {
        enter(*job, JobPhase::kStopped, std::move(why));
    } else if (row.due_at == 0 || row.counts[State::kPending] == 0) {
        row.due_at = context_.now();
    }
    return {};
}

shadow::Answer FleetJobs::perform(const shadow::Request& request, const shadow::SteerJob& steer) {
    using Action = shadow::SteerJob::Action;
    Job* job = change(request);
    if (job == nullptr) {
        return refusal(404, "there is no such job");
    }
    shadow::JobRow& row = job->second;
    const JobPhase phase = row.phase;
    if (steer.action == Action::kStart && phase == JobPhase::kChoosing) {
        enter(*job, JobPhase::kRunning, {});
        row.sweeps = false;
    } else if (steer.action == Action::kPause && phase == JobPhase::kRunning) {
        enter(*job, JobPhase::kStopped, "it was paused");
    } else if (steer.action == Action::kResume && phase == JobPhase::kStopped) {
        row.excused_answers = answers_of(row);
        row.excused_failures = failures_of(row);
        row.stage_is_excused = true;
        enter(*job, JobPhase::kRunning, {});
    } else if (steer.action == Action::kCancel && phase != JobPhase::kFinished) {
        enter(*job, JobPhase::kCancelled, phase == JobPhase::kCancelled ? row.reason : "");
    } else if (steer.action == Action::kDelete) {
        if (phase < JobPhase::kCancelled || row.counts[State::kPending] != 0) {
            return refusal(409, "the job has not ended: cancel it, and wait for its commands");
        }
        enter(*job, JobPhase::kDeleted, {});
    } else if (steer.action != Action::kStart && phase != JobPhase::kRunning &&
               phase != JobPhase::kStopped) {
        return refusal(409, "the job has ended, or has not begun");
    }
    return {200, job_json(name_of_job(job->first), row, true)};
}

bool FleetJobs::move(Job& job, std::string_view device, State from,
                     const shadow::JobDeviceRow& to) {
    ShadowTable::Place place{ShadowTable::key(ShadowTable::Kind::kJobDevice, job.first, device)};
    if (shadow::JobDeviceRow row; !table_.find(place, row) || row.state != from) {
        return false;
    }
    table_.put(place, to);
    --job.second.counts[from];
    ++job.second.counts[to.state];
    return true;
}

void FleetJobs::enter(Job& job, JobPhase phase, std::string reason) {
    shadow::JobRow& row = job.second;
    const bool is_news = std::exchange(row.phase, phase) != phase;
    row.reason = std::move(reason);
    row.sweeps = phase != JobPhase::kFinished;
    row.swept.clear();
    row.due_at = row.sweeps ? context_.now() : 0;
    if (is_news && phase != JobPhase::kRunning && phase != JobPhase::kDeleted) {
        voice_.emit(EventKind::kJobStopped, {}, std::string(name_of_job(job.first)),
                    [&] { return job_json(name_of_job(job.first), row, false); });
    }
}

std::vector<FleetJobs::Device> FleetJobs::devices_behind(const Job& job, std::string_view after,
                                                         std::uint64_t max) const {
    std::vector<Device> devices;
    table_.scan(ShadowTable::Kind::kJobDevice, job.first, after, [&](auto key, auto bytes) {
        shadow::JobDeviceRow row;
        decode(bytes, row);
        devices.push_back({std::string(key), row.state});
        return devices.size() < max;
    });
    return devices;
}

// Effect: the next devices are told of the job's phase.
void FleetJobs::sweep(Job& job) {
    using Action = shadow::SteerCommand::Action;
    shadow::JobRow& row = job.second;
    const bool ends = row.phase >= JobPhase::kCancelled;
    const Action action = ends                              ? Action::kCancel
                          : row.phase == JobPhase::kStopped ? Action::kHold
                                                            : Action::kOffer;
    const std::vector<Device> devices = devices_behind(job, row.swept, kJobSlice);
    for (const Device& device : devices) {
        if (row.phase == JobPhase::kDeleted) {
            erase_row(ShadowTable::key(ShadowTable::Kind::kJobDevice, job.first, device.key));
        } else if (device.state == State::kPending) {
            if (voice_.is_crowded(device.key)) {
                row.due_at = context_.now() + kCrowdedPauseMs;
                return;
            }
            voice_.post({shadow::Sender::kSet, device.key, row.id,
                         shadow::SteerCommand{action, name_of_job(job.first)}});
        } else if (ends) {
            move(job, device.key, State::kQueued, {State::kCancelled, {}});
        }
        row.swept = device.key;
    }
    row.sweeps = devices.size() == kJobSlice && (ends || row.swept < row.sent);
    if (!row.sweeps && row.phase == JobPhase::kDeleted) {
        erase_row(ShadowTable::key(ShadowTable::Kind::kJob, job.first, {}));
    } else if (!row.sweeps && row.phase != JobPhase::kRunning) {
        row.due_at = 0;
    }
}

void FleetJobs::send(Job& job, std::uint64_t devices_max) {
    shadow::JobRow& row = job.second;
    const std::uint64_t now_us = context_.now() * 1000;
    const std::uint64_t each_us = std::max<std::uint64_t>(1'000'000 / row.plan.rate, 1);
    row.sent_at_us = std::max(row.sent_at_us, now_us - std::min(now_us, kBurstUs + each_us));
    const std::uint64_t count =
        std::min({devices_max, kJobSlice, (now_us - std::min(now_us, row.sent_at_us)) / each_us});
    row.due_at = context_.now() + kCrowdedPauseMs;
    for (const Device& device :
         count == 0 ? std::vector<Device>() : devices_behind(job, row.sent, count)) {
        const bool crowded = voice_.is_crowded(device.key);
        if (crowded && !CAUSEWAY_BUG(kCursorBeforeCommands)) {
            return;
        }
        row.sent = device.key;
        row.sent_at_us += each_us;
        if (move(job, device.key, State::kQueued, {State::kPending, {}}) && !crowded) {
            voice_.post({shadow::Sender::kSet,
                         device.key,
                         row.id,
                         shadow::Call{row.plan.order, name_of_job(job.first)},
                         {},
                         true});
        }
    }
    row.due_at = (row.sent_at_us + each_us + 999) / 1000;
}

// Devices that are away must not hold up the others, and silence must not pass for success.
void FleetJobs::end_stage(Job& job) {
    shadow::JobRow& row = job.second;
    const bool is_last = row.counts[State::kQueued] == 0;
    const SetMs waited_at = row.sent_at_us / 1000 + SetMs{row.plan.stage_wait_s} * 1000;
    if (row.counts[State::kPending] != 0 &&
        (is_last || waited_at > context_.now() || 2 * answers_of(row) < passed_by(row))) {
        row.due_at = !is_last && waited_at > context_.now() ? waited_at : 0;
    } else if (is_last) {
        enter(job, JobPhase::kFinished, {});
    } else if (std::string why = too_many_failures(row, 1); !why.empty()) {
        enter(job, JobPhase::kStopped, std::move(why));
    } else if (row.counts[State::kSucceeded] == 0 && !row.stage_is_excused) {
        enter(job, JobPhase::kStopped, "no device has succeeded");
    } else {
        // A stage of a small fleet may have no device of its own.
        const auto has_more = [&row](std::uint64_t percent) {
            return row.counts.sum() * percent > passed_by(row) * 100;
        };
        row.stage = static_cast<std::uint8_t>(std::ranges::find_if(row.plan.stages, has_more) -
                                              row.plan.stages.begin());
        row.stage_is_excused = false;
    }
}

SetMs FleetJobs::next_timer() const {
    SetMs first = 0;
    for (const auto& [subject, job] : jobs_) {
        first = job.due_at == 0 || context_.is_ghost(subject) ? first : earlier(first, job.due_at);
    }
    return first;
}

void FleetJobs::step() {
    const SetMs first = next_timer();
    if (first == 0 || first > context_.now()) {
        return;
    }
    Job& job = *std::ranges::find_if(jobs_, [&](const Job& one) {
        return one.second.due_at == first && !context_.is_ghost(one.first);
    });
    shadow::JobRow& row = job.second;
    changed_.insert(job.first);
    row.due_at = context_.now();
    const std::uint64_t share = (row.counts.sum() * row.plan.stages.at(row.stage) + 99) / 100;
    if (row.sweeps) {
        sweep(job);
    } else if (row.phase == JobPhase::kChoosing) {
        enter(job, JobPhase::kCancelled, "its devices were not all chosen within an hour");
    } else if (passed_by(row) < share) {
        send(job, share - passed_by(row));
    } else {
        end_stage(job);
    }
}

shadow::Answer FleetJobs::show(const shadow::Query& query) const {
    const auto found = jobs_.find(query.subject);
    return found == jobs_.end() || found->second.phase == JobPhase::kDeleted
               ? refusal(404, "there is no such job")
               : shadow::Answer{200, job_json(name_of_job(query.subject), found->second, true)};
}

shadow::Answer FleetJobs::list() const {
    std::string json = "[";
    const char* comma = "";
    for (const auto& [subject, job] : jobs_) {
        if (job.phase != JobPhase::kDeleted && !context_.is_ghost(subject)) {
            append_all(json, std::exchange(comma, ","), job_json(name_of_job(subject), job, false));
        }
    }
    return {200, json + "]"};
}

shadow::Answer FleetJobs::list_devices(const shadow::Query& query) const {
    if (shadow::Answer job = show(query); job.status != 200) {
        return job;
    }
    return table_.page(
        ShadowTable::Kind::kJobDevice, query, "devices", [&](auto device, std::string_view bytes) {
            shadow::JobDeviceRow row;
            return decode(bytes, row) && query.wants(row.state)
                       ? concat(R"({"device":")", shadow::escaped(device), R"(","state":")",
                                name(row.state), row.result.empty() ? "\"" : R"(","result":)",
                                row.result, "}")
                       : std::string();
        });
}

}  // namespace causeway::state
