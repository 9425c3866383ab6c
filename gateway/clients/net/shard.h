// One gateway loop: its listeners, its connections, and its way into the core. A connection lives
// here from accept to the last result owed to it. Everything runs on this loop's thread; the shard
// is made and destroyed while the loop does not run.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_set.h>

#include "certs/psk_file.h"
#include "core/io/loop.h"
#include "core/io/tcp_listener.h"
#include "core/io/timer.h"
#include "core/message/submitter.h"
#include "gateway/clients/auth/admit.h"
#include "gateway/clients/net/authenticator.h"
#include "gateway/clients/net/options.h"
#include "gateway/clients/net/queue_consumers.h"
#include "gateway/clients/net/rate_table.h"
#include "gateway/clients/session/session.h"

namespace causeway::net {

struct ShardStatus {
    session::Counters sessions;
    std::uint64_t connections = 0;
    std::uint64_t online = 0;
    std::uint64_t accepted = 0;
    std::uint64_t refused_full = 0;
    std::uint64_t refused_address = 0;  // above address_rate_max
    std::uint64_t refused_client = 0;   // above client_rate_max
    std::uint64_t refused_busy = 0;     // CONNECT: the queue was full, or it waited too long
    std::uint64_t connects_queued = 0;  // how often a CONNECT had to wait
    std::uint64_t accept_pauses = 0;    // how often the listeners were stopped for a while
    std::uint64_t handshakes = 0;       // TLS handshakes begun
    // Now.
    std::uint64_t half_open = 0;
    std::uint64_t connect_queue = 0;
    std::uint64_t connects_in_flight = 0;
    std::uint64_t handshakes_under_way = 0;
    std::uint64_t handshake_queue = 0;
    std::uint64_t connection_bytes = 0;  // in memory, without TLS and what is on the way
    std::uint64_t table_bytes = 0;       // of slots and timers
    std::uint64_t tls_failed = 0;
    std::uint64_t tls_resumed = 0;        // handshakes that went on from a session before
    std::uint64_t tls_psk = 0;            // ... that asked for a pre-shared key
    std::uint64_t tls_dismissed = 0;      // closed: not trusted any more, or of a date that is over
    std::uint64_t proxy_failed = 0;       // no PROXY header where one must be
    std::uint64_t websocket_refused = 0;  // ended before CONNACK: no upgrade, or bad frames
    std::uint64_t bytes_in = 0;
    std::uint64_t unavailable = 0;    // 1: some set cannot be reached from this loop
    std::uint64_t paused = 0;         // how often reading stopped because the core did not keep up
    std::uint64_t paused_unread = 0;  // ... because the client left what it was sent unread
    AuthStatus auth;
};

class Connection;
struct SysMessage;

class Shard final : public SubmitterEvents, QueueConsumers::Host, Authenticator::Host {
public:
    using MakeSubmitter = std::function<std::unique_ptr<Submitter>(io::Loop&, SubmitterEvents&)>;
    // All but the options are the gateway's and outlive it.
    Shard(const ShardOptions& options, SlowWorkers& workers, ProductCounts& counts,
          PskChoices& choices, std::atomic<std::size_t>& queue_consumers);
    ~Shard() override;
    // Effect: makes this loop's way into the core. Once, before the loop runs; from then on the
    // core sends here, so the shard may be destroyed only after the core has stopped.
    void attach(const MakeSubmitter& make_submitter);
    Shard(const Shard&) = delete;
    Shard& operator=(const Shard&) = delete;

    [[nodiscard]] io::Loop& loop() { return loop_; }

    // Effect: listens; returns the port bound. Before the loop runs.
    Result<std::uint16_t> listen(const ListenerOptions& options);
    // Effect: connections of this listener (its place in the order of listen()) that begin TLS from
    // now on use these. With `recheck` every open connection is looked at again, some a turn, and
    // closed (0x87) if its certificate or key is not good for its listener any more.
    void set_tls(std::size_t listener, const ListenerTls& tls, bool recheck);
    // Effect: stops accepting and, when what has come is read, reading; each connection is closed
    // with kServerShuttingDown when all of that was taken and its publishes are answered; `done` is
    // called when all are gone or after `grace_ms`.
    void shut_down(std::uint64_t grace_ms, io::Task done);
    [[nodiscard]] ShardStatus status() const;
    // Effect: publishes at QoS 0, as nobody's, where the core has room.
    void publish(const std::vector<SysMessage>& messages);
    // Effect: clients that consume these queues look again; none: all do.
    void wake_queues(const std::vector<std::string>& queues) {
        queues_.wake(queues, loop_.now_ms());
    }

    // Effect: tokens are checked with other keys from now on. Loop thread.
    void set_auth_settings(std::shared_ptr<const auth::Settings> settings) {
        authenticator_.set_settings(std::move(settings));
    }

    // SubmitterEvents.
    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail) override;
    void on_result_lost(const CommandTag& tag, bool sent) override;
    void on_outputs(const StreamOutputs& outputs) override;
    void on_room() override;
    void on_home_lost(GroupId home) override;

private:
    friend class Connection;
    struct Slot {
        std::unique_ptr<Connection> connection;
        std::uint32_t generation = 0;
    };

    static constexpr std::size_t kStages = 5;  // of a connection

    void accept(io::StreamPtr stream, const ListenerOptions& options);
    Connection* find(std::uint64_t nonce);
    void perform(Connection& connection);
    // The set of its session may take more, and a CONNECT is not under way.
    [[nodiscard]] bool may_read(Connection& connection) const;
    [[nodiscard]] GroupId home_of(const Connection& connection) const;
    void release_if_done(Connection& connection);
    // Reads on if the connection waited for its session alone.
    void resume_if_ready(Connection& connection);
    void release(Connection& connection);
    void pause(Connection& connection);
    void on_timer(std::uint64_t nonce);
    [[nodiscard]] bool reads() const { return !shutting_down_ || last_reads_ != 0; }
    void stop_reading();
    // While shutting down: ends the connection if nothing is to be done for it any more.
    void end_if_done(Connection& connection);
    void serve_queues();

    // QueueConsumers::Host.
    [[nodiscard]] const std::vector<GroupId>& sets() const override { return submitter_->sets(); }
    [[nodiscard]] bool may_ask(GroupId set) const override;
    void ask(GroupId set, std::string_view command, std::uint64_t token) override;
    [[nodiscard]] std::uint32_t room(std::uint64_t nonce) override;
    void deliver(std::uint64_t nonce, std::string_view queue, GroupId set,
                 const QueueMessage& message) override;

    // listener_tls.cc
    void recheck_sessions();
    void dismiss(Connection& connection);
    void find_psk(Connection& connection, std::string_view identity);

    // Authenticator::Host; recheck.cc
    void on_attempt(std::uint64_t nonce) override;
    void on_recheck(const std::vector<std::string>& devices, bool all_devices,
                    bool catalogue) override;
    void recheck_some();
    void recheck(Connection& connection);
    void recheck_nobody(Connection& connection);
    void on_rechecked(std::uint64_t nonce, const std::string& device_key,
                      const auth::DeviceLookup& lookup);
    void apply_rights(Connection& connection, std::shared_ptr<const auth::Device> device);

    // What changed, and how far the walk over the connections has come.
    struct Changes {
        absl::flat_hash_set<std::string> devices;
        bool all_devices = false;
        bool catalogue = false;

        [[nodiscard]] bool any() const { return all_devices || catalogue || !devices.empty(); }
    };

    // fan_out.cc: what the core has for the connections
    struct Late {  // deliveries that wait for a later turn, of one StreamOutputs
        SetMs time = 0;
        MonoMs since = 0;  // when they came
        std::vector<Message> messages;
        std::vector<Delivery> deliveries;
    };
    // One of a round.
    struct Due {
        std::uint32_t place = 0;  // of its connection, in slots_
        std::uint32_t outputs = 0;
        std::uint32_t delivery = 0;
    };
    [[nodiscard]] bool any_late() const { return !due_.empty() || !late_.empty(); }
    void hand_out(const Delivery& delivery, const std::vector<Message>& messages, SetMs set_now);
    void begin_round();
    struct TurnShare {
        std::size_t deliveries = 0;
        std::size_t connections = 0;
        std::size_t bytes_to_one = 0;  // of messages
    };
    // Effect: hands out of those that wait until one of the limits is reached.
    void hand_out_late(TurnShare share);
    void end_turn_of_deliveries();

    // admission.cc: who gets in, and when
    void turn_end();
    void note_stage(Connection& connection);
    [[nodiscard]] bool admit_address(std::string_view host);
    [[nodiscard]] bool admit_client(std::string_view client_id, std::string_view host);
    void queue_handshake(Connection& connection);
    void begin_handshakes();
    void free_handshakes();
    void end_handshake(Connection& connection);
    [[nodiscard]] bool connect_may_go() const;
    // False: the queue is full.
    [[nodiscard]] bool queue_connect(Connection& connection, std::size_t bytes);
    void serve_connects();
    void count_connected();
    // What a client that is refused now should wait.
    [[nodiscard]] std::uint32_t retry_after_s();
    void pace_accepts();
    // How long the first clients are still to wait for the core; 0: no more.
    [[nodiscard]] MonoMs core_wait_ms();
    void trim_after_storm();

    ShardOptions options_;
    io::Loop loop_;
    std::unique_ptr<Submitter> submitter_;
    io::LoopTimers timers_;
    io::Timer grace_;
    Authenticator authenticator_;
    Changes changes_;             // since the walk began
    Changes rechecks_;            // of the walk
    std::size_t recheck_at_ = 0;  // the slot it has come to
    std::uint32_t lookups_ = 0;   // of it, under way
    io::Timer recheck_timer_;
    QueueConsumers queues_;
    io::Timer queue_timer_;
    MonoMs queue_timer_at_ = 0;
    io::TurnHook hook_;
    std::vector<std::unique_ptr<io::TcpListener>> listeners_;
    std::vector<std::unique_ptr<ListenerOptions>>
        listening_;                 // stay while connections refer to them
    std::size_t recheck_left_ = 0;  // slots below this are still to be looked at
    std::vector<Slot> slots_;
    std::vector<std::uint32_t> free_;
    std::vector<std::uint64_t> paused_;            // connections that wait for room, by nonce
    std::array<std::uint32_t, kStages> stages_{};  // connections by stage
    std::deque<std::uint64_t> handshake_queue_;    // by nonce; about half_open_max
    // Under way, oldest first, with when they began; those that ended go with the next.
    std::deque<std::pair<std::uint64_t, MonoMs>> handshakes_begun_;
    io::Timer handshake_timer_;
    std::uint32_t handshakes_ = 0;  // that are counted
    // By nonce, with the bytes that wait; some may have gone meanwhile.
    std::deque<std::pair<std::uint64_t, std::size_t>> connect_queue_;
    std::uint64_t connect_queue_bytes_ = 0;
    RateTable address_rates_;
    RateTable client_rates_;
    RateTable accept_rate_;
    io::Timer accept_timer_;
    bool accepting_ = false;
    MonoMs core_wait_until_ = 0;   // 0: nobody waits for the core any more
    std::uint64_t connected_ = 0;  // CONNECTs answered in the second since `second_`
    std::uint64_t connected_per_s_ = 0;
    MonoMs second_ = 0;
    std::uint64_t churn_ = 0;       // handshakes and ends since the heap was trimmed
    std::uint64_t churn_seen_ = 0;  // when trim_timer_ was started
    io::Timer trim_timer_;
    std::vector<Late> round_;  // being handed out, in the order of due_
    std::vector<Due> due_;     // empty: no round
    std::size_t due_next_ = 0;
    std::vector<Late> late_;  // for the next round
    std::size_t late_bytes_ = 0;
    std::size_t connections_left_ = 0;  // to hand out to in this turn
    std::size_t early_bytes_ = 0;  // kept by connections for packets before their CONNECT's end
    session::Effects effects_;
    ShardStatus status_;
    std::uint64_t random_;
    io::Task shut_down_done_;
    bool shutting_down_ = false;
    std::uint64_t grace_ms_ = 0;
    unsigned last_reads_ = 0;  // turns of the loop that still read, while shutting down
};

}  // namespace causeway::net
