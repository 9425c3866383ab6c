// Which packets wait for earlier ones when there are several sets (INV-in-turn) or for a set that
// is covered or brakes (INV-brake), and when the next page of retained messages is asked for
// (INV-paced-replay). session.h explains the functions that the driver calls.
#pragma once

#include <cstdint>
#include <memory>

#include "core/message/submitter.h"
#include "gateway/devices/mqtt/packet.h"
#include "gateway/devices/session/cross_set_traffic.h"
#include "gateway/devices/session/types.h"

namespace causeway::session {

struct Context;

class PacketOrder {
public:
    bool may_process(Context& c, const mqtt::Packet& packet, const Submitter& core, Effects& out);
    [[nodiscard]] bool set_has_capacity(const Context& c, const Submitter& core) const;
    void on_split(Context& c, GroupId parent, GroupId child, const Submitter& core);
    [[nodiscard]] bool waits() const { return waits_for_result_ || barriers_due_ != 0; }
    // With `waits`, holds the next packet until a result has come. Otherwise releases it.
    void wait_for_result(bool waits) { waits_for_result_ = waits; }
    void barrier_passed() { --barriers_due_; }

    void want_standby(bool wanted) { wants_standby_ = wanted; }
    [[nodiscard]] bool standby() const { return standby_; }
    [[nodiscard]] bool has_standby(Context& c, Submitter& core) {
        return (standby_ || wants_standby_) && update_standby(c, core);
    }

    void end_page() { page_ended_ = true; }
    [[nodiscard]] bool page_ended() const { return page_ended_; }
    bool ask_next_page(Context& c, std::size_t unsent_bytes, Effects& out);

private:
    CrossSetTraffic& traffic();
    // Records the packet as in flight. Returns false instead if it would overtake an earlier one.
    bool record_packet(Context& c, const mqtt::Packet& packet, const Submitter& core);
    void submit_barriers(Context& c, const Submitter& core, Effects& out);
    bool update_standby(Context& c, Submitter& core);

    std::unique_ptr<CrossSetTraffic> traffic_;  // null: the client has used only its home set
    GroupId braked_by_;  // the set for which its next packet, a PUBLISH, waits; 0: none
    std::uint16_t barriers_due_ = 0;
    std::uint8_t slow_readers_version_ =
        0;  // the version of the slow readers for which it waits; 0: none
    bool waits_for_result_ : 1 = false;
    bool waits_for_split_ : 1 = false;  // After a split, some of its commands may be held back.
    bool page_ended_ : 1 = false;       // The next page was not asked for yet.
    bool wants_standby_ : 1 = false;
    bool standby_ : 1 = false;
};

}  // namespace causeway::session
