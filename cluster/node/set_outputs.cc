#include "cluster/node/set_outputs.h"

#include <utility>

#include "cluster/wire/codec.h"

namespace causeway::node {

void SetOutputRouter::on_applied(replica::Applied& applied) {
    // A queue with new messages wakes the lane only for a local consumer. Others wait for the tick.
    if (applied.urgent ||
        (!applied.ready.queues.empty() && gateway_loops_.any_consumer_waits_for_queues())) {
        applied_results_.push(std::move(applied));
    } else {
        applied_results_.push_quietly(std::move(applied));
    }
}

template <typename Message>
void SetOutputRouter::send_to_loop(const replica::Route& to, Message message) {
    if (to.address.node == self_) {
        gateway_loops_.send_to_loop(to.address.loop, std::move(message));
    } else {
        outgoing_frames_.push(to.address.node, std::move(message));
    }
}

void SetOutputRouter::on_opened(GroupId group, const replica::Route& to,
                                const replica::OpenedStream& opened) {
    send_to_loop(
        to, wire::StreamOpened{group, to.address.loop, to.attachment, opened.stream, opened.index,
                               opened.applied, opened.layout, opened.spread});
}

void SetOutputRouter::on_welcome(GroupId group, const replica::Route& to,
                                 std::uint64_t applied_seq) {
    send_to_loop(to, wire::Welcome{group, to.address.loop, to.attachment, applied_seq});
}

void SetOutputRouter::on_refused(GroupId group, const replica::Route& to,
                                 replica::AttachRefusal why) {
    using Reason = wire::StreamRefused::Reason;
    send_to_loop(
        to, wire::StreamRefused{group, to.address.loop, to.attachment,
                                why == replica::AttachRefusal::kGap ? Reason::kGap : Reason::kDead,
                                NodeId{}});
}

void SetOutputRouter::on_news(GroupId group, const replica::Route& to, Index upto,
                              std::shared_ptr<const StreamOutputs> outputs) {
    const wire::LoopId loop = to.address.loop;
    if (to.address.node == self_) {
        gateway_loops_.send_notifications(loop, {group, to.attachment, upto, std::move(outputs)},
                                          false);
        return;
    }
    static const StreamOutputs none;
    std::string frames;
    if (!wire::append(wire::StreamNews{group, loop, to.attachment, upto, {}, 0},
                      outputs ? *outputs : none, frames)) {
        // The frame is too large. The loop opens a new command channel, and its sessions get their
        // backlog in slices. Sending this frame in parts would fill the link all the same.
        on_refused(group, to, replica::AttachRefusal::kGap);
        return;
    }
    outgoing_frames_.push_encoded(to.address.node, std::move(frames));
}

void SetOutputRouter::on_unlogged_news(GroupId group, const replica::Route& to, Index upto,
                                       std::shared_ptr<const StreamOutputs> outputs) {
    if (to.address.node == self_) {
        gateway_loops_.send_notifications(to.address.loop,
                                          {group, to.attachment, upto, std::move(outputs)}, true);
    } else {
        on_news(group, to, upto, std::move(outputs));
    }
}

void SetOutputRouter::on_records(GroupId group, const replica::Route& to, std::uint64_t question,
                                 RecordsFound found) {
    send_to_loop(
        to, wire::RecordsRead{group, to.address.loop, to.attachment, question, std::move(found)});
}

}  // namespace causeway::node
