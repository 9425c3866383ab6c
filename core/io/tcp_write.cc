// TcpStream: corked output. At the turn's end as much as the socket takes is sent at once, in
// the clear or encrypted in records; the rest goes to one uv_write, whose request owns the
// bytes, and nothing more is sent or encrypted until that completes. What has gone so far cannot be
// overtaken, so a long queue goes there one slice at a time.
#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "core/io/loop_state.h"
#include "core/io/tcp_stream.h"

namespace causeway::io {
namespace {

constexpr std::size_t kViewsMax = 64;
// Ciphertext made ahead of the socket.
constexpr std::size_t kCipherAheadBytes = std::size_t{64} * 1024;
constexpr unsigned kRestReads = 16;  // of a buffer each
constexpr std::size_t kKeptScratchBytesMax = std::size_t{128} * 1024;
constexpr std::uint64_t kLongTurnNs = 1'000'000;

// A send costs about the same for one small message as for ten. The sooner the loop looks for new
// work, the more of it joins output that waits anyway. But a small share would starve the streams
// where the rest of a turn is long.
std::size_t flush_share(const LoopState& state) {
    const bool long_turn =
        !state.writes.late.empty() && uv_hrtime() - state.writes.flushed_at_ns > kLongTurnNs;
    return long_turn || state.writes.urgent_streams != 0 ? kFlushesPerTurn : kFlushesPerShortTurn;
}

uv_buf_t to_buf(std::string_view bytes) {
    return uv_buf_init(const_cast<char*>(bytes.data()), static_cast<unsigned>(bytes.size()));
}

// A call that never sleeps is never interrupted by a signal.
constexpr int kSendFlags = MSG_DONTWAIT | MSG_NOSIGNAL;

struct SendOutcome {
    std::size_t offered = 0;
    ssize_t taken = 0;  // Negative: an error of libuv.
};

// -1 if there is none, so that a call on it fails.
uv_os_fd_t socket_of(const uv_stream_t* stream) {
    uv_os_fd_t fd = -1;
    uv_fileno(reinterpret_cast<const uv_handle_t*>(stream), &fd);
    return fd;
}

// What the socket does not take must be kept for this one peer, while the plaintext may be shared.
// So a socket that is behind already gets one record at a time.
std::size_t cipher_ahead(const uv_stream_t* stream, std::size_t waiting_bytes) {
    int unsent = 0;
    const bool behind = waiting_bytes > kTlsRecordBytes &&
                        ::ioctl(socket_of(stream), SIOCOUTQNSD, &unsent) == 0 && unsent != 0;
    return behind ? kTlsRecordBytes : kCipherAheadBytes;
}

// Cheaper than uv_try_write, whose write(2) goes through the kernel's checks for files first.
// Precondition: no uv_write is under way, since this would overtake it.
SendOutcome send_bytes(const uv_stream_t* stream, std::string_view bytes) {
    const ssize_t taken = ::send(socket_of(stream), bytes.data(), bytes.size(), kSendFlags);
    return {bytes.size(), taken < 0 ? uv_translate_sys_error(errno) : taken};
}

// The same for the first pieces of a queue.
SendOutcome send_front(const uv_stream_t* stream, const OutputQueue& queue) {
    if (queue.piece_count() == 1) {
        std::string_view all;
        queue.gather({&all, 1});
        return send_bytes(stream, all);
    }
    std::array<std::string_view, kViewsMax> views;
    std::array<iovec, kViewsMax> parts;
    msghdr message{};
    message.msg_iov = parts.data();
    message.msg_iovlen = queue.gather(views);
    std::size_t offered = 0;
    for (std::size_t i = 0; i < message.msg_iovlen; ++i) {
        parts[i] = {const_cast<char*>(views[i].data()), views[i].size()};
        offered += views[i].size();
    }
    const ssize_t taken = ::sendmsg(socket_of(stream), &message, kSendFlags);
    return {offered, taken < 0 ? uv_translate_sys_error(errno) : taken};
}

}  // namespace

struct TcpStream::WriteRequest {
    uv_write_t uv{};
    TcpStream* stream = nullptr;
    std::unique_ptr<OutputQueue> plain;
    std::string cipher;
};

OutputQueue& TcpStream::front_output() {
    if (out_ == nullptr) {
        out_ = state_->take_queue();
    }
    return *out_;
}

OutputQueue& TcpStream::output() {
    return backlog_ != nullptr ? *backlog_->slices.back() : front_output();
}

// Whether out_ has bytes to send, which may be those of the next slice.
bool TcpStream::next_output() {
    while (out_ == nullptr || out_->empty()) {
        if (out_ != nullptr) {
            state_->give_queue(std::move(out_));
        }
        if (backlog_ == nullptr) {
            return false;
        }
        out_ = std::move(backlog_->slices.front());
        backlog_->slices.pop_front();
        if (backlog_->slices.empty()) {
            backlog_.reset();
        } else {
            backlog_->full_bytes -= out_->size();
            backlog_->full_buffer_bytes -= out_->buffer_bytes();
        }
    }
    return true;
}

void TcpStream::limit_unsent(std::uint32_t bytes) {
    slice_bytes_ = bytes;
    static_cast<void>(
        ::setsockopt(socket_of(handle()), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof(bytes)));
}

void TcpStream::begin_message() {
    const OutputQueue* last = backlog_ != nullptr ? backlog_->slices.back().get() : out_.get();
    if (last == nullptr || last->size() < slice_bytes_) {
        return;
    }
    if (backlog_ == nullptr) {
        backlog_ = std::make_unique<Backlog>();
    } else {
        backlog_->full_bytes += last->size();
        backlog_->full_buffer_bytes += last->buffer_bytes();
    }
    backlog_->slices.push_back(state_->take_queue());
}

void TcpStream::write_ahead(std::string_view bytes) {
    if (!failed_ && !finishing_ && !bytes.empty()) {
        front_output().append(bytes);
        mark_dirty();
    }
}

void TcpStream::release_output() {
    backlog_.reset();
    if (out_ != nullptr) {
        state_->give_queue(std::move(out_));
    }
}

void TcpStream::write(std::string_view bytes) {
    if (!failed_ && !finishing_ && !bytes.empty()) {
        output().append(bytes);
        mark_dirty();
    }
}

void TcpStream::write(SharedBytes body) {
    if (!failed_ && !finishing_ && !body.empty()) {
        output().append(std::move(body));
        mark_dirty();
    }
}

std::size_t TcpStream::queued_bytes() const {
    return (out_ != nullptr ? out_->size() : 0) + cipher_.size() +
           (backlog_ != nullptr ? backlog_->full_bytes + backlog_->slices.back()->size() : 0) +
           uv_stream_get_write_queue_size(reinterpret_cast<const uv_stream_t*>(handle_));
}

std::size_t TcpStream::buffer_bytes() const {
    if (in_flight_ == nullptr) {
        return 0;
    }
    const auto of = [](const std::unique_ptr<OutputQueue>& queue) {
        return queue != nullptr ? queue->buffer_bytes() : 0;
    };
    return in_flight_->cipher.size() + of(in_flight_->plain) + of(out_) + cipher_.size() +
           (backlog_ != nullptr ? backlog_->full_buffer_bytes + of(backlog_->slices.back()) : 0);
}

void TcpStream::finish() {
    finishing_ = true;
    mark_dirty();
}

void TcpStream::mark_dirty() {
    if (closing_) {
        return;
    }
    const bool much = backlog_ != nullptr || (out_ != nullptr && out_->size() > kUrgentOutputBytes);
    if (!urgent_ && (much || finishing_ || !accepted_)) {
        urgent_ = true;
        ++state_->writes.urgent_streams;
    }
    if (dirty_) {
        return;
    }
    dirty_ = true;
    dirty_index_ = static_cast<std::uint32_t>(state_->writes.dirty.size());
    state_->writes.dirty.push_back(this);
}

void TcpStream::mark_clean() {
    state_->writes.urgent_streams -= urgent_ ? 1 : 0;
    urgent_ = false;
    dirty_ = false;
    late_ = false;
}

void flush_streams(LoopState& state) {
    const std::size_t share = flush_share(state);
    state.writes.flushing.swap(state.writes.dirty);
    std::erase(state.writes.flushing, nullptr);
    for (std::size_t i = share; i < state.writes.flushing.size(); ++i) {
        TcpStream& stream = *state.writes.flushing[i];
        stream.late_ = true;
        stream.dirty_index_ =
            state.writes.late_first + static_cast<std::uint32_t>(state.writes.late.size());
        state.writes.late.push_back(&stream);
    }
    state.writes.flushing.resize(std::min(state.writes.flushing.size(), share));
    for (std::size_t i = 0; i < share && !state.writes.late.empty(); ++i) {
        if (state.writes.late.front() != nullptr) {
            state.writes.flushing.push_back(state.writes.late.front());
        }
        state.writes.late.pop_front();
        ++state.writes.late_first;
    }
    for (TcpStream* stream : state.writes.flushing) {
        stream->mark_clean();
    }
    for (TcpStream* stream : state.writes.flushing) {
        stream->flush_at_turn_end();  // Closed meanwhile: still there, closes after the turn.
    }
    state.writes.flushing.clear();
    if (!state.writes.dirty.empty() || !state.writes.late.empty()) {
        state.writes.flushed_at_ns = uv_hrtime();
        stay_awake(state);
    }
}

void TcpStream::flush_at_turn_end() {
    if (closing_) {
        return;
    }
    const bool was_failed = failed_;
    const bool much = queued_bytes() > kWritableMarkBytes;
    if (late_failure_ != nullptr) {
        const std::unique_ptr<Failure> failure = std::move(late_failure_);
        end(failure->end, failure->why);
    } else {
        flush();
    }
    const bool taken = much && !failed_ && owner_ != nullptr && queued_bytes() == 0;
    if (taken) {
        owner_->on_writable(*this);
    }
    if (taken || (failed_ && !was_failed)) {
        stay_awake(*state_);  // The owner may have work for the hooks now.
    }
}

void TcpStream::flush() {
    if (closing_ || failed_ || in_flight_ != nullptr || connecting_ != nullptr) {
        return;
    }
    const bool all_sent = tls_ != nullptr ? flush_tls() : flush_plain();
    if (all_sent && finishing_ && !fin_sent_) {
        send_fin();
    }
}

bool TcpStream::flush_plain() {
    while (next_output()) {
        const auto [offered, taken] = send_front(handle(), *out_);
        if (taken < 0 && taken != UV_EAGAIN) {
            write_failed(static_cast<int>(taken));
            return false;
        }
        out_->consume(static_cast<std::size_t>(std::max<ssize_t>(taken, 0)));
        if (taken < 0 || static_cast<std::size_t>(taken) < offered) {
            auto request = std::make_unique<WriteRequest>();
            request->plain = std::move(out_);
            submit(std::move(request));
            return false;
        }
    }
    return true;
}

bool TcpStream::flush_tls() {
    while (true) {
        if (!send_cipher()) {
            return false;
        }
        if (!next_output()) {
            if (!finishing_ || !tls_->can_write()) {
                return true;
            }
            tls_->shutdown(cipher_);
            continue;
        }
        if (!tls_->can_write()) {
            return false;  // Waits for the handshake.
        }
        cipher_.swap(state_->cipher_scratch);
        char scratch[kTlsRecordBytes];
        const std::size_t ahead = cipher_ahead(handle(), out_->size());
        while (!out_->empty() && cipher_.size() < ahead) {
            const std::string_view record = out_->front(scratch, tls_->record_bytes_max());
            if (!tls_->write(record, cipher_)) {
                end(StreamEnd::kTlsFailed, tls_->error());
                return false;
            }
            out_->consume(record.size());
        }
    }
}

bool TcpStream::send_cipher() {
    if (cipher_.empty()) {
        return true;
    }
    const ssize_t taken = send_bytes(handle(), cipher_).taken;
    if (taken < 0 && taken != UV_EAGAIN) {
        write_failed(static_cast<int>(taken));
        return false;
    }
    const auto sent = static_cast<std::size_t>(std::max<ssize_t>(taken, 0));
    std::string rest = cipher_.substr(sent);
    // The loop keeps one buffer for all sessions' ciphertext; this one keeps none.
    cipher_.clear();
    if (cipher_.capacity() <= kKeptScratchBytesMax &&
        cipher_.capacity() > state_->cipher_scratch.capacity()) {
        state_->cipher_scratch.swap(cipher_);
    }
    std::string().swap(cipher_);
    if (rest.empty()) {
        return true;
    }
    auto request = std::make_unique<WriteRequest>();
    request->cipher = std::move(rest);
    submit(std::move(request));
    return false;
}

void TcpStream::write_failed(int status) {
    take_rest();
    end(StreamEnd::kFailed, uv_strerror(status));
}

// A peer that leaves with bytes unread resets the connection; the kernel still has what it said
// last, which libuv would read only in a later turn.
void TcpStream::take_rest() {
    const uv_os_fd_t fd = socket_of(handle());
    const bool heard = owner_ != nullptr && opened_ && (tls_ == nullptr || tls_->can_write());
    if (!heard || read_ended_) {
        return;
    }
    for (unsigned reads = 0; reads < kRestReads && !closing_ && !read_ended_; ++reads) {
        const ssize_t size = ::recv(fd, state_->reads.buffer.get(), kReadBufferBytes, MSG_DONTWAIT);
        if (size <= 0) {
            return;
        }
        on_read({state_->reads.buffer.get(), static_cast<std::size_t>(size)});
    }
}

void TcpStream::submit(std::unique_ptr<WriteRequest> request) {
    request->stream = this;
    std::vector<std::string_view> views;
    if (request->plain != nullptr) {
        views.resize(request->plain->piece_count());
        request->plain->gather(views);
    } else {
        views.emplace_back(request->cipher);
    }
    std::vector<uv_buf_t> bufs(views.size());
    std::transform(views.begin(), views.end(), bufs.begin(), to_buf);
    const int status = uv_write(&request->uv, handle(), bufs.data(),
                                static_cast<unsigned>(bufs.size()), [](uv_write_t* uv, int result) {
                                    auto* done = static_cast<WriteRequest*>(uv->data);
                                    done->stream->written(done, result);
                                });
    if (status != 0) {
        write_failed(status);
        return;
    }
    in_flight_ = request.release();
    in_flight_->uv.data = in_flight_;
}

void TcpStream::written(WriteRequest* request, int status) {
    std::unique_ptr<WriteRequest> done(request);
    in_flight_ = nullptr;
    if (closing_) {
        return;
    }
    if (done->plain != nullptr) {
        state_->give_queue(std::move(done->plain));
    }
    done.reset();
    if (status < 0) {
        write_failed(status);
        return;
    }
    flush();
    if (owner_ != nullptr && !failed_) {
        owner_->on_writable(*this);
    }
}

void TcpStream::send_fin() {
    fin_sent_ = true;
    auto request = std::make_unique<uv_shutdown_t>();
    const int status = uv_shutdown(request.get(), handle(), [](uv_shutdown_t* uv, int) {
        const std::unique_ptr<uv_shutdown_t> freed(uv);
        static_cast<TcpStream*>(uv->handle->data)->fin_done();
    });
    if (status == 0) {
        static_cast<void>(request.release());  // Freed in its callback.
    } else {
        fin_done();
    }
}

void TcpStream::fin_done() {
    fin_done_ = true;
    if (lingering_ && read_ended_) {
        close(Closing::kNow);
    }
}

}  // namespace causeway::io
