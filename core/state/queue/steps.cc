#include "core/state/queue/steps.h"

#include <array>
#include <string>

#include <absl/strings/str_cat.h>

#include "core/queue/sends.h"
#include "core/state/table/tables.h"

namespace causeway::state::steps {

void sent(const Context& context, const mq::Command& command, const mq::Answer& answer) {
    mq::for_each_sent(command, [&](std::string_view, const mq::Message& message, std::size_t i) {
        if (!is_marked(message.body)) {
            return;
        }
        const mq::Outcome outcome = mq::outcome_at(answer, i);
        if (outcome.fault != mq::Fault::kNone) {
            std::string why(mq::why_not_sent(outcome.fault));
            refused(context, message.body,
                    why.append(answer.blamed.empty() ? "" : ": ").append(answer.blamed));
        } else if (outcome.duplicate) {
            repeated(context, message.body);
        } else {
            const bool waits = std::holds_alternative<mq::Prepare>(command.action);
            note(context, message.body, Kind::kApplied, {},
                 waits ? "prepared in a transaction" : "");
            if (std::holds_alternative<mq::FanOut>(command.action) && outcome.n == 0) {
                unwanted(context, message.body);
            }
        }
    });
}

void queued(const Context& context, const Part& part, const mq::Message& message) {
    if (is_marked(message.body)) {
        const std::uint32_t delay_s = message.delay_s.value_or(0);
        note(context, message.body, Kind::kQueued, queue(part.name),
             absl::StrCat("number ", part.tail,
                          delay_s == 0 ? "" : absl::StrCat(", delayed by ", delay_s, " s")));
    }
}

// The step names the message's number, because rules may put several copies into one queue.
void leased(const Context& context, const MessageRef& place) {
    if (const std::string_view body = place.stored().message.body; is_marked(body)) {
        const Mark& mark = place.mark();
        note(context, body, Kind::kQueueReceived, queue(place.part.name),
             absl::StrCat("number ", place.n(), ", attempt ", mark.receive_count,
                          mark.consumer.empty() ? "" : ", by ", mark.consumer));
    }
}

void released(const Context& context, const MessageRef& place, mq::Attempt::End end,
              std::string_view remark) {
    constexpr std::array kWords{"its lease ran out", "given back", "to be tried again", "rejected"};
    if (const std::string_view body = place.stored().message.body; is_marked(body)) {
        std::string detail = kWords.at(static_cast<std::size_t>(end));
        note(context, body, Kind::kQueueReleased, queue(place.part.name),
             detail.append(remark.empty() ? "" : ": ").append(remark));
    }
}

void ended(const Context& context, const MessageRef& place, QueueMessages::End why) {
    const std::string_view body = place.stored().message.body;
    if (!is_marked(body)) {
        return;
    }
    const trace::Copy copy = queue(place.part.name);
    switch (why) {
        case QueueMessages::End::kAcknowledged:
            return note(context, body, Kind::kQueueAcknowledged, copy,
                        absl::StrCat("number ", place.n()));
        case QueueMessages::End::kRedriven:
            return spared(context, body, copy, "moved on by a redrive");
        case QueueMessages::End::kExpired:
            return note(context, body, Kind::kExpired, copy, "older than the queue's retention");
        case QueueMessages::End::kPurged:
            return dropped(context, body, copy, "purged");
        case QueueMessages::End::kDeadLetter:
            return;  // given_up() has the reason
    }
}

void rolled_back(const Context& context, const Part& part, std::uint64_t transaction) {
    std::string row;
    if (!context.kv.get(key_of(Table::kPrepared, part.id, transaction), row)) {
        return;
    }
    ByteReader in(row);
    for (Stored stored; !in.at_end() && RowCodec<Stored>::read(in, stored);) {
        spared(context, stored.message.body, queue(part.name), "its transaction was rolled back");
    }
}

void purged(const Context& context, std::string_view name, std::string_view key,
            std::string_view row) {
    if (row.find(kMarkPrefix) == std::string_view::npos) {
        return;
    }
    MarksRow standings;
    get_row(context.kv, key_of(Table::kMarks).append(key.substr(1)), standings);
    ByteReader in(row);
    in.varint();
    Stored stored;
    for (std::size_t i = 0; !in.at_end() && RowCodec<Stored>::read(in, stored); ++i) {
        if (i >= standings.marks.size() || standings.marks[i].live()) {
            dropped(context, stored.message.body, queue(name), "the queue was purged or deleted");
        }
    }
}

}  // namespace causeway::state::steps
