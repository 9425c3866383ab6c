// MQTT over one channel: makes packets of the client's bytes, keeps what cannot be taken yet, and
// steps the session machine. For another protocol a translator stands in between. Owned by
// Connections; loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "core/io/timer.h"
#include "gateway/access/transport/channel.h"
#include "gateway/access/transport/lobby.h"
#include "gateway/devices/server/options.h"
#include "gateway/devices/server/roster.h"
#include "gateway/devices/server/seen_feed.h"
#include "gateway/devices/server/status.h"
#include "gateway/devices/server/stopwatch.h"
#include "gateway/devices/server/translators.h"
#include "gateway/devices/session/session.h"

namespace causeway::net {

class ClientMemory;
class EnrolmentDoor;

class Connection final : public transport::Protocol {
public:
    class Host {
    public:
        virtual ~Host() = default;
        // Effect: does what the session has put into Shared::effects, and leaves them empty.
        virtual void perform(Connection& connection) = 0;
        // Effect: forgets a connection that is closed and owed no result. It is freed later.
        virtual void release_if_done(Connection& connection) = 0;
        // Its session and the set of its session take another packet.
        [[nodiscard]] virtual bool may_read(Connection& connection) const = 0;
        // Effect: it is not read until they do.
        virtual void pause(Connection& connection) = 0;
        // The set in which this client is at home can be reached.
        [[nodiscard]] virtual bool available(std::string_view client_id) const = 0;
        // As Submitter::elsewhere().
        [[nodiscard]] virtual const std::string* elsewhere() const = 0;
        // Effect: calls on_translator_due() of the connection, if that is still open.
        virtual void on_translator_due(std::uint64_t nonce) = 0;
    };
    // The same for all connections of a loop.
    struct Shared {
        Host& host;
        io::Loop& loop;
        const ShardOptions& options;
        ShardStatus& status;
        SeenFeed& seen;
        ClientMemory& memory;
        EnrolmentDoor& enrolment;
        history::History history{options.history_events_max, options.random};
        Roster roster{};
        Translators translators{loop,
                                [this](std::uint64_t nonce) { host.on_translator_due(nonce); }};
        Stopwatch stopwatch{loop, status};
        // False: the SUBSCRIBE must wait for a queue's home. Null: none waits.
        std::function<bool(Connection&, const mqtt::Subscribe&)> knows_permits{};
        session::Effects effects{};               // of the step that is being made
        bool has_turns = false;  // There are several sets, or the only one has braked.
        bool reads = true;                        // false: the gateway shuts down
    };

    Connection(Shared& shared, std::uint64_t nonce, transport::Lobby::Guest guest,
               std::uint64_t random);

    void resume() override;
    // Effect: tells the channel how far the session has come. After every step of the session.
    void note_stage();
    void note_end(history::Note note) override;
    // Of a connection whose standing is kQueued. It points into the bytes that are kept.
    [[nodiscard]] mqtt::Connect queued_connect() const;
    // Effect: writes what the session wants to send, if anybody can be sent anything.
    void send(session::Effects& effects);
    void on_translator_due();
    // Effect: drops the transport.
    void close(session::End end);

    [[nodiscard]] session::Session& session() { return session_; }
    [[nodiscard]] transport::Channel& channel() { return channel_; }
    [[nodiscard]] std::uint64_t nonce() const { return channel_.nonce(); }
    // Until all that its client sent before it left was taken.
    [[nodiscard]] bool open() const { return channel_.open(); }
    // It can be sent something.
    [[nodiscard]] bool reachable() const { return open() && !gone_; }
    // The bytes that it has beside its session's. Precondition: open().
    struct Holding {
        std::size_t unsent = 0;      // that its client has not taken yet
        std::size_t translated = 0;  // the part of those that its translator has
        std::size_t input = 0;       // that the client has sent, and that is not taken yet
        std::size_t packet = 0;      // the whole of the packet whose start that is; 0: it is none
    };
    [[nodiscard]] Holding holding() const {
        const std::size_t unsent = channel_.stream().queued_bytes();
        if (!translates_) {
            return {unsent, 0, kept_.size(), kept_.size() < wanted_ ? wanted_ : 0};
        }
        const std::size_t translated = shared_.translators.queued_bytes(channel_);
        const std::size_t request = shared_.translators.held_bytes(channel_);
        return {unsent + translated, translated, kept_.size() + request, request};
    }
    // There are bytes of the client that wait for their turn, and not for more of them.
    [[nodiscard]] bool has_packets() const { return !kept_.empty() && kept_.size() >= wanted_; }
    // More than one packet waits for its turn.
    [[nodiscard]] bool has_backlog() const;
    // Set by the host: it is in the list of those that wait for room.
    [[nodiscard]] bool& paused() { return paused_; }
    // The host's, for the session's deadline.
    [[nodiscard]] io::TimerWheel::Id& timer() { return timer_; }

private:
    [[nodiscard]] const std::string& host() const override { return session_.host(); }
    void set_host(std::string host) override;
    void on_secured(bool proven) override;
    void on_bytes(std::string_view bytes) override;
    bool enforce_output_limit() override;
    void on_writable() override;
    void on_left(transport::Leaving how) override;
    void on_distrusted() override;

    // Of the client, or of its translator.
    void take_bytes(std::string_view bytes);
    // The transport is of no use any more.
    void abandon(session::End end);
    // Takes packets off the front of `bytes` while they may be taken; returns how many bytes.
    std::size_t take_packets(std::string_view bytes);
    // Effect: asks the channel whether the CONNECT may go on, and answers one that is refused.
    // `bytes`: what is kept if it has to wait, of which it has `own_bytes` itself.
    transport::Decision::Kind admit_connect(const mqtt::Connect& connect, std::size_t bytes,
                                            std::size_t own_bytes);

    Shared& shared_;
    transport::Channel channel_;
    std::string kept_;  // the start of a packet, or bytes not taken yet
    io::TimerWheel::Id timer_;
    std::uint32_t wanted_ = 0;                    // kept_ is of no use below this size
    session::End leaving_ = session::End::kNone;  // how it ends when all was taken
    bool gone_ : 1 = false;                       // nothing can be sent any more
    bool listed_ : 1 = false;                     // in the roster
    bool end_noted_ : 1 = false;
    bool waited_ : 1 = false;  // in the lobby
    bool translates_ : 1 = false;
    bool paused_ = false;
    bool unread_ = false;  // it is not read until it takes what it was sent
    session::Session session_;
};

// Effect: a client that is online is held to the present limits of its listener and its product,
// and has the product's standby.
void follow_product(Connection& connection);

}  // namespace causeway::net
