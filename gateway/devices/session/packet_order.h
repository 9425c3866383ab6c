// Decides which packets wait for earlier ones in other sets (INV-in-turn) or for a set that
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
    bool may_process_packet(Context& c, const mqtt::Packet& packet, const Submitter& core,
                            Effects& out);
    [[nodiscard]] bool next_set_has_capacity(const Context& c, const Submitter& core) const;
    void on_split(Context& c, GroupId parent, GroupId child, const Submitter& core);
    [[nodiscard]] bool is_next_packet_blocked() const {
        return awaits_core_result_ || unanswered_barriers_ != 0;
    }
    // With `waits`, holds the next packet until a result has come. Otherwise releases it.
    void set_awaits_core_result(bool waits) { awaits_core_result_ = waits; }
    void on_barrier_result() { --unanswered_barriers_; }

    void want_standby(bool wanted) { wants_standby_ = wanted; }
    [[nodiscard]] bool is_standby_in_effect() const { return standby_in_effect_; }
    [[nodiscard]] bool update_and_check_standby(Context& c, Submitter& core) {
        return (standby_in_effect_ || wants_standby_) && apply_wanted_standby_if_safe(c, core);
    }

    void on_retained_page_end() { retained_page_ended_ = true; }
    [[nodiscard]] bool retained_page_ended() const { return retained_page_ended_; }
    bool request_next_retained_page(Context& c, std::size_t unsent_bytes, Effects& out);

private:
    // Returns whether the publish must wait for its set's brake, for a slow reader or, if its topic
    // is wide, for the client's earlier publishes.
    bool is_braked(const Context& c, const mqtt::Publish& publish, const Submitter& core);
    CrossSetTraffic& ensure_cross_set_traffic();
    // Records the packet as in flight. Returns false instead if it would overtake an earlier one.
    bool record_packet_unless_overtaking(Context& c, const mqtt::Packet& packet,
                                         const Submitter& core);
    void submit_barriers(Context& c, const Submitter& core, Effects& out);
    bool apply_wanted_standby_if_safe(Context& c, Submitter& core);

    // It is null while the client has used only its home set.
    std::unique_ptr<CrossSetTraffic> cross_set_traffic_;
    GroupId braking_set_;  // The next packet, a PUBLISH, waits for it; 0: for none.
    std::uint16_t unanswered_barriers_ = 0;
    // The next packet waits for that list of slow readers; 0: for none.
    std::uint8_t awaited_slow_readers_version_ = 0;
    bool awaits_core_result_ : 1 = false;
    bool drains_after_split_ : 1 = false;   // After a split, some of its commands may be held back.
    bool retained_page_ended_ : 1 = false;  // The next page was not asked for yet.
    bool last_publish_is_wide_ : 1 = false;
    bool wants_standby_ : 1 = false;
    bool standby_in_effect_ : 1 = false;
};

}  // namespace causeway::session
