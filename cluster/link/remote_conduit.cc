#include "cluster/link/remote_conduit.h"

#include <atomic>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace causeway::link {

// The state that both threads share. Each task that is posted to either loop keeps it alive.
class RemoteConduit::SharedState final : public Owner,
                                         public std::enable_shared_from_this<SharedState> {
public:
    SharedState(io::Loop& owner_loop, io::Loop& socket_loop, Owner& owner)
        : owner_loop_(owner_loop), socket_loop_(socket_loop), owner_(&owner) {}

    // --- the owner's loop ----------------------------------------------------------------------

    void write(std::string_view copied, SharedBytes kept) {
        queued_bytes_ += copied.size() + kept.size();
        bool first = false;
        {
            const std::lock_guard lock(mutex_);
            first = output_.empty();
            if (first || !output_.back().kept.empty()) {
                output_.emplace_back();
            }
            output_.back().copied += copied;
            output_.back().kept = std::move(kept);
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

    void open(Make& make) {
        direct_ = make(socket_loop_, *this);
        hook_ = socket_loop_.at_turn_end([this] { count_queued(); });
    }
    void close(bool flush) {
        if (flush) {
            direct_->close_after_flush();
        }
        direct_.reset();
        hook_ = {};
    }
    void on_open(Name name) override {
        post_to_owner([&name](Input& input) { input.name = std::move(name); });
    }
    void on_bytes(std::string_view bytes) override {
        post_to_owner([this, bytes](Input& input) {
            input.bytes += bytes;
            if (input.bytes.size() >= kUnreadBytesMax) {
                input.paused = true;
                direct_->set_reading(false);
            }
        });
    }
    void on_end(io::StreamEnd end, const std::string& why) override {
        post_to_owner([&](Input& input) { input.end = input.end.value_or(std::pair(end, why)); });
    }

private:
    struct Output {
        std::string copied;
        SharedBytes kept;  // is written after `copied`
    };
    struct Input {
        std::optional<Name> name;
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
            change(input_);
            first = !std::exchange(input_.posted, true);
        }
        if (first) {
            owner_loop_.post([self = shared_from_this()] { self->deliver_input(); });
        }
    }

    // Runs on the owner's loop. The owner may destroy the conduit in any of these events.
    void deliver_input() {
        if (!reading_) {
            return;
        }
        Input input;
        {
            const std::lock_guard lock(mutex_);
            std::swap(input, input_);
        }
        if (owner_ != nullptr && input.paused) {
            socket_loop_.post([self = shared_from_this()] { self->direct_->set_reading(true); });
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
        std::vector<Output> output;
        {
            const std::lock_guard lock(mutex_);
            output.swap(output_);
        }
        for (Output& one : output) {
            counted_bytes_ += one.copied.size() + one.kept.size();
            direct_->write(one.copied);
            direct_->write(std::move(one.kept));
        }
        unflushed_ = true;
    }

    // Turn hooks run before the loop flushes, so the socket's progress is seen one turn later.
    void count_queued() {
        if (std::exchange(unflushed_, false)) {
            socket_loop_.again();
        }
        if (counted_bytes_ != 0) {
            const std::size_t left = direct_->queued_bytes();
            queued_bytes_ += left - std::exchange(counted_bytes_, left);
        }
    }

    io::Loop& owner_loop_;
    io::Loop& socket_loop_;
    Owner* owner_;         // Used on the owner's loop; null once the conduit is destroyed.
    bool reading_ = true;  // Used on the owner's loop.

    std::atomic<std::size_t> queued_bytes_{0};
    std::mutex mutex_;  // Guards the next two.
    std::vector<Output> output_;
    Input input_;

    // Only the socket's loop uses the following members.
    std::unique_ptr<DirectConduit> direct_;
    io::TurnHook hook_;
    std::size_t counted_bytes_ = 0;  // the part of queued_bytes_ that direct_ has
    bool unflushed_ = false;
};

RemoteConduit::RemoteConduit(io::Loop& owner_loop, std::shared_ptr<io::Loop> socket_loop, Make make,
                             Owner& owner)
    : socket_loop_(std::move(socket_loop)),
      shared_(std::make_shared<SharedState>(owner_loop, *socket_loop_, owner)) {
    socket_loop_->post(
        [shared = shared_, make = std::move(make)]() mutable { shared->open(make); });
}

RemoteConduit::~RemoteConduit() {
    shared_->detach_owner();
    socket_loop_->post([shared = shared_, flush = flush_on_close_] { shared->close(flush); });
}

void RemoteConduit::write(std::string_view bytes) { shared_->write(bytes, {}); }

void RemoteConduit::write(SharedBytes piece) { shared_->write({}, std::move(piece)); }

void RemoteConduit::set_reading(bool reading) { shared_->set_reading(reading); }

std::size_t RemoteConduit::queued_bytes() const { return shared_->queued_bytes(); }

}  // namespace causeway::link
