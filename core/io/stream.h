// A client's connection as its owner sees it, whatever the transport: a TCP connection
// (tcp_stream.h, which says what each function does) or the datagrams of one address
// (udp_listener.h). Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/io/tls.h"

namespace causeway::io {

class Stream;

enum class StreamEnd : std::uint8_t {
    kPeerClosed,     // The peer will send no more (FIN or close_notify); writing is still possible.
    kFailed,         // The socket failed, e.g. connection reset.
    kTlsFailed,      // The handshake or a record failed; the alert has been sent.
    kConnectFailed,  // An outgoing connection could not be made.
};

// Gets the events of a connection, on the loop's thread and never from within a call to the Stream.
// The owner must live from start() until the StreamPtr is dropped.
class StreamOwner {
public:
    virtual ~StreamOwner() = default;
    // Called once, before any bytes, when the outgoing connection is made and any TLS handshake is
    // done. Not called for an accepted connection without TLS.
    virtual void on_open(Stream& stream) = 0;
    // `bytes` (<= 64 KiB, plaintext) are valid until the call returns.
    virtual void on_bytes(Stream& stream, std::string_view bytes) = 0;
    // Asks for the pre-shared key of `identity`, which is untrusted input. The TLS handshake and
    // reading pause until the owner calls stream.give_psk(), now or later.
    virtual void on_psk(Stream& stream, std::string_view identity);
    // Output that the socket did not take at once, or that was more than kWritableMarkBytes at a
    // turn's end, has been taken. So an owner that stops at a queued_bytes() limit above that mark
    // is called.
    virtual void on_writable(Stream& stream) = 0;
    // No more bytes will come. `why` is one line for the log. After any end but kPeerClosed nothing
    // can be written either; kPeerClosed may be followed by a kFailed of the writing side. What the
    // peer sent before it left is delivered before this call, even if a write discovers the end
    // (then up to 1 MiB of it, even while reading is paused).
    virtual void on_end(Stream& stream, StreamEnd end, std::string_view why) = 0;
};

struct StreamCloser {
    // Effect: no more callbacks; unsent output is discarded; the socket is closed.
    void operator()(Stream* stream) const;
};
using AnyStreamPtr = std::unique_ptr<Stream, StreamCloser>;

class Stream {
public:
    Stream(const Stream&) = delete;
    Stream& operator=(const Stream&) = delete;
    virtual ~Stream() = default;

    void start(StreamOwner& owner) { start(owner, nullptr); }
    virtual void start(StreamOwner& owner, std::unique_ptr<TlsSession> tls) = 0;
    virtual void begin_tls(std::unique_ptr<TlsSession> tls, std::string_view ciphertext) = 0;
    virtual void give_psk(std::string_view key) = 0;

    virtual void write(std::string_view bytes) = 0;
    // NOLINTNEXTLINE(performance-unnecessary-value-param): an override keeps it
    virtual void write(SharedBytes body) { write(body.view()); }
    virtual void write_ahead(std::string_view bytes) { write(bytes); }
    virtual void limit_unsent(std::uint32_t /*bytes*/) {}
    virtual void begin_message() {}
    [[nodiscard]] virtual std::size_t queued_bytes() const { return 0; }
    [[nodiscard]] virtual std::size_t buffer_bytes() const { return 0; }
    // Effect: takes the stream over, and closes it after sending what was written.
    static void close_after_flush(AnyStreamPtr stream) { stream.release()->linger(); }
    // Effect: as dropping it, but the peer sees the end only after the loop's turn-end hooks. So
    // what they hand to other threads is there before anything that the peer does next.
    static void close_after_hooks(AnyStreamPtr stream) {
        stream.release()->close(Closing::kAfterHooks);
    }

    virtual void pause_reading() = 0;
    virtual void resume_reading() = 0;

    [[nodiscard]] virtual std::string peer_address() const = 0;
    [[nodiscard]] virtual std::optional<std::size_t> unread_at_end() const = 0;
    // Null for a stream in the clear.
    [[nodiscard]] const TlsSession* tls() const { return tls_.get(); }
    [[nodiscard]] TlsSession* tls() { return tls_.get(); }

protected:
    enum class Closing : std::uint8_t { kNow, kAfterHooks };

    Stream() = default;
    // After close() or linger() the stream owns itself, and is freed in a later turn.
    virtual void close(Closing when) = 0;
    virtual void linger() { close(Closing::kNow); }

    std::unique_ptr<TlsSession> tls_;

    friend struct StreamCloser;
};

inline void StreamCloser::operator()(Stream* stream) const { stream->close(Stream::Closing::kNow); }
inline void StreamOwner::on_psk(Stream& stream, std::string_view /*identity*/) {
    stream.give_psk({});
}

}  // namespace causeway::io
