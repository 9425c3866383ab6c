// The connection to one broker, which carries a KafkaSession. Its owner turns the loop, and looks
// at the session between turns. It belongs to the destination's thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/io/tcp_stream.h"
#include "rules/destination/kafka/session.h"

namespace causeway::rules {

class KafkaLink final : private io::StreamOwner {
public:
    // Effect: begins to connect, to each of the host's addresses until one accepts. `place` is
    // HOST:PORT. Without `tls` it talks in the clear.
    KafkaLink(io::Loop& loop, const std::string& place, std::shared_ptr<ssl_ctx_st> tls,
              const KafkaLogin& login);

    [[nodiscard]] KafkaSession& session() { return session_; }
    // Precondition: the session is ready.
    void ask(const auto& request) {
        session_.ask(request);
        flush();
    }
    // Effect: the session ends with a fault that says what was waited for.
    void time_out();
    // Whether the link has failed, its login is about to expire, or it was unused for minutes.
    [[nodiscard]] bool spent() const;
    // The TLS version and cipher. Empty: no handshake is done.
    [[nodiscard]] const std::string& tls_text() const { return tls_text_; }

    // Effect: throttled() is true for `time_ms`, since the broker reads nothing meanwhile.
    void throttle(std::int32_t time_ms);
    [[nodiscard]] bool throttled() const { return loop_.now_ms() < throttled_until_; }

private:
    void flush();
    void on_open(io::Stream& stream) override;
    void on_bytes(io::Stream& stream, std::string_view bytes) override;
    void on_writable(io::Stream& /*stream*/) override {}
    void on_end(io::Stream& stream, io::StreamEnd end, std::string_view why) override;

    io::Loop& loop_;
    KafkaSession session_;
    io::StreamPtr stream_;
    bool open_ = false;
    std::string tls_text_;
    MonoMs opened_at_ = 0;
    MonoMs used_at_ = loop_.now_ms();
    MonoMs throttled_until_ = 0;
};

// HOST:PORT, with an address of IPv6 in brackets.
[[nodiscard]] std::string place_of(const kafka::Node& broker);

}  // namespace causeway::rules
