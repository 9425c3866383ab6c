// Sends the outputs of one apply thread to the gateway loops of this node and of others, and tells
// the lane what was applied. Apply thread; the batch reader also calls on_records().
#pragma once

#include <memory>

#include "cluster/node/batch_reader.h"
#include "cluster/node/gateway_loops.h"
#include "cluster/node/outgoing_frames.h"
#include "core/replica/set_state.h"

namespace causeway::node {

class SetOutputRouter final : public replica::SetSink {
public:
    // All arguments must outlive this object.
    SetOutputRouter(NodeId self, GatewayLoops& loops, OutgoingFrames& outgoing,
                    io::Mailbox<replica::Applied>& applied, StreamBatchReader& batches)
        : self_(self),
          gateway_loops_(loops),
          outgoing_frames_(outgoing),
          applied_results_(applied),
          batch_reader_(batches) {}

    void on_applied(replica::Applied& applied) override;
    void on_opened(GroupId group, const replica::Route& to,
                   const replica::OpenedStream& opened) override;
    void on_welcome(GroupId group, const replica::Route& to, std::uint64_t applied_seq) override;
    void on_refused(GroupId group, const replica::Route& to, replica::AttachRefusal why) override;
    void on_news(GroupId group, const replica::Route& to, Index upto,
                 std::shared_ptr<const StreamOutputs> outputs) override;
    void on_unlogged_news(GroupId group, const replica::Route& to, Index upto,
                          std::shared_ptr<const StreamOutputs> outputs) override;
    void on_records(GroupId group, const replica::Route& to, std::uint64_t question,
                    RecordsFound found) override;
    [[nodiscard]] bool reads_batches() const override { return true; }
    void on_read_plan(GroupId set, replica::ReadRecords& asked,
                      state::RecordReadPlan& plan) override {
        batch_reader_.queue_fetch(set, std::move(asked), std::move(plan));
    }
    [[nodiscard]] bool unlogged_waits(GroupId set) const override {
        return gateway_loops_.must_pause_qos0(set);
    }
    [[nodiscard]] bool entries_wait(GroupId set) const override {
        return gateway_loops_.largest_backlog_bytes(set) > NotificationBacklog::kPauseApplyBytes;
    }

private:
    template <typename Message>
    void send_to_loop(const replica::Route& to, Message message);

    NodeId self_;
    GatewayLoops& gateway_loops_;
    OutgoingFrames& outgoing_frames_;
    io::Mailbox<replica::Applied>& applied_results_;
    StreamBatchReader& batch_reader_;
};

}  // namespace causeway::node
