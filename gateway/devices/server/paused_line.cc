#include "gateway/devices/server/paused_line.h"

#include <bit>
#include <utility>

namespace causeway::net {
namespace {

// Those that find no room stay in `line`, in their order.
void resume_each(std::vector<std::uint64_t>& line, PausedLine::Test try_resume) {
    for (const std::uint64_t nonce : std::exchange(line, {})) {
        if (!try_resume(nonce)) {
            line.push_back(nonce);
        }
    }
}

// The Thue-Morse sequence, which has no period. If the kinds simply took turns, a set that has
// room at every second round would always serve the same kind first.
bool singles_go_first(std::uint32_t round) { return std::popcount(round) % 2 == 0; }

}  // namespace

void PausedLine::remove(std::uint64_t nonce) {
    std::erase(unsorted_, nonce);
    std::erase(with_backlog_, nonce);
}

void PausedLine::resume(Test has_backlog, Test try_resume) {
    std::vector<std::uint64_t> singles;
    for (const std::uint64_t nonce : std::exchange(unsorted_, {})) {
        (has_backlog(nonce) ? with_backlog_ : singles).push_back(nonce);
    }
    if (singles_go_first(rounds_++)) {
        resume_each(singles, try_resume);
        resume_each(with_backlog_, try_resume);
    } else {
        resume_each(with_backlog_, try_resume);
        resume_each(singles, try_resume);
    }
    // Those that found no room stay ahead of those that try_resume has added.
    unsorted_.insert(unsorted_.begin(), singles.begin(), singles.end());
}

}  // namespace causeway::net
