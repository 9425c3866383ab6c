#include "cluster/link/link_loops.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/gather.h"
#include "core/io/thread_name.h"

namespace causeway::link {

LinkSocketThreads::LinkSocketThreads(io::Loop& own, std::size_t count) : owner_loop_(own) {
    for (std::size_t i = 0; i < count; ++i) {
        socket_loops_.push_back(std::make_shared<io::Loop>());
        socket_threads_.emplace_back([&loop = *socket_loops_.back(), i] {
            io::name_thread("links-" + std::to_string(i));
            loop.run();
        });
    }
}

LinkSocketThreads::~LinkSocketThreads() {
    for (const auto& one : socket_loops_) {
        one->post([&loop = *one] { loop.stop(); });  // This runs after its transports have closed.
    }
    for (std::thread& thread : socket_threads_) {
        thread.join();
    }
}

std::unique_ptr<Transport> LinkSocketThreads::connect(const Transport::DialOptions& dial,
                                                      Transport::Handler& owner) {
    const auto make = [dial](io::Loop& loop, Transport::Handler& events) {
        return std::make_unique<SameThreadTransport>(loop, dial, events);
    };
    return socket_loops_.empty() ? make(owner_loop_, owner) : open_on_socket_thread(make, owner);
}

std::unique_ptr<Transport> LinkSocketThreads::accept(io::StreamPtr stream,
                                                     std::shared_ptr<ssl_ctx_st> server,
                                                     Transport::Handler& owner) {
    if (socket_loops_.empty()) {
        return std::make_unique<SameThreadTransport>(std::move(stream), server.get(), owner);
    }
    auto loose = std::make_unique<io::LooseStream>();
    io::TcpStream::loosen(std::move(stream), io::SocketUse::kLink, *loose);
    auto make = [loose = std::move(loose), server = std::move(server)](io::Loop& loop,
                                                                       Transport::Handler& events) {
        return std::make_unique<SameThreadTransport>(io::TcpStream::adopt(loop, *loose),
                                                     server.get(), events);
    };
    return open_on_socket_thread(std::move(make), owner);
}

std::unique_ptr<Transport> LinkSocketThreads::open_on_socket_thread(
    CrossThreadTransport::TransportFactory make, Transport::Handler& owner) {
    const auto least =
        std::ranges::min_element(socket_loops_, {}, &std::shared_ptr<io::Loop>::use_count);
    return std::make_unique<CrossThreadTransport>(owner_loop_, *least, std::move(make), owner);
}

void LinkSocketThreads::run_after_all_loops_turn(io::Task done) {
    const auto round = after_all(socket_loops_.size() + 1, std::move(done));
    for (const auto& loop : socket_loops_) {
        loop->post([round] { round->arrive(); });
    }
    round->arrive();
}

}  // namespace causeway::link
