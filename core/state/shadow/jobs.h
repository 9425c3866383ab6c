// Runs the fleet jobs whose names are in this set (INV-job-counts). A job has a row for each of its
// devices, sends its command to their sets at its rate, and is told each outcome. So stages and the
// share of failures are decided in one place, by apply. From level 21 on, a stage before the last
// only announces the command, and admits the devices that are reported present. Memory holds the
// jobs, but not their devices. Apply thread only.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/shadow/texts.h"
#include "core/state/shadow/notifier.h"
#include "core/state/shadow/table.h"

namespace causeway::state {

class FleetJobs {
public:
    FleetJobs(Context& context, ShadowTable& table, ShadowNotifier& notifier)
        : context_(context), table_(table), notifier_(notifier) {}
    // Returns false if a row is damaged.
    bool load();

    shadow::Answer apply(const shadow::Request& request, const shadow::DefineJob& define);
    shadow::Answer apply(const shadow::Request& request, const shadow::Enroll& enroll);
    shadow::Answer apply(const shadow::Request& request, const shadow::Outcome& outcome);
    shadow::Answer apply(const shadow::Request& request, const shadow::SteerJob& admin);
    shadow::Answer apply(const shadow::Request& request, const shadow::Report& report);

    // Advances the job that is due first by up to 256 devices.
    void advance_due_job();
    void write_changed_jobs();
    [[nodiscard]] SetMs next_timer() const;
    // Erases the row of a job, or of one of its devices.
    void erase_row(std::string_view key);

    void collect_auto_stopped_jobs(std::map<std::string, std::string>& stopped) const;
    [[nodiscard]] shadow::Answer show_job(const shadow::Query& query) const;
    [[nodiscard]] shadow::Answer list_jobs(const shadow::Query& query) const;
    [[nodiscard]] shadow::Answer list_lacking_devices(const shadow::Query& query) const;
    [[nodiscard]] shadow::Answer list_devices(const shadow::Query& query) const;

private:
    friend class JobAnonymizer;

    using JobsBySubject = std::map<std::string, shadow::JobRow, std::less<>>;
    using Job = JobsBySubject::value_type;
    struct TargetDevice {
        std::string key;
        shadow::State state{};
        shadow::JobDeviceRow::Mark mark{};
    };

    // Returns null if there is no such job, or the request is for another job of the same name.
    Job* find_and_mark_changed(const shadow::Request& request);
    [[nodiscard]] shadow::Answer error_answer(std::uint16_t status, std::string_view why) const;
    [[nodiscard]] std::string json_of(const Job& job, bool with_payload) const;
    // Deletes the oldest ended job if too many have ended. Returns false if too many are open.
    bool make_capacity_for_new_job();
    [[nodiscard]] std::vector<TargetDevice> devices_after(const Job& job, std::string_view after,
                                                          std::uint64_t max) const;
    [[nodiscard]] std::vector<TargetDevice> newcomers_of(const Job& job) const;
    // Returns the device to those that the job may choose. False: its state is not `from`.
    bool release_device(Job& job, std::string_view device, shadow::State from);
    // Changes the device's state and the job's counts. Returns false if the state is not `from`.
    bool set_device_state(Job& job, std::string_view device, shadow::State from,
                          const shadow::JobDeviceRow& to);
    void enter_phase(Job& job, shadow::JobRow::Phase phase, std::string reason);
    // Stops the job if too many devices have failed, or else schedules a check of its stage.
    void stop_job_or_schedule_stage_check(Job& job);
    void send_phase_to_next_devices(Job& job);
    void send_command(const Job& job, std::string_view device, bool announces);
    // Sends the command to the next devices. Returns false if the pass has reached its end.
    bool send_to_next_devices(Job& job);
    void wait_or_end_stage(Job& job);

    Context& context_;
    ShadowTable& table_;
    ShadowNotifier& notifier_;
    JobsBySubject jobs_;
    std::set<std::string, std::less<>> unwritten_job_subjects_;
    std::set<std::string, std::less<>> job_subjects_with_timer_;  // Changed jobs are here too.
};

}  // namespace causeway::state
