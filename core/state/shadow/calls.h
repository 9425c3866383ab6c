// The commands to a set's devices (INV-one-outcome). Each is a row with a timer. While it is open
// its topic also has a retained message, so a device hears of it whenever it subscribes. From
// level 15 on the device's connection then takes the request from here (INV-stopped-request), and
// a command that is queued or held retains only a wake-up. Apply thread only.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/shadow/texts.h"
#include "core/state/session/retained.h"
#include "core/state/session/session_parts.h"
#include "core/state/shadow/notifier.h"
#include "core/state/shadow/table.h"
#include "core/state/table/due.h"

namespace causeway::state {

class DeviceCalls {
public:
    // Effect: `definition` becomes the part's definition.
    struct Uses {
        ShadowTable& table;
        ShadowNotifier& notifier;
        Retained& retained;
        SessionParts& sessions;
        Items& items;
    };
    DeviceCalls(Context& context, const Uses& uses) : context_(context), uses_(uses) {}

    shadow::Answer perform(const shadow::Request& request, const shadow::DeviceCommand& call);
    shadow::Answer perform(const shadow::Request& request, const shadow::Reply& reply);
    shadow::Answer perform(const shadow::Request& request, const shadow::SteerCommand& steer);
    shadow::Answer perform(const shadow::Request& request, const shadow::ListWaiting& list);
    shadow::Answer perform(const shadow::Request& request, const shadow::Take& take);

    // Effect: cancels the commands that wait for the device, and erases all of its commands.
    void forget_device(std::string_view device);
    void erase_row(std::string_view key);
    // Effect: up to 256 commands expire, are marked silent, or are erased a day after their end.
    void step();
    // Call after loading too.
    void end_entry();
    [[nodiscard]] SetMs next_timer() const { return next_timer_; }

    [[nodiscard]] shadow::Answer show(const shadow::Query& query) const;
    [[nodiscard]] shadow::Answer list(const shadow::Query& query) const;

private:
    struct Found {
        ShadowTable::Place place;
        shadow::CommandRow row{};
        bool there = false;

        [[nodiscard]] std::string_view device() const { return ShadowTable::subject_in(place.key); }
        [[nodiscard]] std::string_view id() const { return ShadowTable::name_in(place.key); }
        [[nodiscard]] std::string topic(std::string_view last) const;
        [[nodiscard]] std::string json(const Calendar& calendar) const {
            return command_json(device(), id(), row, calendar);
        }
        [[nodiscard]] bool is_queued() const { return row.state == shadow::State::kQueued; }
    };
    struct Waiting {
        std::string id;
        std::string request;
    };

    [[nodiscard]] Found find(std::string key) const;
    [[nodiscard]] Found find(std::string_view device, std::string_view id) const;
    [[nodiscard]] std::vector<Waiting> waiting_for(std::string_view device) const;
    // The commands that the device may get, in the order in which they were offered. Effect: jobs
    // that wait for the device are told that it is present.
    std::vector<Found> ask_for(std::string_view device);
    [[nodiscard]] shadow::Answer refusal(std::uint16_t status, std::string_view why) const;
    [[nodiscard]] shadow::Answer check(const shadow::Request& request, const Found& command) const;
    // Effect: the command's topic retains what its state calls for, and subscribers get that.
    void offer(const Found& command, bool publishes = true);
    // `confirms`: connections ask the set before they write a request to their device.
    void on_hold_changed(Found& command, bool confirms);
    void withdraw(const Found& command);
    // Effect: stores the command, and tells its job if the device was silent or not yet heard from.
    void hear(Found& command);
    void remove_queued(const Found& command, shadow::Report::Kind why);
    void end(Found& command, shadow::State outcome, std::string_view result);
    void tell_job(std::string_view job, const Found& command, shadow::State outcome,
                  std::string_view result);
    void report(std::string_view job, const Found& command, shadow::Report what);
    // `anew`: the command's timer gets a new number.
    void arm(Found& command, bool anew = true);
    void disarm(const Found& command);

    Context& context_;
    Uses uses_;
    DueRows timers_;
    SetMs next_timer_ = 0;
    bool timers_changed_ = true;
};

// Whether the topic retains the request of an open command, which no operator may clear.
[[nodiscard]] bool is_open_request(Kv& kv, std::string_view topic);

}  // namespace causeway::state
