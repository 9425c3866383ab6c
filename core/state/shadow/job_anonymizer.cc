#include "core/state/shadow/job_anonymizer.h"

#include "core/base/concat.h"

namespace causeway::state {
namespace {

// Returns a text that sorts just before the key, and after every smaller key, since no UTF-8 has
// the byte 0xFF. An empty key stands for the end.
std::string text_just_before(std::string key) {
    if (!key.empty()) {
        --key.back();
    }
    return key + '\xFF';
}

}  // namespace

bool JobAnonymizer::anonymize(const EraseDevices& command, ErasedSlice& slice) {
    constexpr std::size_t kLookupsMax = 4'096;
    std::size_t lookups = 0;
    for (auto job = all_.jobs_.upper_bound(slice.cursor.after); job != all_.jobs_.end(); ++job) {
        if (lookups >= kLookupsMax) {
            return false;
        }
        slice.cursor.after = job->first;
        for (const ErasedDevice& device : command.devices) {
            if (!all_.context_.is_ghost(job->first) &&
                owner_in(device.key) == job->second.plan.product) {
                ++lookups;
                slice.job_rows += anonymize_device(*job, device.key) ? 1 : 0;
            }
        }
    }
    return true;
}

bool JobAnonymizer::anonymize_device(FleetJobs::Job& job, const std::string& device) {
    using shadow::State;
    using Kind = ShadowTable::Kind;
    shadow::JobRow& row = job.second;
    ShadowTable::StoredRow named{ShadowTable::row_key(Kind::kJobDevice, job.first, device)};
    shadow::JobDeviceRow held;
    const bool was_newcomer = std::erase(row.newcomers, device) != 0;
    const bool has_row = all_.table_.load_row(named, held);
    if (has_row || was_newcomer) {
        all_.unwritten_job_subjects_.insert(job.first);
        all_.job_subjects_with_timer_.insert(job.first);
    }
    if (!has_row) {
        return false;
    }
    const shadow::JobDeviceRow kept{is_outcome(held.state) ? held.state : State::kCancelled, {}};
    row.rollout.skipped += held.state == State::kQueued ? 1 : 0;
    all_.set_device_state(job, device, held.state, kept);
    all_.erase_row(named.key);
    const std::string number = concat("(erased ", all_.context_.meta.next_id++, ")");
    all_.table_.put_row({ShadowTable::row_key(Kind::kJobDevice, job.first, number)}, kept);

    const auto next = all_.devices_after(job, device, 1);
    for (std::string* cursor : {&row.sent, &row.swept, &row.rollout.cursor}) {
        if (*cursor == device || *cursor == text_just_before(device)) {
            *cursor = text_just_before(next.empty() ? "" : next.front().key);
        }
    }
    if (row.reason.starts_with(device + " ")) {
        row.reason.clear();
    }
    all_.stop_job_or_schedule_stage_check(job);
    return true;
}

}  // namespace causeway::state
