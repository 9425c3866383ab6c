// A TCP connection on a loop, in the clear or under TLS. The owner gets plaintext and writes
// plaintext; output is corked: it is collected during the turn and sent at its end (or, behind many
// others, that of a later one) with one send (as TLS records, if any). An idle connection holds
// no buffers: reading goes through the loop's one buffer, and the output queue is borrowed from the
// loop while there is output.
//
// Life: accepted or connect()ed -> start -> on_open? -> on_bytes* -> on_end -> the owner drops its
// StreamPtr. The owner may drop it at any time, also from within a callback: no callback follows,
// and the memory is freed when libuv has closed the handle.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/io/descriptors.h"
#include "core/io/output_queue.h"
#include "core/io/stream.h"

struct uv_stream_s;

namespace causeway::io {

class Loop;
class TcpStream;
struct LoopState;

inline constexpr std::size_t kWritableMarkBytes = std::size_t{64} * 1024;
// Streams with new output that are flushed at a turn's end, and as many of those that wait from
// earlier ones: a message to ten thousand streams leaves room for others between them.
inline constexpr std::size_t kFlushesPerTurn = 256;
// The same while turns are short and no urgent stream waits. A stream is urgent if it is outgoing,
// is finishing, or has more output than kUrgentOutputBytes.
inline constexpr std::size_t kFlushesPerShortTurn = 64;
inline constexpr std::size_t kUrgentOutputBytes = std::size_t{16} * 1024;

// Effect: the loop's streams read at most `bytes` at a time from now on, and never above 64 KiB.
void limit_reads(Loop& loop, std::size_t bytes);

using StreamPtr = std::unique_ptr<TcpStream, StreamCloser>;

// An accepted connection between two loops. Its end closes the socket.
struct LooseStream {
    LooseStream() = default;
    ~LooseStream();
    LooseStream(const LooseStream&) = delete;
    LooseStream& operator=(const LooseStream&) = delete;

    int socket = -1;
    std::unique_ptr<TlsSession> tls;
};

struct ConnectOptions {
    std::string host;  // A name, or an IPv4 or IPv6 address.
    std::uint16_t port = 0;
    std::shared_ptr<ssl_ctx_st> tls;  // Client context; null: in the clear.
    std::string server_name;          // What the server's certificate must name; empty: `host`.
    std::string source_address{};     // IPv4 or IPv6 address to connect from; empty: any.
    bool any_server_name = false;     // The owner looks at the certificate itself, in on_open.
};

// Large because connecting, reading and writing all act on one libuv handle, and any of them can
// end the others. Parts with pointers of their own would cost every idle connection memory.
class TcpStream final : public Stream {  // [MQTT-4.2-1]
public:
    TcpStream(const TcpStream&) = delete;
    TcpStream& operator=(const TcpStream&) = delete;

    // Effect: begins to connect; on_open or on_end(kConnectFailed) follows in a later turn, even if
    // the failure is known at once. What is written before on_open is sent after it. No time limit
    // of its own beyond the kernel's: drop the stream to give up.
    static StreamPtr connect(Loop& loop, const ConnectOptions& options, StreamOwner& owner);
    // Effect: an accepted stream that has one of the reserved descriptors is replaced by one in the
    // band of its use. False: there is no room for it, so drop it at once. Before start().
    [[nodiscard]] static bool place(StreamPtr& stream, SocketUse use);
    // Effect: ends an accepted stream, but not its connection, which `loose` gets if there is a
    // descriptor for it. Not from within its callbacks, and only while queued_bytes() is 0.
    static void loosen(StreamPtr stream, SocketUse use, LooseStream& loose);
    // The connection as a stream of this loop, to be started with `loose.tls`. Null: it is lost.
    static StreamPtr adopt(Loop& loop, LooseStream& loose);
    // Effect: an accepted stream gets its owner and begins to read; with `tls` (a server session)
    // the handshake comes first. Called once.
    void start(StreamOwner& owner, std::unique_ptr<TlsSession> tls) override;
    using Stream::start;
    // Effect: a stream started in the clear goes on under TLS; `ciphertext` is what has come of it.
    // Only as the last thing of on_bytes(), which it may call again, and before any write.
    void begin_tls(std::unique_ptr<TlsSession> tls, std::string_view ciphertext) override;
    // Effect: answers on_psk(). Empty: there is no such identity. It may call the owner back.
    void give_psk(std::string_view key) override;

    // Effect: queues output for the end of this turn. Small bytes are copied; a body is kept by
    // reference. No effect after a failure or finish(). The queue has no limit of its own: the
    // owner keeps queued_bytes() within its limit.
    void write(std::string_view bytes) override;
    void write(SharedBytes body) override;
    // Effect: the kernel is given more only while it has less than `bytes` that it has not sent
    // (tcp(7), TCP_NOTSENT_LOWAT), and begin_message() cuts the queue into slices of that size.
    // Once connected.
    void limit_unsent(std::uint32_t bytes) override;
    // Effect: write_ahead() may put its bytes in front of what is written from now on.
    void begin_message() override;
    // Effect: as write(), but the bytes pass all slices of which nothing was sent yet. They never
    // pass each other. Only between two messages.
    void write_ahead(std::string_view bytes) override;
    // Bytes accepted and not yet taken by the socket.
    [[nodiscard]] std::size_t queued_bytes() const override;
    // The memory of output that waits for the peer to read, without the bodies that are kept by
    // reference. It is 0 while the socket takes all.
    [[nodiscard]] std::size_t buffer_bytes() const override;
    // Effect: after what is queued, says to the peer that no more will come (close_notify, FIN).
    void finish();
    // Effect: the same, and takes the stream over: what the peer still sends is discarded, and the
    // socket is closed when the peer has closed too, or 3 s later. This is how a last packet or
    // response reaches a peer that is still sending; a plain close() would reset the connection.
    static void close_after_flush(StreamPtr stream);

    // Effect: stops reading: the peer is pushed back. At most the rest of the read in progress
    // still comes (TLS: up to 64 KiB more).
    void pause_reading() override;
    void resume_reading() override;
    [[nodiscard]] bool reading() const { return reading_; }

    // Effect: the connection fails when what was sent stays unacknowledged, or the peer takes
    // nothing of it, for so long; without this the kernel tries for many minutes («RFC 5482», and
    // tcp(7), TCP_USER_TIMEOUT). Once connected; where the system has no such thing, no effect.
    void set_unacknowledged_limit(unsigned limit_ms);

    // «192.0.2.1:50123» or «[2001:db8::1]:50123»; empty when the peer is gone.
    [[nodiscard]] std::string peer_address() const override;
    // How many bytes the kernel still has of a peer that sends no more; nullopt: it may send more.
    // Also before start(), and while reading is paused.
    [[nodiscard]] std::optional<std::size_t> unread_at_end() const override;

private:
    friend struct StreamCallbacks;
    friend class TcpListener;
    friend void flush_streams(LoopState& state);
    friend void resume_handshakes(LoopState& state);
    friend void tell_ends(LoopState& state);
    friend void close_lingering(LoopState& state);
    struct WriteRequest;
    struct ConnectRequest;
    // The slices that wait behind out_; at least one. The last takes what is written.
    struct Backlog {
        std::deque<std::unique_ptr<OutputQueue>> slices;
        std::size_t full_bytes = 0;  // of all but the last
        std::size_t full_buffer_bytes = 0;  // the same for OutputQueue::buffer_bytes()
    };

    explicit TcpStream(LoopState& state);
    ~TcpStream() override;
    static StreamPtr accept(LoopState& state, uv_stream_s* listener);

    [[nodiscard]] uv_stream_s* handle() { return reinterpret_cast<uv_stream_s*>(handle_); }
    // tcp_stream.cc: life, reading
    void close(Closing when) override;
    void linger() override { close_after_flush(StreamPtr(this)); }
    void on_read(std::string_view bytes);
    void on_read_end(int status);
    void tell_read_end(int status);
    void on_ciphertext(std::string_view bytes);
    bool take_plaintext(std::string_view bytes);
    void after_tls(TlsStatus status);
    [[nodiscard]] bool handshaking_with_client() const;
    void defer_handshake();
    void stop_deferring();
    void announce_open();
    void end(StreamEnd how, std::string_view why);
    void fail_later(StreamEnd how, std::string why);
    // tcp_connect.cc
    void connect_to(const void* address);
    void connected(int status);
    void abandon_connect();
    // tcp_write.cc
    OutputQueue& front_output();
    OutputQueue& output();
    bool next_output();
    void release_output();
    void mark_dirty();
    void mark_clean();
    void flush_at_turn_end();
    void flush();
    bool flush_plain();
    bool flush_tls();
    bool send_cipher();
    void write_failed(int status);
    void take_rest();
    void submit(std::unique_ptr<WriteRequest> request);
    void written(WriteRequest* request, int status);
    void send_fin();
    void fin_done();

    struct Failure {
        StreamEnd end;
        std::string why;
    };

    // The uv_tcp_t: <uv.h> stays out of headers, and one allocation holds all.
    alignas(8) std::byte handle_[248];
    LoopState* state_;
    StreamOwner* owner_ = nullptr;
    std::string cipher_;  // TLS: ciphertext not yet taken by the socket; empty when idle.
    std::unique_ptr<OutputQueue> out_;
    std::unique_ptr<Backlog> backlog_;
    WriteRequest* in_flight_ = nullptr;      // At most one; freed in its callback.
    ConnectRequest* connecting_ = nullptr;   // Freed in its callback.
    std::unique_ptr<Failure> late_failure_;  // Told at the turn's end.
    std::uint32_t lingers_since_ = 0;        // The low bits of boot_ms().
    std::uint32_t dirty_index_ = 0;
    std::uint32_t slice_bytes_ = UINT32_MAX;
    bool dirty_ : 1 = false;
    bool late_ : 1 = false;    // dirty_index_ counts in LoopState::late.
    bool urgent_ : 1 = false;  // Counted in LoopState::urgent_streams.
    bool reading_ : 1 = false;
    bool opened_ : 1 = false;      // on_open was called or is not due.
    bool closing_ : 1 = false;     // uv_close was called, or will be after the hooks.
    bool failed_ : 1 = false;      // Nothing can be sent any more.
    bool read_ended_ : 1 = false;  // Nothing will be received any more.
    bool finishing_ : 1 = false;   // finish() was called.
    bool fin_sent_ : 1 = false;    // uv_shutdown was called.
    bool fin_done_ : 1 = false;    // ... and has completed.
    bool lingering_ : 1 = false;   // Ownerless, see close_after_flush.
    bool accepted_ : 1 = false;
    bool deferred_ : 1 = false;  // Wants to read, and waits for a turn that has handshakes left.
};

}  // namespace causeway::io
