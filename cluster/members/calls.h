// Questions to other nodes and their answers (wire::Call, wire::Reply): each ends once, with an
// answer, when the connection it went by is lost, or after its time.
//
// A question to a node to which there is no link goes to another node, which relays it.
//
// Deterministic; core loop only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <absl/functional/any_invocable.h>
#include <absl/functional/function_ref.h>

#include "cluster/sets/ports.h"

namespace causeway::node {

inline constexpr std::string_view kRelayMethod = "relay";

class Calls {
public:
    // `ok` false: no answer, or the other node's refusal; then `body` is one line, which may be
    // empty when nothing came.
    using Done = absl::AnyInvocable<void(bool ok, std::string_view body)>;

    // Names the node that is sent what is meant for `to`, which is normally `to` itself.
    using Via = absl::AnyInvocable<NodeId(NodeId to)>;

    Calls(NodePorts& ports, Clock& clock, Via via)
        : ports_(ports), clock_(clock), via_(std::move(via)) {}

    // `done` is called later, never from within.
    void call(NodeId to, std::string method, std::string body, MonoMs limit_ms, Done done);

    // Effect: makes the call that `body`, of the method kRelayMethod, asks for. `done` is called
    // from within if that is malformed, if its node is not heard, or if too many calls wait.
    void relay(std::string_view body, absl::FunctionRef<bool(NodeId)> hears, Done done);

    [[nodiscard]] bool empty() const { return pending_.empty(); }

    void on_reply(NodeId from, const wire::Reply& reply);
    void on_disconnected(NodeId peer);
    void on_tick();

private:
    struct Pending {
        NodeId to;
        MonoMs until = 0;
        Done done;
    };
    template <typename Over>
    void end_all(Over over);

    NodePorts& ports_;
    Clock& clock_;
    Via via_;
    std::map<std::uint64_t, Pending> pending_;
    std::uint64_t next_ = 1;
};

}  // namespace causeway::node
