// The socket and the TLS of one connection, as Incoming and Outgoing see them. Internal to
// cluster/link. All calls and events are on the loop of the owner, wherever the socket is.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "cluster/link/handshake.h"
#include "core/io/tcp_stream.h"

namespace causeway::link {

// The destructor closes the socket, and no event follows. It may be called from within an event.
class Transport {
public:
    using PeerCertificateName = tl::expected<Certified, Refusal>;

    // Receives a transport's events, which mean the same as those of io::StreamOwner.
    class Handler {
    public:
        virtual ~Handler() = default;
        virtual void on_open(PeerCertificateName name) = 0;
        virtual void on_bytes(std::string_view bytes) = 0;
        virtual void on_end(io::StreamEnd end, const std::string& why) = 0;
    };
    struct DialOptions {
        io::ConnectOptions target;
        unsigned tcp_user_timeout_ms = 0;
    };

    virtual ~Transport() = default;
    // These work as the methods of io::TcpStream. Call them only after on_open().
    virtual void write(std::string_view bytes) = 0;
    virtual void write(SharedBytes piece) = 0;
    // Closes the socket after sending what is queued. Only the destructor may be called afterwards.
    virtual void close_after_flush() = 0;
    virtual void set_reading(bool reading) = 0;
    [[nodiscard]] virtual std::size_t queued_bytes() const = 0;
};

class SameThreadTransport final : public Transport, io::StreamOwner {
public:
    SameThreadTransport(io::Loop& loop, const DialOptions& dial, Handler& owner);
    // Wraps an accepted stream. If that is null, or TLS lacks memory, the owner gets no event.
    SameThreadTransport(io::StreamPtr accepted, ssl_ctx_st* server, Handler& owner);

    void write(std::string_view bytes) override { tcp_stream_->write(bytes); }
    void write(SharedBytes piece) override { tcp_stream_->write(std::move(piece)); }
    void close_after_flush() override { io::TcpStream::close_after_flush(std::move(tcp_stream_)); }
    [[nodiscard]] std::size_t queued_bytes() const override {
        return tcp_stream_ != nullptr ? tcp_stream_->queued_bytes() : 0;
    }
    void set_reading(bool reading) override {
        reading ? tcp_stream_->resume_reading() : tcp_stream_->pause_reading();
    }

private:
    void on_open(io::Stream& stream) override;
    void on_bytes(io::Stream&, std::string_view bytes) override { event_handler_.on_bytes(bytes); }
    void on_writable(io::Stream&) override {}
    // Copies `why`, because the stream owns that text and the owner may destroy the stream.
    void on_end(io::Stream&, io::StreamEnd end, std::string_view why) override {
        event_handler_.on_end(end, std::string(why));
    }

    Handler& event_handler_;
    unsigned tcp_user_timeout_ms_ = 0;
    io::StreamPtr tcp_stream_;
};

}  // namespace causeway::link
