// The translators of one loop's open connections in other protocols, and their timers. They are
// kept apart from the connections, so that no other connection pays for the pointer. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "core/io/timer.h"
#include "gateway/access/transport/channel.h"
#include "gateway/devices/session/session.h"
#include "gateway/devices/translation/translator.h"

namespace causeway::net {

// While a loop holds too many bytes of incomplete first packets, only those up to this size wait.
inline constexpr std::uint32_t kEarlySmall = 16U << 10;

// Effect: the listener's clients speak "http" or "coap". `proves_addresses` applies to UDP without
// DTLS; if it is unset, only some requests must prove their source address.
void set_protocol(std::string_view name, std::optional<bool> proves_addresses,
                  transport::ListenerOptions& options);

// Writes the responses to requests for stored files, for which no session is needed.
class FileServer {
public:
    enum class Use : std::uint8_t { kNone, kEarlier, kNow };

    virtual ~FileServer() = default;
    // It answers in a later step of the loop, and then calls Translators::on_file_sent().
    virtual void on_file_request(std::uint64_t nonce, translation::FileRequest request) = 0;
    // As io::StreamOwner::on_writable(), for any connection.
    virtual void on_writable(std::uint64_t nonce) = 0;
    // Whether the connection has asked for a file by HTTP. From then on the server limits how long
    // it may stay without a login.
    [[nodiscard]] virtual Use use_of(std::uint64_t nonce) const = 0;
};

class Translators {
public:
    // How many clients that may leave silently (CoAP) one device may have on this loop.
    static constexpr std::size_t kSilentMax = 8;

    // `due` is called with the nonce of a connection whose on_timer() is wanted.
    Translators(io::Loop& loop, absl::AnyInvocable<void(std::uint64_t nonce)> due);

    // Call before the first connection. `files` must live while the loop runs.
    void serve_files_by(FileServer& files) { files_ = &files; }
    // Null: this loop serves no files.
    [[nodiscard]] FileServer* files() const { return files_; }
    [[nodiscard]] FileServer::Use use_of_files(std::uint64_t nonce) const {
        return files_ == nullptr ? FileServer::Use::kNone : files_->use_of(nonce);
    }

    // On a listener for MQTT, the client may only ask for files.
    void add(const transport::Channel& channel, std::uint32_t packet_bytes_max, std::uint64_t seed);
    void remove(std::uint64_t nonce);

    // Precondition of the functions before ends(): the channel has a translator. Its client is sent
    // the replies that are due. take() and on_timer() return the packets for its session.
    [[nodiscard]] std::string take(transport::Channel& channel, std::string_view bytes);
    [[nodiscard]] std::string on_timer(transport::Channel& channel);
    void answer(transport::Channel& channel, std::string_view packets);
    void on_proven(transport::Channel& channel);
    void keep_for(transport::Channel& channel, std::uint32_t seconds);
    // The packets that follow from it are returned by the next on_timer().
    void on_file_sent(transport::Channel& channel, bool keeps_alive);
    void end_input(const transport::Channel& channel);
    [[nodiscard]] std::size_t queued_bytes(const transport::Channel& channel) const;
    [[nodiscard]] std::size_t held_bytes(const transport::Channel& channel) const;

    // For any connection. True: its last response has been sent, and `out` ends its session.
    [[nodiscard]] bool ends(std::uint64_t nonce, session::Session& session, session::Effects& out) {
        return !all_.empty() && end_if_over(nonce, session, out);
    }
    // `nonces`: the connections of one device. Effect: those beyond kSilentMax end soon, the lowest
    // rank() first. Long-silent ones end too, since the device has connected again.
    void bound(const std::vector<std::uint64_t>& nonces);

private:
    struct Entry {
        std::unique_ptr<translation::Translator> translator;
        std::string packets{};  // for the session, which was busy with a step of its own
        io::TimerWheel::Id timer{};
        MonoMs timer_at = 0;  // 0: none is armed
    };

    // Effect: sends the replies, keeps the packets, and arms the timer.
    void perform(transport::Channel& channel, Entry& entry, bool can_step);
    void arm(std::uint64_t nonce, Entry& entry, MonoMs at);
    bool end_if_over(std::uint64_t nonce, session::Session& session, session::Effects& out);

    io::Loop& loop_;
    FileServer* files_ = nullptr;
    io::LoopTimers timers_;
    absl::flat_hash_map<std::uint64_t, Entry> all_;
    translation::Output output_;
};

}  // namespace causeway::net
