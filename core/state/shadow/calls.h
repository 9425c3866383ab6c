// The commands to a set's devices (INV-one-outcome). Each is a row with a timer. While it is open
// its request is also a retained message, so a device gets it whenever it subscribes. Apply thread
// only.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/shadow/texts.h"
#include "core/state/due.h"
#include "core/state/retained.h"
#include "core/state/session_parts.h"
#include "core/state/shadow/table.h"
#include "core/state/shadow/voice.h"

namespace causeway::state {

class DeviceCalls {
public:
    // The parts it works with.
    struct Uses {
        ShadowTable& table;
        ShadowVoice& voice;
        Retained& retained;
        SessionParts& sessions;
        Items& items;
    };
    DeviceCalls(Context& context, const Uses& uses) : context_(context), uses_(uses) {}

    shadow::Answer perform(const shadow::Request& request, const shadow::Call& call);
    shadow::Answer perform(const shadow::Request& request, const shadow::Reply& reply);
    shadow::Answer perform(const shadow::Request& request, const shadow::SteerCommand& steer);
    shadow::Answer perform(const shadow::Request& request, const shadow::ListWaiting& list);

    // Effect: those that wait for the device are cancelled.
    void forget_device(std::string_view device);
    void erase_row(std::string_view key);
    // Effect: up to 256 expire, or are forgotten a day after their end.
    void step();
    // Also after loading.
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
        [[nodiscard]] std::string json() const { return command_json(device(), id(), row); }
    };
    struct Waiting {
        std::string id;
        std::string request;
    };

    [[nodiscard]] Found find(std::string key) const;
    [[nodiscard]] Found find(std::string_view device, std::string_view id) const;
    [[nodiscard]] std::vector<Waiting> waiting_for(std::string_view device) const;
    [[nodiscard]] shadow::Answer refusal(std::uint16_t status, std::string_view why) const;
    [[nodiscard]] shadow::Answer check(const shadow::Request& request, const Found& command) const;
    void offer(const Found& command);
    void withdraw(const Found& command);
    void end(Found& command, shadow::State outcome, std::string_view result);
    void tell_job(std::string_view job, const Found& command, shadow::State outcome,
                  std::string_view result);
    void arm(Found& command);
    void disarm(const Found& command);

    Context& context_;
    Uses uses_;
    DueRows timers_;
    SetMs next_timer_ = 0;
    bool timers_changed_ = true;
};

// The topic has the request of a command that is open. It is no operator's to clear.
[[nodiscard]] bool is_open_request(Kv& kv, std::string_view topic);

}  // namespace causeway::state
