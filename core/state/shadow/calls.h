// Holds the commands to a set's devices (INV-one-outcome). Each is a row with a timer. While open,
// its topic also has a retained message, so a device learns of it whenever it subscribes. From
// level 21 on the device's connection then takes the request from here (INV-stopped-request), and a
// command that is queued or held retains only a wake-up. Apply thread only.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/shadow/texts.h"
#include "core/state/session/retained.h"
#include "core/state/session/session_parts.h"
#include "core/state/shadow/notifier.h"
#include "core/state/shadow/stored_commands.h"
#include "core/state/shadow/table.h"
#include "core/state/table/due.h"

namespace causeway::state {

class DeviceCommands {
public:
    struct Uses {
        ShadowTable& table;
        ShadowNotifier& notifier;
        Retained& retained;
        SessionParts& sessions;
        Items& items;
        const StoredCommands& stored;
    };
    DeviceCommands(Context& context, const Uses& uses) : context_(context), uses_(uses) {}

    shadow::Answer apply(const shadow::Request& request, const shadow::DeviceCommand& call);
    shadow::Answer apply(const shadow::Request& request, const shadow::Reply& reply);
    shadow::Answer apply(const shadow::Request& request, const shadow::SteerCommand& admin);
    shadow::Answer apply(const shadow::Request& request, const shadow::ListWaiting& list);
    shadow::Answer apply(const shadow::Request& request, const shadow::Take& take);

    // Returns the commands that the device may get, in the order in which they were offered. With
    // `all_running`, that includes running ones that are held. Effect: jobs that wait for the
    // device are told that it is present.
    std::vector<LoadedCommand> offered_to(std::string_view device, bool all_running = false);
    // Records that the device gets the open command now, unless it has got it before.
    void record_receipt(LoadedCommand& command);
    // Records what the device says of an open command.
    void record_reply(LoadedCommand& command, const shadow::Reply& reply,
                      const shadow::Progress& progress);
    // Makes an open command pending again, so that the device gets it once more unless it is held.
    void offer_again(LoadedCommand& command);

    // Cancels the commands that wait for the device, and erases all of its commands.
    void erase_device_rows(std::string_view device);
    void erase_row(std::string_view key);
    // Expires, marks as silent, or erases (a day after their end) up to 256 due commands.
    void run_due_timers();
    // Call it after each entry, and after loading.
    void refresh_next_timer();
    [[nodiscard]] SetMs next_timer() const { return next_timer_; }

private:
    [[nodiscard]] shadow::Answer error_answer(std::uint16_t status, std::string_view why) const;
    [[nodiscard]] shadow::Answer check_new_command(const shadow::Request& request,
                                                   const LoadedCommand& command) const;
    // Retains the command's request or a wake-up, as its state demands, and may publish it.
    void store_retained_request(const LoadedCommand& command, bool publishes = true);
    // With `confirms`, connections ask the set before they write a request to their device.
    void apply_job_pause_or_resume(LoadedCommand& command, bool confirms);
    // Notifies the device if the change from `before` has changed its list of pending executions,
    // or the first of them.
    void notify_of_execution(const LoadedCommand& command, const shadow::CommandRow& before);
    void erase_retained_request(const LoadedCommand& command);
    void withdraw_from_inbox_below_level_21(const LoadedCommand& command, std::string_view topic);
    // Stores the command, and reports to its job that a silent or new device has been reached.
    void record_device_contact(LoadedCommand& command);
    // Erases a command that the device has not got, which so never has an outcome.
    void withdraw_command(const LoadedCommand& command, shadow::Report::Kind why);
    void end_command(LoadedCommand& command, shadow::State outcome, std::string_view result);
    void send_outcome_to_job(std::string_view job, const LoadedCommand& command,
                             shadow::State outcome, std::string_view result);
    void send_device_progress_to_job(std::string_view job, const LoadedCommand& command,
                                     shadow::Report what);
    // With `renumber`, the timer gets a new number.
    void start_deadline_timer(LoadedCommand& command, bool renumber = true);
    void stop_deadline_timer(const LoadedCommand& command);

    Context& context_;
    Uses uses_;
    DueTimeIndex timers_;
    SetMs next_timer_ = 0;
    bool next_timer_is_stale_ = true;
};

// Returns whether the topic retains the request of an open command, which no operator may clear.
[[nodiscard]] bool is_topic_of_unfinished_command(Kv& kv, std::string_view topic);

}  // namespace causeway::state
