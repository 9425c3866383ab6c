// This is the interface to a set's shadows, commands and jobs (docs/decisions/0055-shadows.md).
// Requests exist only once the cluster is at level 12, and every set applies them, whatever its own
// level. A set that has had none behaves as at the levels below. Apply thread only.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/state/shadow/calls.h"
#include "core/state/shadow/executions.h"
#include "core/state/shadow/firmware.h"
#include "core/state/shadow/job_anonymizer.h"
#include "core/state/shadow/jobs.h"
#include "core/state/shadow/shadows.h"

namespace causeway::state {

class ShadowService {
public:
    struct Uses {
        Items& items;
        Queues& queues;
        Peers& peers;
        Retained& retained;
        SessionParts& sessions;
    };
    ShadowService(Context& context, const Uses& uses)
        : context_(context),
          table_(context),
          notifier_(context, uses.sessions.fanout, uses.queues, uses.peers),
          shadows_(context, table_, notifier_),
          stored_commands_(context, table_, uses.retained),
          commands_(context, {table_, notifier_, uses.retained, uses.sessions, uses.items,
                              stored_commands_}),
          executions_(context, stored_commands_, commands_),
          firmware_(table_, notifier_, shadows_, stored_commands_, commands_),
          jobs_(context, table_, notifier_) {}
    // Returns false if a row is damaged.
    bool load();
    void flush() { table_.flush(); }

    // Applies an app's command. `detail` gets the encoded shadow::Answer.
    ResultCode apply(ByteReader& in, std::string& detail);
    // Returns false if this entry's answers are so large that further requests must be refused.
    [[nodiscard]] bool entry_has_answer_capacity() const;
    void apply_or_forward_request(std::string_view subject, std::string_view request);
    void receive_from_peer(std::string_view request, bool from_event);
    // Moves the encoded answer into the empty `detail`, if a device waits for one.
    void move_device_answer_into(std::string& detail) {
        if (!answer_for_waiting_device_.empty()) {
            detail.swap(answer_for_waiting_device_);
        }
    }
    // Call when the device's record was deleted.
    void erase_device_rows(std::string_view device);
    bool anonymize_in_jobs(const EraseDevices& command, ErasedSlice& slice) {
        return JobAnonymizer(jobs_).anonymize(command, slice);
    }

    // Runs the due timers of device commands and, unless `skips_jobs`, those of fleet jobs.
    void run_due_work(bool skips_jobs);
    void end_entry();
    [[nodiscard]] SetMs next_timer() const;

    // Resets the cumulative counts in the child of a split, since the parent keeps them.
    void apply_split();
    // Erases some rows that a split gave to the other half. Returns true if none is left.
    bool erase_orphaned_rows(std::string& cursor);

    [[nodiscard]] shadow::Answer answer_query(const shadow::Query& query) const;
    // `devices` are the records that the search asks for.
    [[nodiscard]] shadow::SearchSlice search(const shadow::Search& asked,
                                             RecordsFound devices) const {
        return shadows_.search(asked, std::move(devices));
    }
    void collect_auto_stopped_jobs(std::map<std::string, std::string>& stopped) const {
        jobs_.collect_auto_stopped_jobs(stopped);
    }
    [[nodiscard]] const shadow::Totals& totals() const { return table_.totals(); }

private:
    shadow::Answer apply_request(const shadow::Request& request);
    void apply_requests_for_this_set();

    Context& context_;
    ShadowTable table_;
    ShadowNotifier notifier_;
    Shadows shadows_;
    StoredCommands stored_commands_;
    DeviceCommands commands_;
    JobExecutions executions_;
    FirmwareReports firmware_;
    FleetJobs jobs_;
    std::string answer_for_waiting_device_;
};

}  // namespace causeway::state
