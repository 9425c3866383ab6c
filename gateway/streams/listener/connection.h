// One Kafka client's channel, login and time limits, around the machine of gateway/streams/kafka.
// Loop thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/access/auth/rate_book.h"
#include "gateway/access/identity/conduct.h"
#include "gateway/access/tokens/permit.h"
#include "gateway/access/transport/channel.h"
#include "gateway/access/transport/lobby.h"
#include "gateway/streams/kafka/connection.h"
#include "gateway/streams/listener/topology.h"

namespace causeway::kafka {

// A stream or a group that a client has changed.
struct Administered {
    std::string who{};
    std::string host{};
    std::string api{};
    std::string name{};
};

// The callbacks in these options are called on every gateway loop.
struct DriverOptions {
    broker::Options requests{};
    MonoMs login_timeout_ms = 10'000;
    MonoMs idle_timeout_ms = 600'000;
    // Returns the tokens, or null if the node does not know them yet.
    std::function<std::shared_ptr<const access::Tokens>()> tokens{};
    auth::RateBook* rates = nullptr;                   // of the node; null: no quota has rates
    std::function<bool(const Administered&)> audit{};  // false: the log has not taken it
    Declared declared{};
};

struct DriverStatus {
    broker::Counters requests{};
    std::uint64_t connections = 0;  // open now
    std::uint64_t accepted = 0;
    std::uint64_t kept_out = 0;  // the address is banned or locked out
    std::uint64_t timed_out = 0;
    std::uint64_t token_ended = 0;
    std::uint64_t too_many = 0;  // for the quota of their owner, or its share of the node
};

// What the connections of one loop share.
struct LoopParts {
    DriverOptions options;
    broker::Broker machines;
    identity::Conduct conduct;
    DriverStatus status{};
    std::uint64_t trust_changes = 0;
    std::vector<std::uint64_t> ended{};  // the nonces of connections that are to be destroyed
};

class Connection final : transport::Protocol, broker::Peer {
public:
    // `parts` and `cluster` must outlive the connection.
    Connection(LoopParts& parts, const broker::Cluster& cluster, std::uint64_t nonce,
               transport::Lobby::Guest guest);

    void start();
    // Call about once a second. Effect: closes on a timeout, a ban, or a token or trust that ended.
    void check();
    // Effect: reads no more, and ends the connection when its requests are answered.
    void shut_down();
    [[nodiscard]] transport::Channel& channel() { return channel_; }

private:
    // transport::Protocol.
    [[nodiscard]] const std::string& host() const override { return host_; }
    void set_host(std::string address) override { host_ = std::move(address); }
    void on_secured(bool /*proven*/) override {}
    void on_bytes(std::string_view bytes) override;
    void resume() override {}
    bool enforce_output_limit() override { return true; }
    void on_writable() override;
    void note_end(history::Note /*note*/) override {}
    void on_left(transport::Leaving how) override;
    void on_distrusted() override { end(false); }

    // broker::Peer.
    void write(SharedBytes bytes) override;
    [[nodiscard]] std::size_t unsent_bytes() const override;
    void set_reading(bool reading) override;
    void close(broker::Ending ending, std::string_view why) override;
    tl::expected<void, std::string> log_in(std::string_view user,
                                           std::string_view password) override;
    [[nodiscard]] bool may(broker::Right right, std::string_view name) const override;
    bool on_administered(std::string_view api, std::string_view name) override;
    [[nodiscard]] const std::string& owner() const override { return owner_; }
    MonoMs pay(std::uint64_t records, std::uint64_t bytes) override;

    // Effect: moves held responses to the socket's stream, until that has `bytes_max` to send.
    void pass_on(std::size_t bytes_max);
    // check_address() and check_token() end the connection if they return false.
    bool check_address();
    bool check_token();
    // `cause` must be one of few texts, because the log writes each only once a minute.
    void tell(std::string_view cause, std::string_view more) const;
    // Ends the connection without calling `machine_`, so `machine_` may call it.
    void end(bool flush);

    LoopParts& parts_;
    const transport::Services& services_;
    std::string host_;
    transport::Channel channel_;
    access::Principal who_{};
    std::string token_id_;  // empty: the client has shown no token
    std::string owner_;
    identity::ProductCounts::Place place_;
    MonoMs began_at_;
    MonoMs active_at_;
    std::uint64_t trust_changes_;
    bool shutting_down_ = false;
    std::deque<SharedBytes> held_;  // bytes of responses, to be sent in later turns
    std::size_t held_bytes_ = 0;
    broker::Connection machine_;
};

}  // namespace causeway::kafka
