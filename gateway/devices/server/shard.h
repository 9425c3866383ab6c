// One gateway loop: makes its parts, connects them with each other and with the core, and says in
// which order they work at the end of a turn. Everything runs on this loop's thread; the shard is
// made and destroyed while the loop does not run.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/io/loop.h"
#include "core/io/timer.h"
#include "core/message/submitter.h"
#include "gateway/access/identity/authenticator.h"
#include "gateway/access/transport/admission.h"
#include "gateway/access/transport/driver.h"
#include "gateway/access/transport/heap_trimmer.h"
#include "gateway/access/transport/listeners.h"
#include "gateway/access/transport/lobby.h"
#include "gateway/access/transport/recheck.h"
#include "gateway/devices/server/connections.h"
#include "gateway/devices/server/fan_out.h"
#include "gateway/devices/server/options.h"
#include "gateway/devices/server/queue_feed.h"
#include "gateway/devices/server/seen_feed.h"
#include "gateway/devices/server/session_checks.h"
#include "gateway/devices/server/status.h"
#include "gateway/devices/server/sys_topics.h"

namespace causeway::partitions {
struct Client;
}

namespace causeway::net {

// Another protocol that shares a loop's way into the core. Its `events` get the results whose tags
// have one of its slots, and hear of room and of lost homes.
struct Guest {
    static constexpr bool has(std::uint32_t slot) { return slot == ~1U || slot == ~2U; }

    Submitter* submitter = nullptr;
    SubmitterEvents* events = nullptr;
    partitions::Client* streams = nullptr;  // whose results go to `events`
    transport::Driver* driver = nullptr;    // needed if a listener has `of_driver`
};

enum class TrustChange : std::uint8_t { kNone, kTls, kTokenKeys };

// Large because it wires the parts of one loop: most of its methods are their ports, of one line.
class Shard final : public SubmitterEvents,
                    transport::Admission::Host,
                    transport::Lobby::Host,
                    identity::Authenticator::Host {
public:
    using MakeSubmitter = std::function<std::unique_ptr<Submitter>(io::Loop&, SubmitterEvents&)>;
    // All but the options are the gateway's and outlive it.
    Shard(const ShardOptions& options, identity::SlowWorkers& workers,
          identity::ProductCounts& counts, identity::PskChoices& choices,
          std::atomic<std::size_t>& queue_consumers);
    ~Shard() override;
    // Effect: makes this loop's way into the core. Once, before the loop runs; from then on the
    // core sends here, so the shard may be destroyed only after the core has stopped.
    void attach(const MakeSubmitter& make_submitter);
    Shard(const Shard&) = delete;
    Shard& operator=(const Shard&) = delete;

    [[nodiscard]] io::Loop& loop() { return loop_; }
    [[nodiscard]] Connections& connections() { return connections_; }
    [[nodiscard]] const SeenReports& seen_reports() const { return seen_.reports(); }
    [[nodiscard]] identity::Memberships& memberships() { return authenticator_.memberships(); }
    // Before the loop runs.
    [[nodiscard]] Guest& guest() { return guest_; }
    [[nodiscard]] transport::Listeners& listeners() { return listeners_; }

    // Effect: after a change, every open connection is looked at again, some a turn. It is closed
    // if its certificate, its key or the key of its token is not good any more.
    void recheck(TrustChange change);
    // Effect: stops accepting and, when what has come is read, reading; each connection is closed
    // with kServerShuttingDown when all of that was taken and its publishes are answered; `done` is
    // called when all are gone and the sets know when they were last seen, or after `grace_ms`.
    void shut_down(std::uint64_t grace_ms, io::Task done);
    [[nodiscard]] ShardStatus status() const;
    // Effect: publishes at QoS 0, as nobody's, where the core has room.
    void publish(const std::vector<SysMessage>& messages);
    // Effect: clients that consume these queues look again; none: all do.
    void wake_queues(const std::vector<std::string>& queues) {
        queues_.consumers().wake(queues, loop_.now_ms());
    }

    [[nodiscard]] identity::Authenticator& authenticator() { return authenticator_; }

    // SubmitterEvents.
    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail) override;
    void on_result_lost(const CommandTag& tag, bool sent) override;
    void on_outputs(const StreamOutputs& outputs) override;
    void on_room() override;
    void on_home_lost(GroupId home) override;
    void on_home_covered(GroupId home) override { connections_.on_home_covered(home); }
    void on_split(GroupId parent, GroupId child) override;

private:
    struct ShutDown {
        io::Timer grace;
        bool begun = false;
        unsigned last_reads = 0;  // turns of the loop that still read
        std::uint64_t grace_ms = 0;
        io::Task done{};
    };

    void accept(io::AnyStreamPtr stream, const transport::Listener& listener, bool has_room);
    void refuse(const transport::Lobby::Guest& guest, history::Cause cause);
    // Null: it is not open any more.
    [[nodiscard]] transport::Channel* channel(std::uint64_t nonce) const;
    void on_released();
    void end_turn();

    // Lobby::Host.
    void set_listening(bool listening) override { listeners_.set_accepting(listening); }
    void let_in(transport::Lobby::Guest guest) override;

    // Admission::Host.
    void set_accepting(bool accepting) override { lobby_.set_open(accepting); }
    [[nodiscard]] bool core_crowded() const override { return submitter_->pacing().crowded; }
    [[nodiscard]] std::uint64_t core_window() const override { return submitter_->pacing().window; }
    [[nodiscard]] bool core_available() override {
        const auto catalogue = memberships().known_catalogue();
        const bool logs_in = catalogue == nullptr || !catalogue->is_provisional;
        return (logs_in && submitter_->all_available()) || submitter_->elsewhere() != nullptr;
    }
    [[nodiscard]] bool is_open(std::uint64_t nonce) const override {
        return channel(nonce) != nullptr;
    }
    void begin_handshake(std::uint64_t nonce) override;
    bool call_connect(std::uint64_t nonce) override;

    // Authenticator::Host.
    void on_attempt(std::uint64_t nonce) override;
    void on_recheck(const std::vector<std::string>& devices, bool all_devices,
                    bool catalogue) override;

    ShardOptions options_;
    ShardStatus status_;
    io::Loop loop_;
    std::unique_ptr<Submitter> submitter_;
    Guest guest_;
    transport::LoopClock clock_;
    identity::Authenticator authenticator_;
    transport::Admission admission_;
    transport::HeapTrimmer trimmer_;
    transport::Listeners listeners_;
    transport::Lobby lobby_;
    QueueFeed queues_;
    SeenFeed seen_;
    Connections connections_;
    FanOut fan_out_;
    SessionChecks checks_;
    transport::Recheck recheck_;
    std::uint32_t room_rounds_ = 0;
    ShutDown shut_down_;
    io::TurnHook hook_;
};

}  // namespace causeway::net
