// The answers of FleetJobs to queries, and its own reads of a job's devices.
#include <utility>

#include "core/base/concat.h"
#include "core/state/shadow/jobs.h"

namespace causeway::state {

shadow::Answer FleetJobs::show_job(const shadow::Query& query) const {
    const auto found = jobs_.find(query.subject);
    return found == jobs_.end() || found->second.phase == shadow::JobRow::Phase::kDeleted
               ? error_answer(404, "there is no such job")
               : shadow::Answer{200, json_of(*found, true)};
}

shadow::Answer FleetJobs::list_jobs(const shadow::Query& query) const {
    using Phase = shadow::JobRow::Phase;
    std::string json = "[";
    const char* comma = "";
    for (const Job& job : jobs_) {
        const shadow::JobRow& row = job.second;
        const bool is_wanted = query.kind == shadow::Query::Kind::kJobs
                                   ? row.phase != Phase::kDeleted
                                   : (row.phase < Phase::kCancelled || row.is_stopping()) &&
                                         (query.file == 0 || query.file == row.plan.file.id);
        if (is_wanted && !context_.is_ghost(job.first)) {
            append_all(json, std::exchange(comma, ","), json_of(job, false));
        }
    }
    return {200, json + "]"};
}

shadow::Answer FleetJobs::list_lacking_devices(const shadow::Query& query) const {
    std::string items;
    for (const std::string& device : query.devices) {
        ShadowTable::StoredRow stored_row{
            ShadowTable::row_key(ShadowTable::Kind::kJobDevice, query.subject, device)};
        if (shadow::JobDeviceRow row; !table_.load_row(stored_row, row)) {
            append_all(items, items.empty() ? "\"" : ",\"", shadow::escaped(device), "\"");
        }
    }
    return {200, concat("[", items, "]")};
}

shadow::Answer FleetJobs::list_devices(const shadow::Query& query) const {
    if (shadow::Answer job = show_job(query); job.status != 200) {
        return job;
    }
    return table_.json_page(
        ShadowTable::Kind::kJobDevice, query, "devices", [&](auto device, std::string_view bytes) {
            shadow::JobDeviceRow row;
            const bool ok = decode(bytes, row);
            const auto state = row.mark == shadow::JobDeviceRow::Mark::kSilent ? shadow::kSilentName
                                                                               : name(row.state);
            return ok && (query.state.empty() || query.state == state ||
                          (query.state == shadow::kWaitingName && !is_outcome(row.state)))
                       ? concat(R"({"device":")", shadow::escaped(device), R"(","state":")", state,
                                row.result.empty() ? "\"" : R"(","result":)", row.result, "}")
                       : std::string();
        });
}

std::vector<FleetJobs::TargetDevice> FleetJobs::devices_after(const Job& job,
                                                              std::string_view after,
                                                              std::uint64_t max) const {
    std::vector<TargetDevice> devices;
    table_.scan_subject_rows(ShadowTable::Kind::kJobDevice, job.first, after,
                             [&](auto key, auto bytes) {
                                 shadow::JobDeviceRow row;
                                 decode(bytes, row);
                                 devices.push_back({std::string(key), row.state, row.mark});
                                 return devices.size() < max;
                             });
    return devices;
}

std::vector<FleetJobs::TargetDevice> FleetJobs::newcomers_of(const Job& job) const {
    std::vector<TargetDevice> devices;
    for (const std::string& key : job.second.newcomers) {
        ShadowTable::StoredRow stored_row{
            ShadowTable::row_key(ShadowTable::Kind::kJobDevice, job.first, key)};
        shadow::JobDeviceRow row;
        const bool is_enrolled = table_.load_row(stored_row, row);
        devices.push_back({key, is_enrolled ? row.state : shadow::State::kExpired, row.mark});
    }
    return devices;
}

}  // namespace causeway::state
