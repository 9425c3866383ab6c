#include "cluster/link/link_loops.h"

#include <algorithm>
#include <atomic>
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
        one->post([&loop = *one] { loop.stop(); });  // This runs after its conduits have closed.
    }
    for (std::thread& thread : socket_threads_) {
        thread.join();
    }
}

std::unique_ptr<Conduit> LinkSocketThreads::connect(const Conduit::DialOptions& dial,
                                                    Conduit::Owner& owner) {
    const auto make = [dial](io::Loop& loop, Conduit::Owner& events) {
        return std::make_unique<DirectConduit>(loop, dial, events);
    };
    return socket_loops_.empty() ? make(owner_loop_, owner) : make_remote_conduit(make, owner);
}

std::unique_ptr<Conduit> LinkSocketThreads::accept(io::StreamPtr stream,
                                                   std::shared_ptr<ssl_ctx_st> server,
                                                   Conduit::Owner& owner) {
    if (socket_loops_.empty()) {
        return std::make_unique<DirectConduit>(std::move(stream), server.get(), owner);
    }
    auto loose = std::make_unique<io::LooseStream>();
    io::TcpStream::loosen(std::move(stream), io::SocketUse::kLink, *loose);
    auto make = [loose = std::move(loose), server = std::move(server)](io::Loop& loop,
                                                                       Conduit::Owner& events) {
        return std::make_unique<DirectConduit>(io::TcpStream::adopt(loop, *loose), server.get(),
                                               events);
    };
    return make_remote_conduit(std::move(make), owner);
}

std::unique_ptr<Conduit> LinkSocketThreads::make_remote_conduit(RemoteConduit::ConduitFactory make,
                                                                Conduit::Owner& owner) {
    const auto least =
        std::ranges::min_element(socket_loops_, {}, &std::shared_ptr<io::Loop>::use_count);
    return std::make_unique<RemoteConduit>(owner_loop_, *least, std::move(make), owner);
}

void LinkSocketThreads::ping(io::Task done) {
    const auto round = after_all(socket_loops_.size() + 1, std::move(done));
    for (const auto& loop : socket_loops_) {
        loop->post([round] { round->arrive(); });
    }
    round->arrive();
}

}  // namespace causeway::link
