// When a node without a leader stands for election (docs/decisions/0085-slow-disks.md). A vote is
// sent only when it is durable, so on slow disks an election takes longer than any fixed timeout.
// The timer therefore stands still while this node writes a vote. If that write was slow, the other
// voters probably need as long, and twice that if their disks are in the middle of another write.
// The node then writes its vote twice more, and the timer waits for those writes too.
//
// No duration is remembered, so the timeouts are the usual ones as soon as the disk is quick again.
// Part of Raft; pure.
#pragma once

#include <cstdint>

namespace causeway::raft {

class ElectionTimer {
public:
    // A write of `slow_ticks` or more is slow.
    explicit ElectionTimer(unsigned slow_ticks) : slow_ticks_(slow_ticks) {}

    void arm(unsigned timeout_ticks) {
        elapsed_ticks_ = 0;
        timeout_ticks_ = timeout_ticks;
    }
    // Returns whether `timeouts` times the timeout has passed.
    [[nodiscard]] bool tick(unsigned timeouts) {
        if (waits_for_disk()) {
            ++write_ticks_;
            return false;
        }
        return ++elapsed_ticks_ >= timeout_ticks_ * timeouts;
    }
    [[nodiscard]] unsigned elapsed_ticks() const { return elapsed_ticks_; }

    [[nodiscard]] bool waits_for_disk() const { return writes_left_ != 0; }
    // Whether the vote is to be written once more.
    [[nodiscard]] bool wants_write() const { return waits_for_disk() && awaited_seq_ == 0; }
    // The append of this number holds the vote, for the first time if `is_new`.
    void on_write(std::uint64_t append_seq, bool is_new) {
        writes_left_ = is_new ? kWrites : writes_left_;
        awaited_seq_ = append_seq;
        write_ticks_ = 0;
    }
    void on_append_done(std::uint64_t append_seq) {
        if (awaited_seq_ != 0 && append_seq >= awaited_seq_) {
            awaited_seq_ = 0;
            writes_left_ = write_ticks_ >= slow_ticks_ ? writes_left_ - 1 : 0;
        }
    }
    // The election is over, so the timer no longer waits for the disk.
    void on_leader() {
        awaited_seq_ = 0;
        writes_left_ = 0;
    }

private:
    static constexpr unsigned kWrites = 3;

    unsigned slow_ticks_;
    unsigned elapsed_ticks_ = 0;
    unsigned timeout_ticks_ = 0;
    unsigned writes_left_ = 0;  // with the one in flight
    unsigned write_ticks_ = 0;
    std::uint64_t awaited_seq_ = 0;  // 0: no write is in flight
};

}  // namespace causeway::raft
