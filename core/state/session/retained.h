// Retained messages of a set (MQTT 5.0 §3.3.1.3), one record a topic in the table; memory holds
// only their count. A subscription with wildcards reads the topics under its literal prefix in
// slices. Those that expire are listed by time, and forgotten within a second or so. Apply thread
// only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <absl/functional/function_ref.h>

#include "core/state/table/context.h"
#include "core/state/table/outgoing.h"
#include "core/state/table/work.h"

namespace causeway::state {

// What keeping some messages takes beyond what their topics hold now.
struct RetainedNeed {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
};

class Retained {
public:
    explicit Retained(Context& context) : context_(context) {}

    void load();
    // Adds what keeping this body under the topic takes; forgetting (an empty payload) is free.
    void add_need(std::string_view topic, std::string_view body, RetainedNeed& need) const;
    [[nodiscard]] bool has_room(const RetainedNeed& need, std::string_view holder) const;
    // Whether the holder has more than its share or its quota.
    [[nodiscard]] bool is_beyond(std::string_view holder) const;
    // Effect: keeps the message, or forgets the topic when the payload is empty [MQTT-3.3.1-6].
    // A replayed message does neither if the topic was changed after its `first_at`.
    // `is_sent`: the same command gives it to the subscribers.
    void put(const Outgoing& message, bool is_sent = false);
    // False: nothing was kept under the topic.
    bool erase(std::string_view topic);
    // Effect: no replayed message from before `at` is retained under the topic.
    void note_cleared(std::string_view topic, SetMs at);
    // When the message under the topic was accepted; 0: there is none, or it is not known.
    [[nodiscard]] SetMs kept_at(std::string_view topic) const;
    // True: the filter names one topic, and nothing is kept under it.
    [[nodiscard]] bool lacks(std::string_view filter) const;
    // Visits, in order, the topics behind `after` that may match the filter, with their rows.
    // Ghosts are among them, so that the visitor can bound what is looked at.
    void scan(std::string_view filter, std::string_view after, Kv::Visitor visitor) const;
    // Effect: the timer is due: forgets up to `budget` messages that are over.
    void expire(std::uint32_t budget);
    // Calls `visit` for up to `budget` looked-at topics behind item.after_text that match; forgets
    // those that are over, and passes those that its ReplayStart lets it. Returns how many were looked at.
    std::uint32_t visit_slice(WorkItem& item, std::uint32_t budget, bool& more,
                              absl::FunctionRef<void(const Outgoing& message)> visit);
    // Effect: erases a slice of what a split has given to the other half. True: nothing is left.
    bool erase_ghosts(std::string& cursor);

private:
    // What a row counted as.
    struct Removed {
        std::string holder;
        std::uint64_t bytes = 0;  // 0: there was no row
    };
    // Effect: erases the row, but leaves it in the ledger.
    Removed remove(std::string_view topic);
    // Effect: one message of the holder changes its size, where 0 is no message.
    void enter(std::string_view holder, UsageChange bytes);
    // Whether both budgets admit the need. With `strictly`, also one of which nothing is needed.
    [[nodiscard]] bool fits(const RetainedNeed& need, std::string_view holder, bool strictly) const;
    // Effect: expire() is due then; 0: not at all.
    void arm(SetMs at);
    // 0: it is not remembered.
    [[nodiscard]] SetMs cleared_at(std::string_view topic) const;

    Context& context_;
    SetMs timer_at_ = 0;  // no message in the list is due before
    std::string scratch_;
};

}  // namespace causeway::state
