// The connections that are paused by their set's backpressure, and the order in which they resume.
// There are two kinds, with a backlog and without, so that a device with one packet does not wait
// for what others have piled up. Each kind goes first half of the time, so neither starves.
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
    // Effect: calls `try_resume` for each connection, within a kind the oldest first. If it returns
    // false, the connection keeps its place. `try_resume` may call add(), but not remove().
    void resume(Test has_backlog, Test try_resume);

private:
    std::vector<std::uint64_t> unsorted_;  // The next resume() checks these for a backlog.
    std::vector<std::uint64_t> with_backlog_;
    std::uint32_t rounds_ = 0;
};

}  // namespace causeway::net
