// The threads that run the sockets and the TLS of links. Each connection is put on the thread with
// the fewest connections. Internal to cluster/link; called on the hub's loop.
#pragma once

#include <cstddef>
#include <memory>
#include <thread>
#include <vector>

#include "cluster/link/conduit.h"
#include "cluster/link/remote_conduit.h"

namespace causeway::link {

class LinkLoops {
public:
    // With a `count` of 0 all sockets are on `own`.
    LinkLoops(io::Loop& own, std::size_t count);
    // Precondition: all its conduits have ended.
    ~LinkLoops();
    LinkLoops(const LinkLoops&) = delete;
    LinkLoops& operator=(const LinkLoops&) = delete;

    std::unique_ptr<Conduit> connect(const Conduit::Dial& dial, Conduit::Owner& owner);
    std::unique_ptr<Conduit> accept(io::StreamPtr stream, std::shared_ptr<ssl_ctx_st> server,
                                    Conduit::Owner& owner);
    // As Links::ping().
    void ping(io::Task done);

private:
    std::unique_ptr<Conduit> on_other_loop(RemoteConduit::Make make, Conduit::Owner& owner);

    io::Loop& own_;
    std::vector<std::shared_ptr<io::Loop>>
        loops_;  // Each conduit holds its loop, and so is counted.
    std::vector<std::thread> threads_;
};

}  // namespace causeway::link
