// A transport whose socket and TLS run on another loop than its owner. Internal to cluster/link.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include <absl/functional/any_invocable.h>

#include "cluster/link/transport.h"
#include "core/io/loop.h"

namespace causeway::link {

class CrossThreadTransport final : public Transport {
public:
    // The socket is not read while so many bytes wait for the owner's loop.
    static constexpr std::size_t kUnreadBytesMax = std::size_t{1} << 20;

    // Makes the transport that has the socket. Called once, on the socket's loop.
    using TransportFactory =
        absl::AnyInvocable<std::unique_ptr<SameThreadTransport>(io::Loop&, Handler&)>;

    // `socket_loop` must keep running until it has run the task that the destructor posts.
    CrossThreadTransport(io::Loop& owner_loop, std::shared_ptr<io::Loop> socket_loop,
                         TransportFactory make, Handler& owner);
    ~CrossThreadTransport() override;
    CrossThreadTransport(const CrossThreadTransport&) = delete;
    CrossThreadTransport& operator=(const CrossThreadTransport&) = delete;

    void write(std::string_view bytes) override;
    void write(SharedBytes piece) override;
    void close_after_flush() override { flush_on_close_ = true; }
    void set_reading(bool reading) override;
    [[nodiscard]] std::size_t queued_bytes() const override;

private:
    class SharedState;

    std::shared_ptr<io::Loop> socket_loop_;
    std::shared_ptr<SharedState> shared_state_;
    bool flush_on_close_ = false;
};

}  // namespace causeway::link
