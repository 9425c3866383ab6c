#include "cluster/link/cross_thread_transport.h"

#include <atomic>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace causeway::link {

// The state that both threads share. Each task that is posted to either loop keeps it alive.
class CrossThreadTransport::SharedState final : public Handler,
                                                public std::enable_shared_from_this<SharedState> {
public:
    SharedState(io::Loop& owner_loop, io::Loop& socket_loop, Handler& owner)
        : owner_loop_(owner_loop), socket_loop_(socket_loop), owner_(&owner) {}

    // --- the owner's loop ----------------------------------------------------------------------

    void write(std::string_view copied, SharedBytes kept) {
        queued_bytes_ += copied.size() + kept.size();
        bool first = false;
        {
            const std::lock_guard lock(mutex_);
            first = pending_writes_.empty();
            if (first || !pending_writes_.back().kept.empty()) {
                pending_writes_.emplace_back();
            }
            pending_writes_.back().copied += copied;
            pending_writes_.back().kept = std::move(kept);
        }
        if (first) {
            socket_loop_.post([self = shared_from_this()] { self->write_output(); });
        }
    }
    [[nodiscard]] std::size_t queued_bytes() const { return queued_bytes_; }
    void set_reading(bool reading) {
        if (!std::exchange(reading_, reading) && reading) {
            owner_loop_.post([self = shared_from_this()] { self->deliver_input(); });
        }
    }
    void detach_owner() { owner_ = nullptr; }

    // --- the socket's loop ---------------------------------------------------------------------

    void open(TransportFactory& make) {
        socket_transport_ = make(socket_loop_, *this);
        turn_hook_ = socket_loop_.at_turn_end([this] { update_queued_bytes(); });
    }
    void close(bool flush) {
        if (flush) {
            socket_transport_->close_after_flush();
        }
        socket_transport_.reset();
        turn_hook_ = {};
    }
    void on_open(PeerCertificateName name) override {
        post_to_owner([&name](UndeliveredEvents& input) { input.name = std::move(name); });
    }
    void on_bytes(std::string_view bytes) override {
        post_to_owner([this, bytes](UndeliveredEvents& input) {
            input.bytes += bytes;
            if (input.bytes.size() >= kUnreadBytesMax) {
                input.paused = true;
                socket_transport_->set_reading(false);
            }
        });
    }
    void on_end(io::StreamEnd end, const std::string& why) override {
        post_to_owner(
            [&](UndeliveredEvents& input) { input.end = input.end.value_or(std::pair(end, why)); });
    }

private:
    struct PendingWrite {
        std::string copied;
        SharedBytes kept;  // These bytes are written after `copied`.
    };
    struct UndeliveredEvents {
        std::optional<PeerCertificateName> name;
        std::string bytes;
        std::optional<std::pair<io::StreamEnd, std::string>> end;
        bool posted = false;
        bool paused = false;
    };

    template <typename Change>
    void post_to_owner(const Change& change) {
        bool first = false;
        {
            const std::lock_guard lock(mutex_);
            change(undelivered_events_);
            first = !std::exchange(undelivered_events_.posted, true);
        }
        if (first) {
            owner_loop_.post([self = shared_from_this()] { self->deliver_input(); });
        }
    }

    // Runs on the owner's loop. The owner may destroy the transport in any of these events.
    void deliver_input() {
        if (!reading_) {
            return;
        }
        UndeliveredEvents input;
        {
            const std::lock_guard lock(mutex_);
            std::swap(input, undelivered_events_);
        }
        if (owner_ != nullptr && input.paused) {
            socket_loop_.post(
                [self = shared_from_this()] { self->socket_transport_->set_reading(true); });
        }
        if (owner_ != nullptr && input.name) {
            owner_->on_open(std::move(*input.name));
        }
        if (owner_ != nullptr && !input.bytes.empty()) {
            owner_->on_bytes(input.bytes);
        }
        if (owner_ != nullptr && input.end) {
            owner_->on_end(input.end->first, input.end->second);
        }
    }

    void write_output() {
        std::vector<PendingWrite> output;
        {
            const std::lock_guard lock(mutex_);
            output.swap(pending_writes_);
        }
        for (PendingWrite& one : output) {
            bytes_queued_in_socket_ += one.copied.size() + one.kept.size();
            socket_transport_->write(one.copied);
            socket_transport_->write(std::move(one.kept));
        }
        unflushed_ = true;
    }

    // Turn hooks run before the loop flushes, so the socket's progress is seen one turn later.
    void update_queued_bytes() {
        if (std::exchange(unflushed_, false)) {
            socket_loop_.again();
        }
        if (bytes_queued_in_socket_ != 0) {
            const std::size_t left = socket_transport_->queued_bytes();
            queued_bytes_ += left - std::exchange(bytes_queued_in_socket_, left);
        }
    }

    io::Loop& owner_loop_;
    io::Loop& socket_loop_;
    Handler* owner_;       // Used on the owner's loop; null once the transport is destroyed.
    bool reading_ = true;  // Used on the owner's loop.

    std::atomic<std::size_t> queued_bytes_{0};
    std::mutex mutex_;  // It guards the writes and events below.
    std::vector<PendingWrite> pending_writes_;
    UndeliveredEvents undelivered_events_;

    // Only the socket's loop uses the following members.
    std::unique_ptr<SameThreadTransport> socket_transport_;
    io::TurnHook turn_hook_;
    std::size_t bytes_queued_in_socket_ = 0;  // They count in queued_bytes_ too.
    bool unflushed_ = false;
};

CrossThreadTransport::CrossThreadTransport(io::Loop& owner_loop,
                                           std::shared_ptr<io::Loop> socket_loop,
                                           TransportFactory make, Handler& owner)
    : socket_loop_(std::move(socket_loop)),
      shared_state_(std::make_shared<SharedState>(owner_loop, *socket_loop_, owner)) {
    socket_loop_->post(
        [shared = shared_state_, make = std::move(make)]() mutable { shared->open(make); });
}

CrossThreadTransport::~CrossThreadTransport() {
    shared_state_->detach_owner();
    socket_loop_->post([shared = shared_state_, flush = flush_on_close_] { shared->close(flush); });
}

void CrossThreadTransport::write(std::string_view bytes) { shared_state_->write(bytes, {}); }

void CrossThreadTransport::write(SharedBytes piece) { shared_state_->write({}, std::move(piece)); }

void CrossThreadTransport::set_reading(bool reading) { shared_state_->set_reading(reading); }

std::size_t CrossThreadTransport::queued_bytes() const { return shared_state_->queued_bytes(); }

}  // namespace causeway::link
