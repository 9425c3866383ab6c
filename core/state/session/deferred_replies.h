// Defers the replies that wait for other sets: a SUBSCRIBE's until they have applied its interest
// (INV-suback-last), an OPEN's until they have applied the client's wills, and a barrier's until
// they have applied its marks (INV-in-turn). From level 12 on an OPEN sends a mark after each will,
// and the will's set answers that when the sets of its subscribers have it. Interests keeps what
// waits; this part decides how the wait ends. Apply thread only.
//
// Invariants:
// - A command that was answered kLater is settled once: when other sets have it, or after 5 s.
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

class DeferredReplies {
public:
    struct Uses {
        SessionTable& session_table;
        const Streams& command_channels;
        Peers& peer_channels;
        Interests& interests;
        Subscriptions& subscriptions;
    };
    DeferredReplies(Context& context, const Uses& uses)
        : context_(context),
          session_table_(uses.session_table),
          command_channels_(uses.command_channels),
          peer_channels_(uses.peer_channels),
          interests_(uses.interests),
          subscriptions_(uses.subscriptions) {}

    // Returns kLater if wills of the client are in flight to other sets. Its next commands then
    // wait up to 5 s for StreamOutputs::settled. Call after Sessions::open() and its wills.
    ResultCode defer_until_wills_applied(const Open& command, const CommandHeader& header,
                                         const std::string& answer);
    // Returns kLater, unless there is nothing to wait for or a limit forbids the wait.
    ResultCode apply_barrier(const Barrier& command, const CommandHeader& header);
    // Returns kLater if the reply to a forwarded retained publish must wait until the topic's owner
    // has it, so that a later SUBSCRIBE cannot read the old value.
    ResultCode defer_until_owner_has_retained(const Publish& publish, const CommandHeader& header);
    // These two functions apply a kMark and a kMarkPassed from another set's peer channel.
    void receive_barrier(GroupId from, const PeerItem& mark);
    void receive_barrier_reply(GroupId from, const PeerItem& passed);
    // Answers the commands that waited for `set` to apply this set's items up to `last_applied`.
    void on_peer_applied(GroupId set, std::uint64_t last_applied);
    // Call when the wait of the command with this id has timed out.
    // Returns the units of work that it counts as in a step.
    std::uint32_t on_wait_timeout(std::uint64_t id);

private:
    [[nodiscard]] bool is_still_connected(const WaitingSubscribe& waiting,
                                          const Session& session) const;
    // Sends a mark to `set`. Returns the item's number, or 0 if the peer channel is full.
    std::uint64_t send_barrier_to_set(GroupId set, std::string_view client_id,
                                      std::uint64_t waiting_id);
    // Stores the reply so far, and makes it wait for `awaited_items`. `waiting.id` may be 0.
    void defer_reply(WaitingSubscribe waiting, PeerItemRefs awaited_items);
    void send_reply(const WaitingSubscribe& waiting);
    void send_barrier_reply(GroupId set, std::uint64_t waiting_id);

    Context& context_;
    SessionTable& session_table_;
    const Streams& command_channels_;
    Peers& peer_channels_;
    Interests& interests_;
    Subscriptions& subscriptions_;
};

}  // namespace causeway::state
