// The connections that are not read until their set has room, and the order in which they go on.
// A device with one packet does not wait for all that others have piled up. Each of the two kinds
// is first half of the time, so that neither can keep the other out.
//
// Pure. It holds the nonce of a connection once, so the number of connections bounds it.
#pragma once

#include <cstdint>
#include <vector>

#include <absl/functional/function_ref.h>

namespace causeway::net {

class PausedLine {
public:
    using Test = absl::FunctionRef<bool(std::uint64_t nonce)>;

    void add(std::uint64_t nonce) { unsorted_.push_back(nonce); }
    void remove(std::uint64_t nonce);
    // Effect: calls `try_resume` for each, within a kind the oldest first. Those for which it is
    // false keep their place. It may call add(), and not remove().
    void resume(Test has_backlog, Test try_resume);

private:
    std::vector<std::uint64_t> unsorted_;  // The next round looks whether they have a backlog.
    std::vector<std::uint64_t> with_backlog_;
    std::uint32_t rounds_ = 0;
};

}  // namespace causeway::net
