// A simulated gateway loop: session machines over Streams, driven as
// gateway/devices/server/shard.cc drives them, with sockets that are queues of bytes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/client/streams.h"
#include "gateway/devices/session/session.h"
#include "gateway/queues/client/polls.h"
#include "test/sim/cluster/world.h"

namespace causeway::partitions {
struct Client;
}

namespace causeway::sim {

class SimGateway;

// What a gateway needs of its node.
class GatewayHost {
public:
    virtual ~GatewayHost() = default;
    virtual void from_loop(node::FrameFromLoop message) = 0;
    virtual void soon(TimeUs delay, Action action) = 0;
    [[nodiscard]] virtual MonoMs now_ms() const = 0;
};

// The device's end of a connection.
class SocketOwner {
public:
    virtual ~SocketOwner() = default;
    virtual void on_bytes(std::uint64_t connection, std::string_view bytes) = 0;
    virtual void on_closed(std::uint64_t connection) = 0;
};

// A TCP connection between a device and a gateway; both hold it. Bytes arrive in order; what is
// under way when one end goes is lost.
struct Socket {
    SocketOwner* owner = nullptr;   // null: the device has let go
    std::uint64_t connection = 0;   // of the device
    SimGateway* gateway = nullptr;  // null: closed there, or the process died
    GatewayHost* host = nullptr;
    std::uint64_t nonce = 0;
    std::size_t queued = 0;  // bytes for the device not taken yet
    TimeUs read_delay = 0;   // of a slow reader
    bool translated = false;  // its owner is the translator of another protocol
    Lane up;
    Lane down;
};
using SocketPtr = std::shared_ptr<Socket>;

class SimGateway final : public SubmitterEvents {
public:
    SimGateway(World& world, GatewayHost& host, const node::StreamsOptions& options,
               const session::Limits& limits, std::uint64_t random);
    ~SimGateway() override;

    // The product's segments have room for any run and its copies, and the drawn ones do not.
    std::size_t run_bytes_max = SIZE_MAX;
    // Clients whose ids do not end in 2 have a standby.
    bool has_standbys = false;

    // --- from the node -------------------------------------------------------------------------
    void take(std::vector<node::ToLoop>& messages);
    void queues_ready(std::vector<std::string> queues);
    // The process dies: devices are told at once, or find out themselves.
    void die(bool silent);

    // --- from devices, through their socket ----------------------------------------------------
    // A connection is on its way here; accept() follows if the process lives until then.
    void expect(const SocketPtr& socket) { sockets_.push_back(socket); }
    void accept(const SocketPtr& socket);
    void on_bytes(std::uint64_t nonce, std::string_view bytes);
    void on_end(std::uint64_t nonce);

    // --- from applications, as gateway/admin/api
    // ------------------------------------------------------ Effect: `answer` is called with the
    // result, unless it is lost.
    using Answer = absl::AnyInvocable<void(ResultCode code, std::string_view detail)>;
    void ask(GroupId set, std::string_view command, Answer answer);
    // Who has used these calls flush().
    [[nodiscard]] queues::Calls& calls() { return calls_; }
    [[nodiscard]] queues::Polls& polls() { return polls_; }
    // Effect: it has a client of streams, and compacts those of all sets whoever leads them.
    void serve_streams();
    [[nodiscard]] partitions::Client& stream_client();
    void flush() { streams_.flush(); }

    [[nodiscard]] const session::Counters& counters() const { return counters_; }
    [[nodiscard]] const node::Streams& streams() const { return streams_; }
    [[nodiscard]] std::size_t connections() const { return connections_; }
    // How often a stream's window was full, and has had room again.
    [[nodiscard]] std::uint64_t windows_reopened() const { return windows_reopened_; }

    // SubmitterEvents.
    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail) override;
    void on_result_lost(const CommandTag& tag, bool sent) override;
    void on_outputs(const StreamOutputs& outputs) override;
    void on_room() override;
    void on_home_lost(GroupId home) override;
    void on_home_covered(GroupId home) override;
    void on_split(GroupId parent, GroupId child) override;

private:
    struct Connection {
        Connection(std::uint64_t of, const session::Limits& limits, session::Counters& counters,
                   std::uint64_t random, MonoMs now, bool translated)
            : nonce(of),
              session(of, {"192.0.2.1", true, translated}, limits, counters, random, now) {}
        std::uint64_t nonce;
        session::Session session;
        SocketPtr socket;  // null: closed
        std::string kept;
        bool subscribe_is_next = false;  // no publish is to have a result before a SUBSCRIBE
        bool paused = false;
        bool left = false;  // the device is gone; it ends when all that it sent was taken
    };
    struct Streaming;
    struct Slot {
        std::unique_ptr<Connection> connection;
        std::uint32_t generation = 0;
    };

    Connection* find(std::uint64_t nonce);
    void perform(Connection& connection);
    // False: the set is full. With check_order(), it watches INV-paced.
    bool submit(Connection& connection, const session::Effects::Submission& submission,
                std::string_view command, const CommandTag& tag);
    void check_order(Connection& connection, std::uint64_t token);
    void take_packets(Connection& connection);
    void end_if_left(Connection& connection);
    [[nodiscard]] bool may_read(Connection& connection) const;
    void pause(Connection& connection);
    void resume_if_ready(Connection& connection);
    void write(Connection& connection, std::string bytes);
    void close(Connection& connection, bool flush);
    void release_if_done(Connection& connection);
    void tick();

    World& world_;
    GatewayHost& host_;
    node::Streams streams_;
    SetClient sets_{streams_, [this] { return host_.now_ms(); }};
    queues::Calls calls_{sets_};
    queues::Polls polls_{calls_};
    std::unique_ptr<Streaming> streaming_;
    session::Limits limits_;
    session::Counters counters_;
    std::uint64_t random_;
    std::vector<Slot> slots_;
    std::vector<std::uint32_t> free_;
    std::vector<std::uint64_t> paused_;
    std::vector<std::unique_ptr<Connection>> gone_;
    std::vector<std::weak_ptr<Socket>> sockets_;  // all that point here
    session::Effects effects_;
    std::size_t connections_ = 0;
    std::map<std::uint64_t, Answer> asked_;
    std::uint64_t questions_ = 0;
    std::uint64_t windows_reopened_ = 0;
};

}  // namespace causeway::sim
