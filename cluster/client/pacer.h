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

struct ConnectStormPacerOptions {
    std::uint32_t window_min = 16;  // The window starts at twice this size.
    std::uint32_t window_max = 1024;
    MonoMs slow_answer_extra_ms = 50;       // An answer is slow if it exceeds the usual by this.
    std::size_t held_bytes_max = 4U << 20;  // If more bytes wait, the oldest commands are sent.
};

class ConnectStormPacer {
public:
    struct HeldCommand {
        CommandTag tag;
        std::string command;  // It is encoded without its header.
        Slot slot = kNoSlot;
    };

    explicit ConnectStormPacer(const ConnectStormPacerOptions& options = {})
        : options_(options), in_flight_window_(initial_window()) {}

    [[nodiscard]] static bool is_paced(std::string_view headerless_command);

    // Scales the minimum window, not below 1, so that those of `gateways` add up to those of
    // kReferenceGatewayCount. Else a large cluster would flood its leaders at the minimum.
    void scale_window_to_gateway_count(std::size_t gateways);
    static constexpr std::size_t kReferenceGatewayCount = 4;
    // For two seconds, at least the minimum window may be sent per `slow_answer_extra_ms` of the
    // disks' delay, up to the maximum. Ask take_next_sendable() afterwards.
    void on_slow_disks(MonoMs delay_ms, MonoMs now);

    [[nodiscard]] bool must_hold_new_command(MonoMs now);
    // Queues a paced command, whose connection must have none here. Then call take_next_sendable().
    void hold_command(HeldCommand held);
    [[nodiscard]] std::optional<HeldCommand> take_next_sendable();
    // Both take out, whatever the window says, a connection's command or an epoch's SUBSCRIBE.
    [[nodiscard]] std::optional<HeldCommand> take_held_command_of_connection(
        const CommandTag& connection);
    [[nodiscard]] std::optional<HeldCommand> take_held_subscribe_of_epoch(std::uint64_t epoch);
    void stop_pacing() { pacing_stopped_ = true; }
    // Forgets all commands, waiting or in flight. Returns those that waited.
    [[nodiscard]] std::vector<HeldCommand> clear();
    // Returns an empty pacer with the same window, for the other half of a split.
    [[nodiscard]] ConnectStormPacer clone_empty() const;

    // These report that a paced command is sent, that the oldest is answered, or one is withdrawn.
    void on_command_sent(MonoMs now) { in_flight_send_times_.push_back(now); }
    void on_command_answered(MonoMs now);
    void on_command_withdrawn() { in_flight_send_times_.pop_back(); }

    [[nodiscard]] bool empty() const { return held_bytes_ == 0; }
    // Adds this pacer's figures to `sum`, and leaves `sum.crowded` alone.
    void add_statistics_to(Pacing& sum) const;

private:
    enum Queue : std::uint8_t { kOpens, kSubscribes, kCloses, kQueueCount };
    using Position = std::list<HeldCommand>::iterator;

    [[nodiscard]] static Queue queue_of(std::string_view command);
    [[nodiscard]] std::uint32_t initial_window() const;
    [[nodiscard]] bool has_capacity() const {
        return pacing_stopped_ || in_flight_send_times_.size() <
                                      std::max(in_flight_window_, slow_disk_allowance_.window);
    }
    HeldCommand remove_from_queue(Position place);
    MonoMs slow_answer_threshold_ms(MonoMs delay_ms, MonoMs now);

    ConnectStormPacerOptions options_;
    std::uint32_t window_min_ = options_.window_min;
    std::array<std::list<HeldCommand>, kQueueCount> queue_by_kind_;
    absl::flat_hash_map<std::uint64_t, Position> command_by_connection_;  // CLOSEs have no entry.
    absl::flat_hash_map<std::uint64_t, Position> subscribe_by_epoch_;
    std::size_t held_bytes_ = 0;
    std::size_t last_dequeued_kind_ = 0;
    std::uint32_t in_flight_window_;
    struct SlowDiskAllowance {
        std::uint32_t window = 0;
        MonoMs expires_at = 0;
    } slow_disk_allowance_{};  // on_slow_disks() sets it.
    bool pacing_stopped_ = false;
    std::deque<MonoMs> in_flight_send_times_;  // The channel's window bounds its size.
    std::size_t in_flight_from_before_halving_ = 0;
    std::uint32_t quick_answers_since_widening_ = 0;
    MonoMs window_last_full_at_ = 0;
    // The shortest delay since delay_period_started_at_, and that of the period before.
    std::array<MonoMs, 2> shortest_delay_ms_{~MonoMs{0}, ~MonoMs{0}};
    MonoMs delay_period_started_at_ = 0;
    std::uint64_t window_halvings_ = 0;
};

}  // namespace causeway::node
