// The machine of one Kafka connection: frames, the login, and the order and bounds of requests.
//
// As in Kafka, a request begins when the one before it is answered. Only a Produce begins earlier,
// as soon as the Produce before it has submitted its batches. The driver owns the time limits for
// the login and for an idle client. Deterministic; the loop's thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include "gateway/streams/kafka/call.h"
#include "gateway/streams/kafka/frames.h"

namespace causeway::broker {

inline constexpr std::size_t kLoginFrameBytesMax = 4U << 10;
inline constexpr std::size_t kFrameBytesMax = 100U << 20;
inline constexpr std::size_t kOtherFrameBytesMax = 8U << 20;  // of any request but Produce
// No further request begins while a connection has reached one of the next three limits.
inline constexpr std::size_t kCallsMax = 256;
inline constexpr std::size_t kCallBytesMax = 8U << 20;
inline constexpr std::size_t kUnsentBytesMax = 128U << 10;
// One request up to this size is outside the memory budget, so heartbeats pass when that is full.
inline constexpr std::size_t kOwnBytesMax = 64U << 10;

class Connection final : Room::Tenant {
public:
    // The references must outlive the connection. `anonymous`: a login is optional.
    Connection(Broker& broker, const Cluster& cluster, Peer& peer, bool anonymous = false);
    ~Connection() override;
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    void on_bytes(std::string_view bytes);
    // Call it when Peer::unsent_bytes() has fallen.
    void on_writable() { advance(); }
    // The client sends no more. Effect: serves its complete requests, then closes the connection.
    void on_left();
    // Effect: the peer is not called any more. For a connection that the driver closes itself.
    void stop();

    [[nodiscard]] bool logged_in() const { return anonymous_ || stage_ == Stage::kServing; }
    // Whether no request is in progress.
    [[nodiscard]] bool idle() const { return calls_.empty(); }
    // The client's id and software as one short line, as far as it has told them.
    [[nodiscard]] const std::string& client() const { return client_; }

private:
    friend class Call;
    enum class Stage : std::uint8_t {
        kGreeting,
        kAwaitsBareLogin,  // after SaslHandshake 0, the next frame has no header
        kAwaitsLogin,
        kServing,
        kClosed,
    };

    void on_crowded() override;
    void advance();
    void write_responses();
    // open_frame() and begin_request() return whether they made progress.
    bool open_frame();
    bool begin_request();
    [[nodiscard]] bool may_begin() const;
    void await_turn();
    void settle();

    void dispatch(const kafka::RequestHeader& header, std::string frame);
    // The next three handlers return false for a malformed request.
    bool tell_versions(Call& call);
    bool shake_hands(Call& call);
    bool authenticate(Call& call);
    tl::expected<void, std::string> log_in(std::string_view plain);
    void close(Ending ending, std::string_view why);

    Broker& broker_;
    const Cluster& cluster_;
    Peer& peer_;
    std::uint64_t tenancy_;
    Stage stage_ = Stage::kGreeting;
    std::string client_;
    Frames frames_;
    Unsettled unsettled_;
    std::deque<CallPtr> calls_;
    Room::Share share_;  // for the open frame and the unsent bytes
    // Since when the connection has held memory whose release depends on the client.
    std::optional<MonoMs> awaited_since_;
    std::shared_ptr<Connection*> awaits_turn_;
    bool anonymous_;
    bool reading_ = true;
    bool left_ = false;
    bool advancing_ = false;
};

}  // namespace causeway::broker
