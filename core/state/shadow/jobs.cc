#include "core/state/shadow/jobs.h"

#include <algorithm>
#include <utility>

#include "core/base/concat.h"
#include "core/base/seeded_bug.h"
#include "core/state/shadow/stages.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

using shadow::State;
using JobPhase = shadow::JobRow::Phase;
using DeviceMark = shadow::JobDeviceRow::Mark;

constexpr std::uint64_t kJobSlice = 256;
constexpr SetMs kChoosingMs = 3'600'000;
constexpr SetMs kBusyPauseMs = 250;
constexpr SetMs kFullPauseMs = 5'000;
constexpr std::string_view kPaused = "it was paused";
constexpr std::string_view kNoRoomForNewcomers = "its set has no room for further devices";
constexpr std::uint64_t kBurstUs = 250'000;  // how much lost time a job may make up for

std::string_view name_of_job(std::string_view subject) {
    return subject.substr(0, subject.size() - 1);
}

// Devices that appeared while their stage was full have to be asked again once it has room, which
// it gains when the job's devices change. Precondition: the stage was full.
void announce_again_if_stage_has_room(shadow::JobRow& job, SetMs now) {
    if (!stages::is_last_stage(job) && stages::devices_left_to_admit_in_stage(job) != 0) {
        job.rollout.again_at = earlier(job.rollout.again_at, now + kFullPauseMs);
    }
}

bool is_stage_full(const shadow::JobRow& job) {
    return job.counts[State::kQueued] != 0 && stages::devices_left_to_admit_in_stage(job) == 0;
}

// A pass over a large job takes thousands of entries, so it is only the last resort.
void remember_newcomer(shadow::JobRow& job, std::string_view device, SetMs now) {
    if (job.newcomers.size() < shadow::kNewcomersMax) {
        job.newcomers.emplace_back(device);
    } else {
        job.rollout.again_at = earlier(job.rollout.again_at, now + kFullPauseMs);
    }
}

// An open job may run for years, and its early successes must not outweigh a run of late failures.
// So it excuses older answers, in the proportion that they have. Failures by silence come later
// than the successes of their time, so it keeps enough answers to weigh those that are still due.
void excuse_older_answers(shadow::JobRow& job) {
    constexpr std::uint64_t kRecentAnswers = 200;
    const std::uint64_t percent = std::max<std::uint64_t>(job.plan.failures_percent_max, 1);
    const auto kept = std::max<std::uint64_t>(
        {kRecentAnswers, job.plan.answers_min, 2 * job.rollout.reached * 100 / percent});
    const std::uint64_t answers = stages::answered_device_count(job) - job.excused_answers;
    if (answers >= 2 * kept) {
        const std::uint64_t failures = stages::failed_device_count(job) - job.excused_failures;
        job.excused_answers += answers - kept;
        job.excused_failures += failures - (failures * kept / answers);
    }
}

}  // namespace

bool FleetJobs::load() {
    bool ok = true;
    const std::string prefix = ShadowTable::row_key(ShadowTable::Kind::kJob, {}, {})
                                   .substr(0, ShadowTable::kSubjectOffsetInKey);
    context_.kv.scan(prefix, after_prefix(prefix), [&](auto key, std::string_view bytes) {
        const std::string subject(ShadowTable::subject_of_key(key));
        ok = decode(bytes, jobs_[subject]);
        if (jobs_[subject].due_at != 0) {
            job_subjects_with_timer_.insert(subject);
        }
        return ok;
    });
    return ok;
}

void FleetJobs::write_changed_jobs() {
    for (const std::string& subject : std::exchange(unwritten_job_subjects_, {})) {
        ShadowTable::StoredRow stored_row{
            ShadowTable::row_key(ShadowTable::Kind::kJob, subject, {})};
        shadow::JobRow before;
        table_.load_row(stored_row, before);
        table_.put_row(stored_row, jobs_.at(subject));
        if (jobs_.at(subject).due_at == 0) {
            job_subjects_with_timer_.erase(subject);
        }
    }
}

void FleetJobs::erase_row(std::string_view key) {
    ShadowTable::StoredRow stored_row{std::string(key)};
    if (context_.kv.get(key, stored_row.bytes)) {
        table_.erase_row(stored_row);
    }
    if (ShadowTable::name_of_key(key).empty()) {
        const std::string subject(ShadowTable::subject_of_key(key));
        unwritten_job_subjects_.erase(subject);
        job_subjects_with_timer_.erase(subject);
        jobs_.erase(subject);
    }
}

FleetJobs::Job* FleetJobs::find_and_mark_changed(const shadow::Request& request) {
    const auto found = jobs_.find(request.subject);
    if (found == jobs_.end() || found->second.phase == JobPhase::kDeleted ||
        (!request.name.empty() && request.name != found->second.id)) {
        return nullptr;
    }
    unwritten_job_subjects_.insert(found->first);
    job_subjects_with_timer_.insert(found->first);
    return &*found;
}

shadow::Answer FleetJobs::error_answer(std::uint16_t status, std::string_view why) const {
    return shadow::rejection(status, why, {context_.date() / 1000, {}});
}

std::string FleetJobs::json_of(const Job& job, bool with_payload) const {
    const bool detailed = !context_.below_level_21();
    shadow::JobRow shown = job.second;
    if (detailed && shown.phase == JobPhase::kRunning && shown.due_at == 0) {
        shown.reason = stages::wait_reason(shown);
    }
    return job_json(name_of_job(job.first), shown, {with_payload, detailed, detailed});
}

bool FleetJobs::make_capacity_for_new_job() {
    if (context_.below_level_21()) {
        return jobs_.size() < shadow::kJobsMax;
    }
    std::size_t open = 0;
    std::size_t ended = 0;
    const Job* oldest = nullptr;
    for (const Job& job : jobs_) {
        const shadow::JobRow& row = job.second;
        if (context_.is_ghost(job.first)) {
            continue;
        }
        if (row.phase < JobPhase::kCancelled || row.phase == JobPhase::kDeleted ||
            row.is_stopping()) {
            ++open;
            continue;
        }
        ++ended;
        oldest = oldest == nullptr || row.made_at < oldest->second.made_at ? &job : oldest;
    }
    if (open < shadow::kJobsMax && ended >= shadow::kEndedJobsMax) {
        enter_phase(*find_and_mark_changed({{}, oldest->first, {}, {}}), JobPhase::kDeleted, {});
    }
    return open < shadow::kJobsMax;
}

shadow::Answer FleetJobs::apply(const shadow::Request& request, const shadow::DefineJob& define) {
    if (const auto found = jobs_.find(request.subject); found != jobs_.end()) {
        if (found->second.phase == JobPhase::kDeleted) {
            return error_answer(409, "a job of this name is still being deleted: try again");
        }
        // A repeated request may have reached another node, which has another URL.
        shadow::Plan repeated = define.plan;
        repeated.file.base_url = found->second.plan.file.base_url;
        return found->second.plan == repeated
                   ? shadow::Answer{200, json_of(*found, true)}
                   : error_answer(409, "there is another job of this name");
    }
    if (!table_.has_capacity(define.plan.order.payload.size())) {
        return error_answer(507, "the set has no room for more jobs: delete some that have ended");
    }
    if (!make_capacity_for_new_job()) {
        return error_answer(507,
                            context_.below_level_21()
                                ? "the set has no room for more jobs: delete some that have ended"
                                : "256 jobs are open in the set of this name: cancel some");
    }
    shadow::JobRow& job = jobs_[std::string(request.subject)];
    job.plan = define.plan;
    job.id = request.name;
    job.made_at = context_.date();
    job.due_at = context_.now() + kChoosingMs;
    return {201, json_of(*find_and_mark_changed(request), true)};
}

shadow::Answer FleetJobs::apply(const shadow::Request& request, const shadow::Enroll& enroll) {
    Job* job = find_and_mark_changed(request);
    if (job == nullptr ||
        (job->second.phase != JobPhase::kChoosing && !job->second.takes_newcomers())) {
        return error_answer(409, "the job chooses no devices any more");
    }
    shadow::JobRow& row = job->second;
    const bool runs = row.phase == JobPhase::kRunning;
    const bool was_full = is_stage_full(row);
    shadow::Answer answer{200, "{}"};
    for (const std::string_view device : enroll.devices) {
        ShadowTable::StoredRow stored_row{
            ShadowTable::row_key(ShadowTable::Kind::kJobDevice, job->first, device)};
        if (!table_.has_capacity(stored_row.key.size())) {
            answer = error_answer(507, "the set has no room for the job's devices");
            break;
        }
        if (shadow::JobDeviceRow added; !device.empty() && !table_.load_row(stored_row, added)) {
            table_.put_row(stored_row, added);
            ++row.counts[State::kQueued];
            if (runs && device <= row.rollout.cursor) {
                remember_newcomer(row, device, context_.now());
            }
        }
    }
    if (runs && was_full) {
        announce_again_if_stage_has_room(row, context_.now());
    }
    if (runs) {
        if (answer.status != 200 || row.reason == kNoRoomForNewcomers) {
            row.reason = answer.status == 200 ? "" : kNoRoomForNewcomers;
        }
        row.due_at = context_.now();
    }
    return answer;
}

bool FleetJobs::release_device(Job& job, std::string_view device, State from) {
    shadow::JobRow& row = job.second;
    const bool was_full = is_stage_full(row);
    if (!set_device_state(job, device, from, {State::kExpired, {}})) {
        return false;
    }
    erase_row(ShadowTable::row_key(ShadowTable::Kind::kJobDevice, job.first, device));
    --row.counts[State::kExpired];
    if (was_full) {
        announce_again_if_stage_has_room(row, context_.now());
    }
    return true;
}

shadow::Answer FleetJobs::apply(const shadow::Request& request, const shadow::Outcome& outcome) {
    Job* job = find_and_mark_changed(request);
    if (job != nullptr &&
        set_device_state(*job, outcome.device, State::kPending, {outcome.state, outcome.result})) {
        if (job->second.plan.traits.stays_open && outcome.state == State::kSucceeded) {
            excuse_older_answers(job->second);
        }
        stop_job_or_schedule_stage_check(*job);
    }
    return {};
}

namespace {

void count_confirmed_stop(shadow::Rollout& rollout, std::uint64_t stop) {
    rollout.unconfirmed -= stop == rollout.stops && rollout.unconfirmed != 0 ? 1 : 0;
}

DeviceMark mark_for(shadow::Report::Kind kind) {
    return kind == shadow::Report::Kind::kSilent ? DeviceMark::kSilent : DeviceMark::kReached;
}

// What becomes of a device whose command could not be made.
State state_without_room(const shadow::JobRow& row) {
    return row.phase >= JobPhase::kCancelled ? State::kCancelled : State::kQueued;
}

}  // namespace

shadow::Answer FleetJobs::apply(const shadow::Request& request, const shadow::Report& report) {
    using Kind = shadow::Report::Kind;
    Job* job = find_and_mark_changed(request);
    if (job == nullptr) {
        return {};
    }
    shadow::JobRow& row = job->second;
    shadow::Rollout& rollout = row.rollout;
    const bool admits =
        row.phase == JobPhase::kRunning && !stages::is_last_stage(row) &&
        (stages::devices_left_to_admit_in_stage(row) != 0 || CAUSEWAY_BUG(kStageOverfilled));
    const auto skip = [&](State outcome) {
        const bool moved = set_device_state(*job, report.device, State::kQueued, {outcome, {}});
        rollout.skipped += moved ? 1 : 0;
        return moved;
    };
    if (report.kind == Kind::kStopped) {
        count_confirmed_stop(rollout, report.stop);
    } else if (report.kind == Kind::kReached || report.kind == Kind::kSilent) {
        set_device_state(*job, report.device, State::kPending,
                         {State::kPending, {}, mark_for(report.kind)});
    } else if (report.kind == Kind::kNoRoom) {
        set_device_state(*job, report.device, State::kPending,
                         {state_without_room(row), {}, DeviceMark::kAnnounced});
        rollout.again_at = earlier(rollout.again_at, context_.now() + kFullPauseMs);
        if (row.phase == JobPhase::kRunning) {
            row.reason = concat(report.device, " cannot be asked yet: ", report.why);
        }
    } else if (report.kind == Kind::kRemoved) {
        skip(State::kCancelled);
        // An app may have cancelled the device's queued command while the job was withdrawing it.
        set_device_state(*job, report.device, State::kExpired, {State::kCancelled, {}});
    } else if (report.kind == Kind::kUnseen && row.takes_newcomers()) {
        release_device(*job, report.device, State::kPending);
    } else if (report.kind == Kind::kUnseen) {
        set_device_state(*job, report.device, State::kPending, {State::kExpired, {}});
    } else if (report.kind == Kind::kAbsent) {
        // A device counts as absent only while its stage has a free place for it.
        if (admits && report.device <= rollout.cursor &&
            (row.takes_newcomers() ? release_device(*job, report.device, State::kQueued)
                                   : skip(State::kExpired))) {
            // The job may have announced the command to the device again while this report was on
            // its way.
            notifier_.send_request(
                {shadow::Sender::kSet, report.device, row.id,
                 shadow::SteerCommand{shadow::SteerCommand::Action::kCancel, {}}});
        }
    } else if (admits &&
               set_device_state(*job, report.device, State::kQueued, {State::kPending, {}})) {
        rollout.admitted_at = context_.now();
        send_command(*job, report.device, false);
    }
    stop_job_or_schedule_stage_check(*job);
    return {};
}

void FleetJobs::stop_job_or_schedule_stage_check(Job& job) {
    shadow::JobRow& row = job.second;
    if (row.phase != JobPhase::kRunning) {
        return;
    }
    if (std::string why = stages::failure_stop_reason(row, row.plan.answers_min);
        !why.empty() &&
        (row.counts[State::kQueued] + row.counts[State::kPending] != 0 || row.takes_newcomers())) {
        enter_phase(job, JobPhase::kStopped, std::move(why));
    } else if (row.due_at == 0 || row.counts[State::kPending] == row.rollout.silent ||
               (row.rollout.again_at != 0 && row.rollout.again_at < row.due_at)) {
        row.due_at = context_.now();
    }
}

shadow::Answer FleetJobs::apply(const shadow::Request& request, const shadow::SteerJob& admin) {
    using Action = shadow::SteerJob::Action;
    Job* job = find_and_mark_changed(request);
    if (job == nullptr) {
        return error_answer(404, "there is no such job");
    }
    shadow::JobRow& row = job->second;
    const JobPhase phase = row.phase;
    if (admin.action == Action::kStart && phase == JobPhase::kChoosing) {
        enter_phase(*job, JobPhase::kRunning, {});
        row.sweeps = false;
    } else if (admin.action == Action::kPause && phase == JobPhase::kRunning) {
        enter_phase(*job, JobPhase::kStopped, std::string(kPaused));
    } else if (admin.action == Action::kPause && row.is_stopping() && phase == JobPhase::kStopped) {
        enter_phase(*job, phase, row.reason);  // A recovery may have lost the confirmations.
    } else if (admin.action == Action::kResume && phase == JobPhase::kStopped) {
        row.excused_answers = stages::answered_device_count(row);
        row.excused_failures = stages::failed_device_count(row);
        row.stage_is_excused = true;
        row.rollout.cursor.clear();
        enter_phase(*job, JobPhase::kRunning, {});
    } else if (admin.action == Action::kCancel && phase != JobPhase::kFinished) {
        enter_phase(*job, JobPhase::kCancelled, phase == JobPhase::kCancelled ? row.reason : "");
    } else if (admin.action == Action::kClose) {
        if (!row.plan.traits.stays_open) {
            return error_answer(409, "the job was not started to stay open, so it is closed");
        }
        row.is_closed = true;
        row.due_at = phase == JobPhase::kRunning ? context_.now() : row.due_at;
    } else if (admin.action == Action::kDelete) {
        if (phase < JobPhase::kCancelled || row.counts[State::kPending] != 0) {
            return error_answer(409, "the job has not ended: cancel it, and wait for its commands");
        }
        enter_phase(*job, JobPhase::kDeleted, {});
    } else if (admin.action != Action::kStart && phase != JobPhase::kRunning &&
               phase != JobPhase::kStopped) {
        return error_answer(409, "the job has ended, or has not begun");
    }
    return {200, json_of(*job, true)};
}

bool FleetJobs::set_device_state(Job& job, std::string_view device, State from,
                                 const shadow::JobDeviceRow& to) {
    ShadowTable::StoredRow stored_row{
        ShadowTable::row_key(ShadowTable::Kind::kJobDevice, job.first, device)};
    shadow::JobDeviceRow before;
    if (!table_.load_row(stored_row, before) || before.state != from) {
        return false;
    }
    table_.put_row(stored_row, to);
    shadow::JobRow& row = job.second;
    --row.counts[from];
    ++row.counts[to.state];
    row.rollout.reached += to.mark == DeviceMark::kReached ? 1 : 0;
    row.rollout.reached -= before.mark == DeviceMark::kReached ? 1 : 0;
    row.rollout.silent += to.mark == DeviceMark::kSilent ? 1 : 0;
    row.rollout.silent -= before.mark == DeviceMark::kSilent ? 1 : 0;
    // A silent device whose failure was excused may have answered since, which lowers the counts.
    row.excused_failures = std::min(row.excused_failures, stages::failed_device_count(row));
    row.excused_answers = std::min(row.excused_answers, stages::answered_device_count(row));
    return true;
}

void FleetJobs::enter_phase(Job& job, JobPhase phase, std::string reason) {
    shadow::JobRow& row = job.second;
    const bool is_new_phase = std::exchange(row.phase, phase) != phase;
    row.reason = std::move(reason);
    row.sweeps = phase != JobPhase::kFinished;
    row.swept.clear();
    row.due_at = row.sweeps ? context_.now() : 0;
    const bool confirms = !context_.below_level_21();
    row.rollout.stops += confirms && phase == JobPhase::kStopped ? 1 : 0;
    row.rollout.unconfirmed = 0;
    if (is_new_phase && phase != JobPhase::kRunning && phase != JobPhase::kDeleted) {
        notifier_.emit_event(EventKind::kJobStopped, {}, std::string(name_of_job(job.first)), [&] {
            return job_json(name_of_job(job.first), row, {.with_silent = confirms});
        });
    }
}

void FleetJobs::send_phase_to_next_devices(Job& job) {
    using Action = shadow::SteerCommand::Action;
    shadow::JobRow& row = job.second;
    const bool ends = row.phase >= JobPhase::kCancelled;
    const Action action = ends                              ? Action::kCancel
                          : row.phase == JobPhase::kStopped ? Action::kHold
                                                            : Action::kOffer;
    // An unavailable set must not delay a stop for the devices of the other sets.
    const bool is_urgent = !context_.below_level_21() && action != Action::kOffer;
    const std::uint64_t stop = action == Action::kHold ? row.rollout.stops : 0;
    const std::vector<TargetDevice> devices = devices_after(job, row.swept, kJobSlice);
    for (const TargetDevice& device : devices) {
        if (ends && device.state == State::kQueued && device.mark == DeviceMark::kAnnounced) {
            notifier_.send_request(
                {shadow::Sender::kSet, device.key, row.id, shadow::SteerCommand{action, {}}});
        }
        if (row.phase == JobPhase::kDeleted) {
            erase_row(ShadowTable::row_key(ShadowTable::Kind::kJobDevice, job.first, device.key));
        } else if (device.state == State::kPending) {
            if (!is_urgent && notifier_.is_peer_channel_nearly_full(device.key)) {
                row.due_at = context_.now() + kBusyPauseMs;
                return;
            }
            row.rollout.unconfirmed += stop != 0 ? 1 : 0;
            notifier_.send_request({shadow::Sender::kSet, device.key, row.id,
                                    shadow::SteerCommand{action, name_of_job(job.first), stop}});
        } else if (ends) {
            set_device_state(job, device.key, State::kQueued, {State::kCancelled, {}});
        }
        row.swept = device.key;
    }
    row.sweeps = devices.size() == kJobSlice && (ends || row.swept < row.sent);
    if (row.sweeps) {
        return;
    }
    if (row.phase == JobPhase::kDeleted) {
        erase_row(ShadowTable::row_key(ShadowTable::Kind::kJob, job.first, {}));
    } else if (row.phase != JobPhase::kRunning) {
        row.due_at = 0;
    }
}

void FleetJobs::send_command(const Job& job, std::string_view device, bool announces) {
    const shadow::Plan& plan = job.second.plan;
    shadow::DeviceCommand call{
        {plan.order.name, announces ? "" : plan.order.payload, plan.order.expiry_s},
        name_of_job(job.first),
        context_.below_level_21() ? 0 : stages::silence_timeout_s(plan),
        announces,
        plan.traits,
        plan.file};
    notifier_.send_request(
        {shadow::Sender::kSet, device, job.second.id, std::move(call), {}, true});
}

bool FleetJobs::send_to_next_devices(Job& job) {
    shadow::JobRow& row = job.second;
    const bool in_passes = !context_.below_level_21();
    const bool announces = in_passes && !stages::is_last_stage(row);
    std::string& cursor = in_passes ? row.rollout.cursor : row.sent;
    const std::uint64_t now_us = context_.now() * 1000;
    const std::uint64_t each_us = std::max<std::uint64_t>(1'000'000 / row.plan.rate, 1);
    const std::uint64_t paid_us =
        std::max(row.sent_at_us, now_us - std::min(now_us, kBurstUs + each_us));
    std::uint64_t left = std::min(
        announces ? kJobSlice : std::min(stages::devices_left_to_admit_in_stage(row), kJobSlice),
        (now_us - std::min(now_us, paid_us)) / each_us);
    const bool serves_newcomers = !row.newcomers.empty();
    const std::vector<TargetDevice> devices =
        serves_newcomers ? newcomers_of(job) : devices_after(job, cursor, kJobSlice);
    const auto pass = [&](const TargetDevice& device) {
        if (serves_newcomers) {
            row.newcomers.erase(row.newcomers.begin());
        } else {
            cursor = device.key;
        }
    };
    if (devices.empty() && in_passes) {
        return false;
    }
    row.sent_at_us = paid_us;
    row.due_at = context_.now() + kBusyPauseMs;
    for (const TargetDevice& device : devices) {
        if (in_passes && device.state != State::kQueued) {
            pass(device);
            continue;
        }
        if (left-- == 0) {
            break;
        }
        const bool crowded = notifier_.is_peer_channel_nearly_full(device.key);
        if (crowded && (announces || !CAUSEWAY_BUG(kCursorBeforeCommands))) {
            return true;
        }
        pass(device);
        row.sent = std::max(row.sent, device.key);
        row.sent_at_us += each_us;
        const auto to = announces ? shadow::JobDeviceRow{State::kQueued, {}, DeviceMark::kAnnounced}
                                  : shadow::JobDeviceRow{State::kPending, {}};
        if (set_device_state(job, device.key, State::kQueued, to) && !crowded) {
            send_command(job, device.key, announces);
        }
    }
    row.due_at = (row.sent_at_us + each_us + 999) / 1000;
    return true;
}

void FleetJobs::wait_or_end_stage(Job& job) {
    using Kind = stages::NextStep::Kind;
    shadow::JobRow& row = job.second;
    shadow::Rollout& rollout = row.rollout;
    if (rollout.again_at != 0 && rollout.again_at <= context_.now()) {
        rollout.again_at = 0;
        rollout.cursor.clear();
        row.reason.clear();
        return;
    }
    stages::NextStep verdict = stages::decide_next_step(row, context_.now());
    if (verdict.kind == Kind::kWait) {
        row.due_at = earlier(verdict.wait_until, rollout.again_at);
    } else if (verdict.kind == Kind::kNextStage) {
        row.stage = verdict.next_stage;
        row.stage_is_excused = false;
        rollout.cursor.clear();
    } else {
        enter_phase(job, verdict.kind == Kind::kStop ? JobPhase::kStopped : JobPhase::kFinished,
                    std::move(verdict.stop_reason));
    }
}

SetMs FleetJobs::next_timer() const {
    SetMs first = 0;
    for (const std::string& subject : job_subjects_with_timer_) {
        first = context_.is_ghost(subject) ? first : earlier(first, jobs_.at(subject).due_at);
    }
    return first;
}

void FleetJobs::advance_due_job() {
    const SetMs first = next_timer();
    if (first == 0 || first > context_.now()) {
        return;
    }
    Job& job = *std::ranges::find_if(jobs_, [&](const Job& one) {
        return one.second.due_at == first && !context_.is_ghost(one.first);
    });
    shadow::JobRow& row = job.second;
    unwritten_job_subjects_.insert(job.first);
    row.due_at = context_.now();
    if (row.sweeps) {
        send_phase_to_next_devices(job);
    } else if (row.phase == JobPhase::kChoosing) {
        enter_phase(job, JobPhase::kCancelled, "its devices were not all chosen within an hour");
    } else if (stages::devices_left_to_admit_in_stage(row) == 0 || !send_to_next_devices(job)) {
        wait_or_end_stage(job);
    }
}

void FleetJobs::collect_auto_stopped_jobs(std::map<std::string, std::string>& stopped) const {
    for (const auto& [subject, job] : jobs_) {
        if (job.phase == JobPhase::kStopped && job.reason != kPaused &&
            !context_.is_ghost(subject)) {
            stopped.emplace(name_of_job(subject), job.reason);
        }
    }
}

}  // namespace causeway::state
