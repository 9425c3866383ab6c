#include "gateway/clients/net/paused_line.h"

#include <bit>
#include <utility>

namespace causeway::net {

void PausedLine::remove(std::uint64_t nonce) {
    std::erase(unsorted_, nonce);
    std::erase(with_backlog_, nonce);
}

void PausedLine::resume(Test has_backlog, Test try_resume) {
    std::vector<std::uint64_t> single;
    for (const std::uint64_t nonce : std::exchange(unsorted_, {})) {
        (has_backlog(nonce) ? with_backlog_ : single).push_back(nonce);
    }
    // Not simply in turns: a set that has room at every second round would always get one order.
    // The parity of a counter's bits has no period.
    if (std::popcount(rounds_++) % 2 == 0) {
        std::erase_if(single, try_resume);
        std::erase_if(with_backlog_, try_resume);
    } else {
        std::erase_if(with_backlog_, try_resume);
        std::erase_if(single, try_resume);
    }
    // Those that found no room stay ahead of those that try_resume has added.
    unsorted_.insert(unsorted_.begin(), single.begin(), single.end());
}

}  // namespace causeway::net
