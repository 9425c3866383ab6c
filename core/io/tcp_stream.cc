// TcpStream: life and reading. Writing is in tcp_write.cc, outgoing connections in tcp_connect.cc.
#include "core/io/tcp_stream.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <new>
#include <utility>

#include "core/base/check.h"
#include "core/io/clock.h"
#include "core/io/loop_state.h"

namespace causeway::io {
namespace {

constexpr std::uint64_t kLingerMs = 3000;
constexpr std::uint64_t kLingerCheckMs = 500;
// No more handshakes go on in a turn that has spent so long on them.
constexpr std::uint64_t kHandshakesTurnUs = 3000;
// What a handshake or key updates may make us send while the peer reads nothing.
constexpr std::size_t kCipherBytesMax = std::size_t{512} * 1024;

}  // namespace

struct StreamCallbacks {
    static void alloc(uv_handle_t* handle, std::size_t, uv_buf_t* buffer) {
        auto& state = *static_cast<LoopState*>(handle->loop->data);
        const auto& stream = *static_cast<const TcpStream*>(handle->data);
        const bool later = state.handshakes.left == 0 && stream.handshaking_with_client();
        // Without a buffer libuv reads nothing and reports UV_ENOBUFS.
        *buffer = uv_buf_init(state.reads.buffer.get(), later ? 0 : state.reads.bytes);
    }
    static void read(uv_stream_t* handle, ssize_t size, const uv_buf_t* buffer) {
        auto& stream = *static_cast<TcpStream*>(handle->data);
        if (size > 0) {
            stream.on_read({buffer->base, static_cast<std::size_t>(size)});
        } else if (size == UV_ENOBUFS) {
            stream.defer_handshake();
        } else if (size < 0) {
            stream.on_read_end(static_cast<int>(size));
        }
        // Only in a turn that has grown long. It comes last, because a task may end this stream.
        take_overdue_mail(*static_cast<LoopState*>(handle->loop->data));
    }
    static void close_socket(TcpStream& stream) {
        uv_close(reinterpret_cast<uv_handle_t*>(stream.handle_), [](uv_handle_t* handle) {
            const StreamOf freed(static_cast<TcpStream*>(handle->data));
        });
    }
    static void check_lingering(uv_timer_t* timer) {
        auto& state = *static_cast<LoopState*>(timer->data);
        const MonoMs now = boot_ms();
        for (std::size_t i = state.writes.lingering.size(); i-- > 0;) {
            if (static_cast<std::uint32_t>(now) - state.writes.lingering[i]->lingers_since_ >=
                kLingerMs) {
                state.writes.lingering[i]->close(TcpStream::Closing::kNow);
            }
        }
        if (state.writes.lingering.empty()) {
            uv_timer_stop(timer);
        }
    }

private:
    struct Delete {
        void operator()(TcpStream* stream) const { delete stream; }
    };
    using StreamOf = std::unique_ptr<TcpStream, Delete>;
};

void limit_reads(Loop& loop, std::size_t bytes) {
    loop.state().reads.bytes = static_cast<unsigned>(std::min(bytes, kReadBufferBytes));
}

TcpStream::TcpStream(LoopState& state) : state_(&state) {
    static_assert(sizeof(uv_tcp_t) <= sizeof(handle_));
    auto* tcp = new (handle_) uv_tcp_t{};
    CW_CHECK(uv_tcp_init(&state.uv, tcp) == 0);
    tcp->data = this;
}

TcpStream::~TcpStream() = default;

StreamPtr TcpStream::accept(LoopState& state, uv_stream_s* listener) {
    StreamPtr stream(new TcpStream(state));
    if (uv_accept(listener, stream->handle()) != 0) {
        return nullptr;
    }
    stream->opened_ = true;
    stream->accepted_ = true;
    return stream;
}

bool TcpStream::place(StreamPtr& stream, SocketUse use) {
    int socket = -1;
    CW_CHECK(uv_fileno(reinterpret_cast<uv_handle_t*>(stream->handle()), &socket) == 0);
    const int placed = place_socket(socket, use);
    if (placed == socket || placed < 0) {
        return placed == socket;
    }
    StreamPtr moved(new TcpStream(*stream->state_));
    if (uv_tcp_open(reinterpret_cast<uv_tcp_t*>(moved->handle()), placed) != 0) {
        ::close(placed);
        return false;
    }
    moved->opened_ = true;
    moved->accepted_ = true;
    stream = std::move(moved);
    return true;
}

LooseStream::~LooseStream() {
    if (socket >= 0) {
        ::close(socket);
    }
}

// libuv gives no socket back, so it gets to close one of two. That frees a place in the band.
void TcpStream::loosen(StreamPtr stream, SocketUse use, LooseStream& loose) {
    int socket = -1;
    CW_CHECK(uv_fileno(reinterpret_cast<uv_handle_t*>(stream->handle()), &socket) == 0);
    const int second = ::fcntl(socket, F_DUPFD_CLOEXEC, 0);
    loose.tls = std::move(stream->tls_);
    if (loose.tls != nullptr) {
        loose.tls->leave_thread();
    }
    stream.reset();
    loose.socket = second < 0 ? -1 : place_socket(second, use);
    if (loose.socket != second) {
        ::close(second);
    }
}

StreamPtr TcpStream::adopt(Loop& loop, LooseStream& loose) {
    StreamPtr stream(new TcpStream(loop.state()));
    if (loose.socket < 0 || (loose.tls != nullptr && !loose.tls->enter_thread()) ||
        uv_tcp_open(reinterpret_cast<uv_tcp_t*>(stream->handle()), loose.socket) != 0) {
        return nullptr;
    }
    loose.socket = -1;
    stream->accepted_ = true;
    return stream;
}

void TcpStream::start(StreamOwner& owner, std::unique_ptr<TlsSession> tls) {
    CW_CHECK(owner_ == nullptr);
    owner_ = &owner;
    tls_ = std::move(tls);
    opened_ = tls_ == nullptr || tls_->status() != TlsStatus::kHandshaking;
    resume_reading();
}

void TcpStream::begin_tls(std::unique_ptr<TlsSession> tls, std::string_view ciphertext) {
    CW_CHECK(tls_ == nullptr && out_ == nullptr);
    tls_ = std::move(tls);
    opened_ = false;
    on_ciphertext(ciphertext);
}

bool TcpStream::handshaking_with_client() const {
    return accepted_ && tls_ != nullptr && tls_->status() == TlsStatus::kHandshaking;
}

void TcpStream::defer_handshake() {
    pause_reading();
    deferred_ = true;
    state_->handshakes.deferred.push_back(this);
}

void TcpStream::stop_deferring() {
    if (deferred_) {
        deferred_ = false;
        std::erase(state_->handshakes.deferred, this);
    }
}

void resume_handshakes(LoopState& state) {
    state.handshakes.left = state.handshakes.per_turn;
    state.handshakes.spent_us = 0;
    for (unsigned i = 0; i < state.handshakes.per_turn && !state.handshakes.deferred.empty(); ++i) {
        TcpStream& next = *state.handshakes.deferred.front();
        next.stop_deferring();
        next.resume_reading();
    }
}

void TcpStream::pause_reading() {
    stop_deferring();
    if (reading_) {
        reading_ = false;
        uv_read_stop(handle());
    }
}

void TcpStream::resume_reading() {
    if (reading_ || deferred_ || closing_ || read_ended_ || connecting_ != nullptr) {
        return;
    }
    const int status = uv_read_start(handle(), StreamCallbacks::alloc, StreamCallbacks::read);
    reading_ = status == 0;
    if (!reading_) {
        fail_later(StreamEnd::kFailed, uv_strerror(status));
    }
}

void TcpStream::on_read(std::string_view bytes) {
    if (owner_ == nullptr) {
        return;  // Lingering: discarded.
    }
    if (tls_ != nullptr) {
        on_ciphertext(bytes);
    } else {
        owner_->on_bytes(*this, bytes);
    }
}

bool TcpStream::take_plaintext(std::string_view bytes) {
    announce_open();
    if (owner_ != nullptr) {
        owner_->on_bytes(*this, bytes);
    }
    return owner_ != nullptr;
}

void TcpStream::on_ciphertext(std::string_view bytes) {
    const bool counts = handshaking_with_client() && state_->handshakes.left > 0;
    const std::uint64_t began_us = counts ? boot_us() : 0;
    state_->handshakes.left -= counts ? 1 : 0;
    const bool waited = !tls_->wanted_psk().empty();
    after_tls(tls_->feed(
        bytes, [this](std::string_view plaintext) { return take_plaintext(plaintext); }, cipher_));
    if (counts) {
        state_->handshakes.spent_us += boot_us() - began_us;
        if (state_->handshakes.spent_us >= kHandshakesTurnUs) {
            state_->handshakes.left = 0;
        }
    }
    if (!closing_ && !failed_ && !waited && !tls_->wanted_psk().empty() && owner_ != nullptr) {
        pause_reading();
        owner_->on_psk(*this, tls_->wanted_psk());
    }
}

void TcpStream::give_psk(std::string_view key) {
    if (closing_ || failed_ || tls_ == nullptr || tls_->wanted_psk().empty()) {
        return;
    }
    after_tls(tls_->give_psk(
        key, [this](std::string_view plaintext) { return take_plaintext(plaintext); }, cipher_));
    if (!closing_ && !failed_) {
        resume_reading();
    }
}

void TcpStream::after_tls(TlsStatus status) {
    if (status == TlsStatus::kOpen) {
        announce_open();
    }
    if (closing_) {
        return;
    }
    if (status == TlsStatus::kFailed) {
        if (in_flight_ == nullptr) {
            send_cipher();  // The alert; the owner will drop the stream.
        }
        end(StreamEnd::kTlsFailed, tls_->error());
        return;
    }
    if (cipher_.size() > kCipherBytesMax) {
        end(StreamEnd::kTlsFailed, "the peer keeps sending and does not read");
        return;
    }
    if (!cipher_.empty() || out_ != nullptr || backlog_ != nullptr) {
        mark_dirty();
    }
    if (status == TlsStatus::kPeerClosed && !read_ended_) {
        announce_open();
        end(StreamEnd::kPeerClosed, "close_notify");
    }
}

void TcpStream::announce_open() {
    if (!opened_ && owner_ != nullptr) {
        opened_ = true;
        owner_->on_open(*this);
    }
}

void TcpStream::on_read_end(int status) {
    auto& ends = state_->ends;
    if (accepted_ && ends.left == 0) {
        pause_reading();
        read_ended_ = true;
        ends.line.push_back(this);
        ends.status.emplace(this, status);
        return;
    }
    ends.left -= accepted_ ? 1 : 0;
    tell_read_end(status);
}

void tell_ends(LoopState& state) {
    auto& ends = state.ends;
    // The share grows with the line, which long turns would otherwise leave waiting for minutes.
    for (std::size_t share = kEndsPerTurn + ends.line.size() / 256;
         share != 0 && !ends.line.empty(); --share) {
        const auto next = ends.status.extract(ends.line.front());
        ends.line.pop_front();
        if (next) {
            next.key()->tell_read_end(next.mapped());
        }
    }
    ends.left = ends.line.empty() ? kEndsPerTurn : 0;
    if (!ends.line.empty()) {
        stay_awake(state);
    }
}

void TcpStream::tell_read_end(int status) {
    if (status == UV_EOF) {
        end(StreamEnd::kPeerClosed, "end of stream");
    } else {
        end(StreamEnd::kFailed, uv_strerror(status));
    }
}

void TcpStream::end(StreamEnd how, std::string_view why) {
    if (closing_ || failed_) {
        return;
    }
    pause_reading();
    read_ended_ = true;
    failed_ = how != StreamEnd::kPeerClosed;
    if (failed_) {
        release_output();
    }
    if (lingering_) {
        if (failed_ || fin_done_) {
            close(Closing::kNow);
        }
    } else if (owner_ != nullptr) {
        owner_->on_end(*this, how, why);
    }
}

void TcpStream::fail_later(StreamEnd how, std::string why) {
    late_failure_ = std::make_unique<Failure>(Failure{how, std::move(why)});
    mark_dirty();
}

void TcpStream::close_after_flush(StreamPtr stream) {
    const bool can_send = !stream->failed_ && stream->connecting_ == nullptr && stream->opened_ &&
                          stream->late_failure_ == nullptr;
    if (!can_send) {
        return;
    }
    TcpStream* self = stream.release();
    LoopState& state = *self->state_;
    self->owner_ = nullptr;
    self->lingering_ = true;
    self->finishing_ = true;
    self->lingers_since_ = static_cast<std::uint32_t>(boot_ms());
    state.writes.lingering.push_back(self);
    if (uv_is_active(reinterpret_cast<uv_handle_t*>(&state.linger_timer)) == 0) {
        uv_timer_start(&state.linger_timer, StreamCallbacks::check_lingering, kLingerCheckMs,
                       kLingerCheckMs);
    }
    self->resume_reading();
    self->mark_dirty();
}

void TcpStream::close(Closing when) {
    if (closing_) {
        return;
    }
    closing_ = true;
    owner_ = nullptr;
    stop_deferring();
    state_->ends.status.erase(this);
    if (dirty_) {
        (late_ ? state_->writes.late[dirty_index_ - state_->writes.late_first]
               : state_->writes.dirty[dirty_index_]) = nullptr;
        mark_clean();
    }
    if (lingering_) {
        std::erase(state_->writes.lingering, this);
    }
    abandon_connect();
    release_output();
    if (when == Closing::kNow) {
        StreamCallbacks::close_socket(*this);
        return;
    }
    pause_reading();
    state_->ends.dropped.push_back(this);
    stay_awake(*state_);
}

void close_dropped(LoopState& state) {
    for (TcpStream* stream : std::exchange(state.ends.dropped, {})) {
        StreamCallbacks::close_socket(*stream);
        take_overdue_mail(state);  // Thousands of them take long. The next turn does not block.
    }
}

void close_lingering(LoopState& state) {
    for (TcpStream* stream : std::exchange(state.ends.dropped, {})) {
        StreamCallbacks::close_socket(*stream);
    }
    while (!state.writes.lingering.empty()) {
        state.writes.lingering.back()->close(TcpStream::Closing::kNow);
    }
}

std::optional<std::size_t> TcpStream::unread_at_end() const {
    pollfd socket{-1, POLLRDHUP, 0};
    if (uv_fileno(reinterpret_cast<const uv_handle_t*>(handle_), &socket.fd) != 0 ||
        ::poll(&socket, 1, 0) != 1) {
        return std::nullopt;
    }
    int bytes = 0;
    return ::ioctl(socket.fd, FIONREAD, &bytes) == 0 ? static_cast<std::size_t>(bytes) : 0;
}

std::string TcpStream::peer_address() const {
    sockaddr_storage address{};
    int size = sizeof(address);
    char text[64] = {};
    if (uv_tcp_getpeername(reinterpret_cast<const uv_tcp_t*>(handle_),
                           reinterpret_cast<sockaddr*>(&address), &size) != 0) {
        return {};
    }
    if (address.ss_family == AF_INET6) {
        const auto* v6 = reinterpret_cast<const sockaddr_in6*>(&address);
        uv_ip6_name(v6, text, sizeof(text));
        return "[" + std::string(text) + "]:" + std::to_string(ntohs(v6->sin6_port));
    }
    const auto* v4 = reinterpret_cast<const sockaddr_in*>(&address);
    uv_ip4_name(v4, text, sizeof(text));
    return std::string(text) + ":" + std::to_string(ntohs(v4->sin_port));
}

}  // namespace causeway::io
