// A sink loop's access to the outboxes of one set. Answers come back as tasks of that loop.
#pragma once

#include "cluster/node/lane_host.h"
#include "core/message/outbox.h"

namespace causeway::node {

class LaneOutbox final : public Outbox {
public:
    LaneOutbox(io::Loop& loop, LaneHost& host, GroupId set)
        : sink_loop_(loop), lane_host_(host), set_(set) {}

    void read(std::string_view sink, std::uint64_t after, std::uint64_t bytes_max,
              Take take) override;
    void done(std::string_view sink, std::uint64_t number, bool delivered, std::string_view reason,
              std::string_view dead_letter) override;
    void park(std::string_view sink, std::uint64_t number, std::string_view reason,
              std::string_view dead_letter) override;
    void let_overtake(std::string_view sink, std::uint64_t number) override;
    void delivered(std::string_view sink, std::uint64_t first, std::uint64_t last) override;
    void on_ready(absl::AnyInvocable<void(std::string_view)> ready) override;
    void on_role(absl::AnyInvocable<void(bool)> changed) override;

private:
    io::Loop& sink_loop_;
    LaneHost& lane_host_;
    GroupId set_;
};

}  // namespace causeway::node
