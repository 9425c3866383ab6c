// Which packets wait for earlier ones when there are several sets (INV-in-turn) or for a set that
// is covered or brakes (INV-brake), and when the next page of retained messages is asked for
// (INV-paced-replay). session.h explains the functions that the driver calls.
#pragma once

#include <cstdint>
#include <memory>

#include "core/message/submitter.h"
#include "gateway/devices/mqtt/packet.h"
#include "gateway/devices/session/types.h"
#include "gateway/devices/session/under_way.h"

namespace causeway::session {

struct Context;

class Turn {
public:
    bool has_its_turn(Context& c, const mqtt::Packet& packet, const Submitter& core, Effects& out);
    [[nodiscard]] bool finds_room(const Context& c, const Submitter& core) const;
    void on_split(Context& c, GroupId parent, GroupId child, const Submitter& core);
    [[nodiscard]] bool waits() const { return out_of_turn_ || barriers_due_ != 0; }
    // Effect: with `waits`, the next packet is held until a result has come; otherwise it is freed.
    void wait_for_result(bool waits) { out_of_turn_ = waits; }
    void barrier_passed() { --barriers_due_; }

    void want_standby(bool wanted) { wants_standby_ = wanted; }
    [[nodiscard]] bool standby() const { return standby_; }
    [[nodiscard]] bool has_standby(Context& c, Submitter& core) {
        return (standby_ || wants_standby_) && settle_standby(c, core);
    }

    void end_page() { page_ended_ = true; }
    [[nodiscard]] bool page_ended() const { return page_ended_; }
    bool ask_next_page(Context& c, std::size_t unsent_bytes, Effects& out);

private:
    UnderWay& under_way();
    // False: the packet would overtake one that is in flight, and nothing was noted.
    bool note_under_way(Context& c, const mqtt::Packet& packet, const Submitter& core);
    void submit_barriers(Context& c, const Submitter& core, Effects& out);
    bool settle_standby(Context& c, Submitter& core);

    std::unique_ptr<UnderWay> under_way_;  // null: the client has had nothing to do with other sets
    GroupId braked_by_;  // the set for which its next packet, a PUBLISH, waits; 0: none
    std::uint16_t barriers_due_ = 0;
    std::uint8_t slowed_by_ = 0;  // the version of the slow readers for which it waits; 0: none
    bool out_of_turn_ : 1 = false;
    bool crossing_ : 1 = false;    // After a split, some of its commands may be held back.
    bool page_ended_ : 1 = false;  // The next page was not asked for yet.
    bool wants_standby_ : 1 = false;
    bool standby_ : 1 = false;
};

}  // namespace causeway::session
