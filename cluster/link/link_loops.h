// The threads that run the sockets and the TLS of links. Each connection is put on the thread with
// the fewest connections. Internal to cluster/link; called on the hub's loop.
#pragma once

#include <cstddef>
#include <memory>
#include <thread>
#include <vector>

#include "cluster/link/cross_thread_transport.h"
#include "cluster/link/transport.h"

namespace causeway::link {

class LinkSocketThreads {
public:
    // Starts `count` threads. If that is 0, all sockets run on the loop `own`.
    LinkSocketThreads(io::Loop& own, std::size_t count);
    // All transports must have been destroyed before this object is.
    ~LinkSocketThreads();
    LinkSocketThreads(const LinkSocketThreads&) = delete;
    LinkSocketThreads& operator=(const LinkSocketThreads&) = delete;

    std::unique_ptr<Transport> connect(const Transport::DialOptions& dial,
                                       Transport::Handler& owner);
    std::unique_ptr<Transport> accept(io::StreamPtr stream, std::shared_ptr<ssl_ctx_st> server,
                                      Transport::Handler& owner);
    void run_after_all_loops_turn(io::Task done);

private:
    std::unique_ptr<Transport> open_on_socket_thread(CrossThreadTransport::TransportFactory make,
                                                     Transport::Handler& owner);

    io::Loop& owner_loop_;
    std::vector<std::shared_ptr<io::Loop>> socket_loops_;  // use_count() counts the transports.
    std::vector<std::thread> socket_threads_;
};

}  // namespace causeway::link
