// Receiving a queue's messages, and settling them by receipt (INV-one-lease). Apply thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/queue/sending.h"
#include "core/state/table/queues.h"

namespace causeway::state {

class Consuming {
public:
    // `events` holds the set's channel to itself, which takes events for the rules.
    Consuming(Context& context, DueLists& due_lists, Blocks& blocks, QueueMessages& messages,
              Sending& sending, Queues& events)
        : context_(context),
          due_lists_(due_lists),
          blocks_(blocks),
          messages_(messages),
          sending_(sending),
          events_(events) {}

    // The messages in the answer of receive() or settle() are valid until the next call.
    void receive(Part& part, const mq::Receive& command, mq::Answer& answer);
    void settle(Part& part, const mq::Settle& command, mq::Answer& answer);
    void end_entry() { entry_bytes_ = 0; }

private:
    struct Taking;

    std::uint64_t next_block(Part& part, Taking& taking);
    [[nodiscard]] bool wants_more(const Taking& taking) const;
    void take(const Place& place, Taking& taking);
    void hand_out(const Place& place, Taking& taking);
    void make_dead_letter(const Place& place, std::string_view reason);
    mq::Fault check(const Part& part, const std::optional<Place>& place,
                    const mq::Receipt& receipt) const;
    bool check_all(Part& part, const mq::Settle& command, mq::Answer& answer);
    void perform(const Place& place, const mq::Receipt& receipt);
    void release(const Place& place, const mq::Receipt& receipt);

    Context& context_;
    DueLists& due_lists_;
    Blocks& blocks_;
    QueueMessages& messages_;
    Sending& sending_;
    Queues& events_;
    std::string taken_;
    std::size_t entry_bytes_ = 0;  // returned by the receives of the current entry
};

}  // namespace causeway::state
