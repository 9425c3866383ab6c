// Answers that wait for other sets: a SUBSCRIBE until they have applied its interest
// (INV-suback-last), an OPEN until they have applied the client's wills, and a barrier until they
// have applied its marks (INV-in-turn). From level 6 on an OPEN sends a mark behind each will, and
// the will's set answers that when the sets of its subscribers have it. Interests keeps what waits;
// this part decides how the wait ends. Apply thread only.
//
// Invariants:
// - A command that was answered kLater is settled once: when the other sets have applied it, or
//   after 5 s.
// - Only the connection that asked gets the answer, and only while it owns the session.
// - A subscription is taken back only if that connection is told so. An OPEN is never refused for
//   having waited.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/session/session_table.h"
#include "core/state/session/subscribe.h"
#include "core/state/table/context.h"
#include "core/state/table/interests.h"
#include "core/state/table/peers.h"
#include "core/state/table/streams.h"

namespace causeway::state {

class LateAnswers {
public:
    // The parts it works with.
    struct Uses {
        SessionTable& table;
        const Streams& streams;
        Peers& peers;
        Interests& interests;
        Subscriptions& subscriptions;
    };
    LateAnswers(Context& context, const Uses& uses)
        : context_(context),
          table_(uses.table),
          streams_(uses.streams),
          peers_(uses.peers),
          interests_(uses.interests),
          subscriptions_(uses.subscriptions) {}

    // After Sessions::open() and its wills: kLater if wills of the client are on their way to other
    // sets. What it does next waits for them, or 5 s; then comes StreamOutputs::settled.
    ResultCode await_wills(const Open& command, const CommandHeader& header,
                           const std::string& answer);
    // kLater, unless there is nothing to wait for or no room to do so.
    ResultCode barrier(const Barrier& command, const CommandHeader& header);
    // Items of another set: a kMark, and a kMarkPassed.
    void take_mark(GroupId from, const PeerItem& mark);
    void take_passed(GroupId from, const PeerItem& passed);
    // Effect: another set has applied this set's items up to `upto`: what waited for that is
    // answered.
    void peer_applied(GroupId set, std::uint64_t upto);
    // The command with this id has waited long enough.
    void on_timer(std::uint64_t id);

private:
    // The connection that asked still owns the session.
    [[nodiscard]] bool still_asks(const WaitingSubscribe& waiting, const Session& session) const;
    // Returns the number of the item; 0: the stream has no room for it.
    std::uint64_t mark(GroupId set, std::string_view client_id, std::uint64_t waiting_id);
    // Effect: it waits, with what it has been told so far. `waiting.id` may be 0.
    void wait(WaitingSubscribe waiting, AskedSets on);
    void settle(const WaitingSubscribe& waiting);
    void tell_passed(GroupId set, std::uint64_t waiting_id);

    Context& context_;
    SessionTable& table_;
    const Streams& streams_;
    Peers& peers_;
    Interests& interests_;
    Subscriptions& subscriptions_;
};

}  // namespace causeway::state
