// A way of its own into the sets, for background work that does not use the API's. It belongs to
// one loop. Destroy it after the node has stopped.
#pragma once

#include <algorithm>
#include <memory>
#include <string_view>

#include "cluster/node/node.h"
#include "core/io/timer.h"
#include "gateway/calls/set_client.h"

namespace causeway::api {

class SetLink final : public SubmitterEvents {
public:
    SetLink(io::Loop& loop, node::Node& node)
        : link_(node.link(loop, *this)),
          sets_(*link_, [&loop] { return loop.now_ms(); }),
          timer_(loop, [this] { sets_.on_timer(); }),
          hook_(loop.at_turn_end([this] { end_turn(); })) {}

    [[nodiscard]] SetClient& sets() { return sets_; }
    [[nodiscard]] Submitter& submitter() const { return *link_; }

    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail) override {
        sets_.on_result(tag, code, detail);
    }
    void on_result_lost(const CommandTag& tag, bool sent) override {
        sets_.on_result_lost(tag, sent);
    }
    void on_outputs(const StreamOutputs&) override {}
    void on_room() override { sets_.on_room(); }
    void on_home_lost(GroupId) override { sets_.on_room(); }

private:
    void end_turn() {
        link_->flush();
        if (const MonoMs at = sets_.deadline(); at != 0) {
            timer_.start(at - std::min(at, sets_.now()));
        }
    }

    std::unique_ptr<Submitter> link_;
    SetClient sets_;
    io::Timer timer_;
    io::TurnHook hook_;
};

}  // namespace causeway::api
