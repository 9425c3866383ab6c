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
    Receiver(Streams& loop, SubmitterEvents& events) : channels_(loop), answer_order_(events) {}

    void take(const wire::StreamOpened& opened);
    void take(const wire::Welcome& welcome);
    void take(const wire::StreamRefused& refused);
    void take(const LocalNotifications& news);
    void take(const wire::StreamNews& news);
    void take(wire::RecordsRead& answer);
    void take(const wire::SlowEntries& slow);
    // Reports the result of a command that waited for other sets as lost.
    void report_deferred_result_lost(const CommandChannel::DeferredCommand& later);
    // Answers the retained publishes that the set has logged and their topic's set has not
    // confirmed.
    void answer_deferred_retained_publishes(CommandChannel& stream);

private:
    CommandChannel* find_attached_channel(GroupId set, wire::Attachment attachment);
    void take_notifications(GroupId set, wire::Attachment attachment, Index upto,
                            const StreamOutputs* outputs);
    // Returns false if the result is out of order, so that the channel must be attached anew.
    [[nodiscard]] bool deliver_result(CommandChannel& stream, const CommandResult& result);
    void deliver_deferred_result(CommandChannel& stream, const Settled& settled);

    Streams& channels_;
    AnswerOrder answer_order_;
    std::string answered_packet_ids_;  // They belong to the run that is being answered.
};

}  // namespace causeway::node
