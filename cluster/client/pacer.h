// Paces the commands of a connection storm on one command channel (docs/decisions/0048): OPEN,
// SUBSCRIBE and the CLOSE of a lost connection. Only a window of them is in flight, so that other
// commands never queue after many. The rest waits here, without a number. The window halves when
// answers are slow, and widens slowly while they are not. Slow disks make slow answers too, which
// no smaller window would help. The set says so, and then the window grows with their delay.
//
// Invariants (INV-paced):
// - A connection has at most one command here. Streams takes it out before it numbers the next one
//   of that connection, or passes on its QoS 0.
// - Commands of one kind leave in order of arrival, unless they are taken out. The kinds take
//   turns.
// - While any command waits here, another is in flight whose answer lets it go on.
//
// Pure.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "cluster/client/unanswered.h"
#include "core/base/time.h"
#include "core/message/submitter.h"

namespace causeway::node {

struct PacerOptions {
    std::uint32_t window_min = 16;  // the window starts at twice this; see share_among_gateways()
    std::uint32_t window_max = 1024;
    MonoMs slow_ms = 50;               // beyond what the disks and the links take by themselves
    std::size_t bytes_max = 4U << 20;  // of waiting commands; above it the oldest are sent anyway
};

class Pacer {
public:
    struct Held {
        CommandTag tag;
        std::string command;  // its kind and its fields
        Slot slot = kNoSlot;
    };

    explicit Pacer(const PacerOptions& options = {}) : options_(options), window_(first_window()) {}

    // Returns whether this headerless command is of a kind that is paced.
    [[nodiscard]] static bool is_paced(std::string_view command);

    // Scales the minimum window, so that those of `gateways` add up to those of kFewGateways, but
    // not below 1. Else a large cluster would flood its leaders at the minimum.
    void share_among_gateways(std::size_t gateways);
    static constexpr std::size_t kFewGateways = 4;
    // Effect: for the next two seconds at least the minimum window may be sent per `slow_ms` of the
    // disks' delay, up to the maximum. Ask next() afterwards.
    void on_slow_disks(MonoMs delay_ms, MonoMs now);

    // Returns false if a command that comes now may be sent at once.
    [[nodiscard]] bool must_wait(MonoMs now);
    // Queues a paced command, whose connection must have none here. Call next() afterwards.
    void hold(Held held);
    // Takes out a command that may be sent now.
    [[nodiscard]] std::optional<Held> next();
    // Both take out, whatever the window says, a connection's command or an epoch's SUBSCRIBE.
    [[nodiscard]] std::optional<Held> take_of_connection(const CommandTag& connection);
    [[nodiscard]] std::optional<Held> take_of_epoch(std::uint64_t epoch);
    // Lets all commands be sent from now on.
    void end() { ended_ = true; }
    // Forgets all commands, waiting or in flight. Returns those that waited.
    [[nodiscard]] std::vector<Held> clear();
    // Returns an empty pacer with the same window, for the other half of a split.
    [[nodiscard]] Pacer clone_empty() const;

    // These report that a paced command is sent, that the oldest is answered, or one is withdrawn.
    void sent(MonoMs now) { sent_at_.push_back(now); }
    void answered(MonoMs now);
    void withdrawn() { sent_at_.pop_back(); }

    [[nodiscard]] bool empty() const { return bytes_ == 0; }
    // Adds this pacer's figures to `sum`, and leaves `sum.crowded` alone.
    void add_to(Pacing& sum) const;

private:
    enum Queue : std::uint8_t { kOpens, kSubscribes, kCloses, kQueueCount };
    using Position = std::list<Held>::iterator;

    [[nodiscard]] static Queue queue_of(std::string_view command);
    [[nodiscard]] std::uint32_t first_window() const;
    [[nodiscard]] bool has_capacity() const {
        return ended_ || sent_at_.size() < std::max(window_, disks_.window);
    }
    Held take(Position place);
    // Returns the delay from which an answer counts as slow.
    MonoMs slow_threshold(MonoMs delay_ms, MonoMs now);

    PacerOptions options_;
    std::uint32_t window_min_ = options_.window_min;
    std::array<std::list<Held>, kQueueCount> queues_;
    absl::flat_hash_map<std::uint64_t, Position> of_connection_;  // all but the CLOSEs
    absl::flat_hash_map<std::uint64_t, Position> of_epoch_;       // the SUBSCRIBEs
    std::size_t bytes_ = 0;
    std::size_t turn_ = 0;  // the queue that was served last
    std::uint32_t window_;
    struct {
        std::uint32_t window = 0;
        MonoMs until = 0;
    } disks_{};  // by on_slow_disks()
    bool ended_ = false;
    std::deque<MonoMs> sent_at_;       // of commands in flight, bounded by the channel's window
    std::size_t sent_before_ = 0;      // of those, how many were sent before the window was halved
    std::uint32_t quick_answers_ = 0;  // answers since the window was widened
    MonoMs needed_at_ = 0;             // when the window last kept something waiting
    // The shortest delay since period_at_, and that of the period before.
    std::array<MonoMs, 2> shortest_ms_{~MonoMs{0}, ~MonoMs{0}};
    MonoMs period_at_ = 0;
    std::uint64_t slowdowns_ = 0;
};

}  // namespace causeway::node
