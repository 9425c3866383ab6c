// The MQTT connections of one loop, between their sessions and the core: carries out what a session
// asks for, and gives it its results, deliveries and timers. A connection lives here from accept
// until the last result owed to it. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/io/timer.h"
#include "core/message/submitter.h"
#include "gateway/access/transport/lobby.h"
#include "gateway/access/transport/slots.h"
#include "gateway/devices/server/client_memory.h"
#include "gateway/devices/server/connection.h"
#include "gateway/devices/server/enrolment_door.h"
#include "gateway/devices/server/fan_out.h"
#include "gateway/devices/server/paused_line.h"
#include "gateway/devices/server/queue_consumers.h"
#include "gateway/devices/server/responders.h"

namespace causeway::net {

class Connections final : public FanOut::Host, Connection::Host {
public:
    // The references must outlive this object. `released` is called whenever a connection is gone.
    Connections(io::Loop& loop, const ShardOptions& options, ShardStatus& status,
                QueueConsumers& queues, SeenFeed& seen, io::Task released);
    // Call once, before the first connection. A SUBSCRIBE waits while `knows_permits` is false,
    // and is offered again by resume_if_ready().
    void attach(Submitter& submitter,
                decltype(Connection::Shared::knows_permits) knows_permits = nullptr) {
        shared_.knows_permits = std::move(knows_permits);
        submitter_ = &submitter;
        shared_.effects.run.core = &submitter;
        memory_->attach(submitter);
        shared_.has_turns = submitter.sets().size() > 1;
    }
    // Resumes reading unless the connection waits for its session or for room.
    void resume_if_ready(Connection& connection);

    void add(transport::Lobby::Guest guest);
    [[nodiscard]] const transport::Slots<Connection>& slots() const { return slots_; }
    // Null: the connection is closed or gone.
    [[nodiscard]] Connection* find_open(std::uint64_t nonce) const;
    // Effect: calls `event(session, effects)`, applies the effects, and releases the connection if
    // it has ended.
    template <typename Event>
    void step(Connection& connection, Event event) {
        event(connection.session(), shared_.effects);
        perform(connection);
        release_if_done(connection);
    }
    [[nodiscard]] Connection::Shared& shared() { return shared_; }
    [[nodiscard]] Responders& responders() { return responders_; }
    [[nodiscard]] const Roster& roster() const { return shared_.roster; }
    [[nodiscard]] ClientMemory& memory() const { return *memory_; }
    // Effect: no socket is read any more. Each connection is closed with kServerShuttingDown once
    // all that it sent has been handled and its publishes are answered.
    void stop_reading();
    // The memory used by slots, timers and the history.
    [[nodiscard]] std::size_t table_bytes() const {
        return slots_.memory_bytes() + timers_.memory_bytes() + shared_.history.memory_bytes();
    }

    // From the core, as in SubmitterEvents.
    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail);
    void on_result_lost(const CommandTag& tag, bool sent);
    void on_takeover(const Takeover& takeover);
    void on_room();
    void on_home_lost(GroupId home);
    void on_home_covered(GroupId home);
    void on_split(GroupId parent, GroupId child);
    void hand_out(const Delivery& delivery, const std::vector<Message>& messages,
                  SetMs set_now) override;

private:
    void perform(Connection& connection) override;
    void release_if_done(Connection& connection) override;
    [[nodiscard]] bool may_read(Connection& connection) const override;
    void pause(Connection& connection) override;
    [[nodiscard]] bool available(std::string_view client_id) const override;
    [[nodiscard]] const std::string* elsewhere() const override { return submitter_->elsewhere(); }
    void on_translator_due(std::uint64_t nonce) override;

    void on_timer(std::uint64_t nonce);
    // While shutting down: ends the connection if nothing is to be done for it any more.
    void end_if_done(Connection& connection);

    std::unique_ptr<ClientMemory> memory_;
    Responders responders_{*this};
    EnrolmentDoor enrolment_;
    Connection::Shared shared_;
    Submitter* submitter_ = nullptr;
    QueueConsumers& queues_;
    io::Task released_;
    io::LoopTimers timers_;
    transport::Slots<Connection> slots_;
    PausedLine paused_;
    std::uint64_t random_;
};

// Effect: closes the connection with kAdministrativeAction. Its will is published.
void dismiss(Connections& all, Connection& connection, history::Cause cause);

}  // namespace causeway::net
