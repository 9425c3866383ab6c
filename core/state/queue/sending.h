// How a message gets into a queue: limits, deduplication, and forwarding to the queue's home set.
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
#include "core/state/table/covering.h"
#include "core/state/table/peers.h"

namespace causeway::state {

class Sending {
public:
    struct Amount {
        std::uint64_t messages = 0;
        std::uint64_t bytes = 0;
        CoverNumber cover = 0;  // the cover under which the messages come
    };

    Sending(Context& context, QueueParts& parts, QueueMessages& messages, DedupWindow& ids,
            Peers& peers)
        : context_(context), parts_(parts), messages_(messages), ids_(ids), peers_(peers) {}
    // Call after QueueParts::load().
    void load();

    [[nodiscard]] bool forwards(std::string_view queue, const mq::Message& message) const;
    [[nodiscard]] bool has_capacity(std::string_view queue, bool forwarded, Amount amount) const;
    [[nodiscard]] bool has_capacity(std::string_view queue, const mq::Message& message) const {
        return has_capacity(queue, forwards(queue, message), {1, message.bytes()});
    }
    // Returns whether an app may send the message after the amount `before`, to which it is added.
    [[nodiscard]] mq::Fault check(std::string_view queue, const mq::Message& message,
                                  Amount& before, std::string_view tenant = {}) const;
    // Stores or forwards the message even if the queue is full. Creates the queue, for `tenant`, if
    // there is none.
    mq::Outcome put(std::string_view queue, Stored stored, CoverNumber cover = 0,
                    std::string_view tenant = {});
    // Notes the current message as the queue's last send (PartRow::sent_at).
    void note_send(Part& part, GroupId by);

    // Returns whether an app's send must go to the queue's home set, and not to this one.
    [[nodiscard]] bool needs_home(std::string_view queue, const mq::Send& command) const;
    void send(std::string_view queue, const mq::Send& command, mq::Answer& answer);
    void receive_forwarded(std::string_view queue, const mq::Send& command);
    void set_home_full(Part& part, bool full);
    void broadcast(const mq::Command& command);
    [[nodiscard]] bool can_broadcast() const;
    // Tells the other sets which queues are no longer full.
    void end_entry();

private:
    [[nodiscard]] Amount capacity_of(const Part* part) const;
    void send_to(GroupId set, const mq::Command& command);
    mq::Outcome hold_for_home(std::string_view queue, const mq::Message& message,
                              CoverNumber cover);

    Context& context_;
    QueueParts& parts_;
    QueueMessages& messages_;
    DedupWindow& ids_;
    Peers& peers_;
    std::set<std::string>
        full_queues_;  // full queues, wherever their home is: the layout may change
};

}  // namespace causeway::state
