#include "core/state/queue/steps.h"

#include <array>
#include <string>

#include <absl/strings/str_cat.h>

#include "core/queue/sends.h"
#include "core/state/table/tables.h"

namespace causeway::state::steps {

void trace_send_outcomes(const Context& context, const mq::Command& command,
                         const mq::Answer& answer) {
    mq::for_each_sent(command, [&](std::string_view, const mq::Message& message, std::size_t i) {
        if (!is_marked(message.body)) {
            return;
        }
        const mq::Outcome outcome = mq::outcome_at(answer, i);
        if (outcome.fault != mq::Fault::kNone) {
            std::string why(mq::why_not_sent(outcome.fault));
            trace_refused(context, message.body,
                          why.append(answer.blamed.empty() ? "" : ": ").append(answer.blamed));
        } else if (outcome.duplicate) {
            trace_duplicate(context, message.body);
        } else {
            const bool waits = std::holds_alternative<mq::Prepare>(command.action);
            trace_step(context, message.body, Kind::kApplied, {},
                       waits ? "prepared in a transaction" : "");
            if (std::holds_alternative<mq::FanOut>(command.action) && outcome.n == 0) {
                trace_no_subscribers(context, message.body);
            }
        }
    });
}

void trace_queued(const Context& context, const QueuePart& part, const mq::Message& message) {
    if (is_marked(message.body)) {
        const std::uint32_t delay_s = message.delay_s.value_or(0);
        trace_step(context, message.body, Kind::kQueued, queue_copy(part.name),
                   absl::StrCat("number ", part.newest_message_number,
                                delay_s == 0 ? "" : absl::StrCat(", delayed by ", delay_s, " s")));
    }
}

// The step names the message's number, because rules may put several copies into one queue.
void trace_leased(const Context& context, const MessageRef& ref) {
    if (const std::string_view body = ref.stored().message.body; is_marked(body)) {
        const DeliveryState& delivery = ref.delivery_state();
        trace_step(context, body, Kind::kQueueReceived, queue_copy(ref.part.name),
                   absl::StrCat("number ", ref.number(), ", attempt ", delivery.receive_count,
                                delivery.consumer.empty() ? "" : ", by ", delivery.consumer));
    }
}

void trace_released(const Context& context, const MessageRef& ref, mq::Attempt::End end,
                    std::string_view remark) {
    constexpr std::array kWords{"its lease ran out", "given back", "to be tried again", "rejected"};
    if (const std::string_view body = ref.stored().message.body; is_marked(body)) {
        std::string detail = kWords.at(static_cast<std::size_t>(end));
        trace_step(context, body, Kind::kQueueReleased, queue_copy(ref.part.name),
                   detail.append(remark.empty() ? "" : ": ").append(remark));
    }
}

void trace_removed(const Context& context, const MessageRef& ref,
                   QueueMessages::RemovalReason why) {
    const std::string_view body = ref.stored().message.body;
    if (!is_marked(body)) {
        return;
    }
    const trace::Copy copy = queue_copy(ref.part.name);
    switch (why) {
        case QueueMessages::RemovalReason::kAcknowledged:
            return trace_step(context, body, Kind::kQueueAcknowledged, copy,
                              absl::StrCat("number ", ref.number()));
        case QueueMessages::RemovalReason::kRedriven:
            return trace_skipped_copy(context, body, copy, trace::kMovedOnByRedrive);
        case QueueMessages::RemovalReason::kExpired:
            return trace_step(context, body, Kind::kExpired, copy,
                              "older than the queue's retention");
        case QueueMessages::RemovalReason::kPurged:
            return trace_dropped(context, body, copy, "purged");
        case QueueMessages::RemovalReason::kDeadLetter:
            return;  // trace_given_up() has the reason
    }
}

void trace_rolled_back(const Context& context, const QueuePart& part, std::uint64_t transaction) {
    std::string row;
    if (!context.kv.get(key_of(Table::kPrepared, part.id, transaction), row)) {
        return;
    }
    ByteReader in(row);
    for (StoredMessage stored; !in.at_end() && RowCodec<StoredMessage>::read(in, stored);) {
        trace_skipped_copy(context, stored.message.body, queue_copy(part.name),
                           "its transaction was rolled back");
    }
}

void trace_purged(const Context& context, std::string_view name, std::string_view key,
                  std::string_view row) {
    if (row.find(kMarkPrefix) == std::string_view::npos) {
        return;
    }
    DeliveryStatesRow standings;
    get_row(context.kv, key_of(Table::kMarks).append(key.substr(1)), standings);
    ByteReader in(row);
    in.varint();
    StoredMessage stored;
    for (std::size_t i = 0; !in.at_end() && RowCodec<StoredMessage>::read(in, stored); ++i) {
        if (i >= standings.delivery_states.size() ||
            standings.delivery_states[i].is_unacknowledged()) {
            trace_dropped(context, stored.message.body, queue_copy(name),
                          "the queue was purged or deleted");
        }
    }
}

}  // namespace causeway::state::steps
