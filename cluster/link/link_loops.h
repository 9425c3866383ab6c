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

class LinkSocketThreads {
public:
    // Starts `count` threads. If that is 0, all sockets run on the loop `own`.
    LinkSocketThreads(io::Loop& own, std::size_t count);
    // All conduits must have been destroyed before this object is.
    ~LinkSocketThreads();
    LinkSocketThreads(const LinkSocketThreads&) = delete;
    LinkSocketThreads& operator=(const LinkSocketThreads&) = delete;

    std::unique_ptr<Conduit> connect(const Conduit::DialOptions& dial, Conduit::Owner& owner);
    std::unique_ptr<Conduit> accept(io::StreamPtr stream, std::shared_ptr<ssl_ctx_st> server,
                                    Conduit::Owner& owner);
    // Runs `done` after every link thread has completed a turn of its loop.
    void ping(io::Task done);

private:
    std::unique_ptr<Conduit> make_remote_conduit(RemoteConduit::ConduitFactory make,
                                                 Conduit::Owner& owner);

    io::Loop& owner_loop_;
    std::vector<std::shared_ptr<io::Loop>>
        socket_loops_;  // A loop's use_count() counts its conduits.
    std::vector<std::thread> socket_threads_;
};

}  // namespace causeway::link
