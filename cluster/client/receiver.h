// Takes what the leaders of the sets send to one gateway loop, and matches each result with the
// command that waits for it. Part of Streams.
#pragma once

#include <string>

#include "cluster/client/answer_order.h"
#include "cluster/client/loop_messages.h"
#include "cluster/client/stream.h"

namespace causeway::node {

class Streams;

class Receiver {
public:
    Receiver(Streams& loop, SubmitterEvents& events) : loop_(loop), answer_order_(events) {}

    void take(const wire::StreamOpened& opened);
    void take(const wire::Welcome& welcome);
    void take(const wire::StreamRefused& refused);
    void take(const LocalNotifications& news);
    void take(const wire::StreamNews& news);
    void take(wire::RecordsRead& answer);
    void take(const wire::SlowEntries& slow);
    // Reports the result of a command that waited for other sets as lost.
    void report_unsettled(const LoopStream::Later& later);
    // Answers the retained publishes that the set has logged and their topic's set has not
    // confirmed.
    void answer_retained(LoopStream& stream);

private:
    LoopStream* find(GroupId set, wire::Attachment attachment);
    void take_notifications(GroupId set, wire::Attachment attachment, Index upto,
                            const StreamOutputs* outputs);
    // Returns false if the result is out of order, so that the channel must be attached anew.
    [[nodiscard]] bool answer(LoopStream& stream, const CommandResult& result);
    void settle(LoopStream& stream, const Settled& settled);

    Streams& loop_;
    AnswerOrder answer_order_;
    std::string packet_ids_;  // of the range that is being answered
};

}  // namespace causeway::node
