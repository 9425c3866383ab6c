// The fleet jobs whose names belong to this set (INV-job-counts). A job has a row for each of its
// devices, sends its command to their sets at its rate, and is told each outcome. So stages and the
// share of failures are decided in one place, by apply. From level 15 on, a stage before the last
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
    // False: a row is damaged.
    bool load();

    shadow::Answer perform(const shadow::Request& request, const shadow::DefineJob& define);
    shadow::Answer perform(const shadow::Request& request, const shadow::Enroll& enroll);
    shadow::Answer perform(const shadow::Request& request, const shadow::Outcome& outcome);
    shadow::Answer perform(const shadow::Request& request, const shadow::SteerJob& steer);
    shadow::Answer perform(const shadow::Request& request, const shadow::Report& report);

    // Effect: the job that is due first handles up to 256 devices.
    void step();
    // Effect: writes the jobs that have changed.
    void end_entry();
    [[nodiscard]] SetMs next_timer() const;
    // Erases the row of a job, or of one of its devices.
    void erase_row(std::string_view key);

    void survey(std::map<std::string, std::string>& stopped) const;
    [[nodiscard]] shadow::Answer show(const shadow::Query& query) const;
    [[nodiscard]] shadow::Answer list() const;
    [[nodiscard]] shadow::Answer list_devices(const shadow::Query& query) const;

private:
    using All = std::map<std::string, shadow::JobRow, std::less<>>;  // by subject
    using Job = All::value_type;
    struct Device {
        std::string key;
        shadow::State state{};
        shadow::JobDeviceRow::Mark mark{};
    };

    // Null: there is no such job, or the request is for another job of the same name.
    Job* change(const shadow::Request& request);
    [[nodiscard]] shadow::Answer refusal(std::uint16_t status, std::string_view why) const;
    [[nodiscard]] std::string json_of(const Job& job, bool with_payload) const;
    // False: too many jobs are open. Effect: if too many have ended, the oldest is deleted.
    bool make_room();
    [[nodiscard]] std::vector<Device> devices_behind(const Job& job, std::string_view after,
                                                     std::uint64_t max) const;
    // False: the device's state is not `from`.
    bool move(Job& job, std::string_view device, shadow::State from,
              const shadow::JobDeviceRow& to);
    void enter(Job& job, shadow::JobRow::Phase phase, std::string reason);
    // Effect: after a notification about a device, the job stops or checks its stage.
    void review(Job& job);
    void sweep(Job& job);
    void call(const Job& job, std::string_view device, bool announces);
    // False: the pass over the job's devices has reached its end.
    bool send(Job& job);
    void end_stage(Job& job);

    Context& context_;
    ShadowTable& table_;
    ShadowNotifier& notifier_;
    All jobs_;
    std::set<std::string, std::less<>> changed_;
    std::set<std::string, std::less<>> timed_;  // the jobs that have a timer or have changed
};

}  // namespace causeway::state
