// Puts messages into queues: it checks limits, deduplicates, and forwards to the queue's home set.
//
// A message stays in the set whose entry has made it. Only order and deduplication need one place
// for the whole queue, so such messages go to the home by peer channel (INV-peer-stream). The home
// cannot refuse them. It tells the other sets when it is full, and so exceeds its limits by at most
// what those channels hold. Apply thread only.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "core/state/queue/dedup_window.h"
#include "core/state/queue/messages.h"
#include "core/state/table/hinted_handoff_holder.h"
#include "core/state/table/peers.h"

namespace causeway::state {

class Enqueuer {
public:
    struct SendVolume {
        std::uint64_t messages = 0;
        std::uint64_t bytes = 0;
        CoverNumber cover = 0;  // the cover under which the messages come
    };

    Enqueuer(Context& context, QueueParts& parts, QueueMessages& messages, DedupWindow& ids,
             Peers& peers)
        : context_(context),
          queue_parts_(parts),
          queue_messages_(messages),
          deduplication_ids_(ids),
          peers_(peers) {}
    // Call after QueueParts::load().
    void load_full_queue_names();

    [[nodiscard]] bool must_forward_to_home(std::string_view queue,
                                            const mq::Message& message) const;
    [[nodiscard]] bool has_capacity(std::string_view queue, bool forwarded,
                                    SendVolume amount) const;
    [[nodiscard]] bool has_capacity(std::string_view queue, const mq::Message& message) const {
        return has_capacity(queue, must_forward_to_home(queue, message), {1, message.bytes()});
    }
    // Returns whether an app may send the message after the amount `before`, to which it is added.
    [[nodiscard]] mq::Fault check_send_limits(std::string_view queue, const mq::Message& message,
                                              SendVolume& before,
                                              std::string_view tenant = {}) const;
    // Stores or forwards the message even if the queue is full. Creates the queue, for `tenant`, if
    // there is none.
    mq::Outcome store_or_forward(std::string_view queue, StoredMessage stored,
                                 CoverNumber cover = 0, std::string_view tenant = {});
    void record_send_time_and_set(QueuePart& part, GroupId accepted_by);

    [[nodiscard]] bool must_redirect_send_to_home(std::string_view queue,
                                                  const mq::Send& command) const;
    void apply_send(std::string_view queue, const mq::Send& command, mq::Answer& answer);
    void receive_forwarded(std::string_view queue, const mq::Send& command);
    void set_home_full(QueuePart& part, bool full);
    void send_to_other_sets(const mq::Command& command);
    [[nodiscard]] bool can_send_to_other_sets() const;
    void announce_queues_no_longer_full();

private:
    [[nodiscard]] SendVolume free_capacity_of(const QueuePart* part) const;
    void send_to_set(GroupId set, const mq::Command& command);
    mq::Outcome hold_for_leaderless_home(std::string_view queue, const mq::Message& message,
                                         CoverNumber cover);

    Context& context_;
    QueueParts& queue_parts_;
    QueueMessages& queue_messages_;
    DedupWindow& deduplication_ids_;
    Peers& peers_;
    // It ignores which set is their home, as a split may change that.
    std::set<std::string> queues_announced_as_full_;
};

}  // namespace causeway::state
