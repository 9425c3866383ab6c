// Takes what the leaders of the sets send to one gateway loop, and matches each result with the
// command that waits for it. Part of Streams.
#pragma once

#include <string>

#include "cluster/client/answer_order.h"
#include "cluster/client/loop_messages.h"
#include "cluster/client/stream.h"

namespace causeway::node {

class Streams;

class LeaderMessageReceiver {
public:
    LeaderMessageReceiver(Streams& loop, SubmitterEvents& events)
        : channels_(loop), answer_order_(events) {}

    void on_message(const wire::StreamOpened& opened);
    void on_message(const wire::Welcome& welcome);
    void on_message(const wire::StreamRefused& refused);
    void on_message(const LocalNotifications& news);
    void on_message(const wire::StreamNews& news);
    void on_message(wire::RecordsRead& answer);
    void on_message(const wire::SlowEntries& slow);
    void report_deferred_result_lost(const CommandChannel::DeferredCommand& later);
    // Answers the logged retained publishes that their topic's set has not confirmed.
    void answer_deferred_retained_publishes(CommandChannel& channel);

private:
    CommandChannel* find_attached_channel(GroupId set, wire::Attachment attachment);
    void on_notifications(GroupId set, wire::Attachment attachment, Index upto,
                          const StreamOutputs* outputs);
    // Returns false if the result is out of order, so that the channel must be attached anew.
    [[nodiscard]] bool deliver_result(CommandChannel& channel, const CommandResult& result);
    void deliver_deferred_result(CommandChannel& channel, const Settled& settled);

    Streams& channels_;
    AnswerOrder answer_order_;
    std::string current_run_packet_ids_;
};

}  // namespace causeway::node
