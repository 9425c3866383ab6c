#include "cluster/members/calls.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/control/archives.h"

namespace causeway::node {

struct RelayedCall {
    NodeId to;
    std::string method;
    std::string body;
    MonoMs limit_ms = 0;
};

void fields(auto& a, flat::Is<RelayedCall> auto& v) {
    a.field(1, "to", v.to);
    a.field(2, "method", v.method);
    a.field(3, "body", v.body);
    a.field(4, "limit ms", v.limit_ms);
}

void Calls::call(NodeId to, std::string method, std::string body, MonoMs limit_ms, Done done) {
    if (const NodeId via = via_(to); via != to) {
        body = control::encode_tagged(RelayedCall{std::exchange(to, via),
                                                 std::exchange(method, kRelayMethod),
                                                 std::move(body), limit_ms});
    }
    const std::uint64_t id = next_++;
    pending_.emplace(id, Pending{to, clock_.mono_ms() + limit_ms, std::move(done)});
    ports_.send(to, wire::Call{id, std::move(method), std::move(body)});
}

void Calls::relay(std::string_view body, absl::FunctionRef<bool(NodeId)> hears, Done done) {
    constexpr std::size_t kPendingMax = 16'384;
    constexpr MonoMs kLimitMsMax = 60'000;
    RelayedCall asked;
    if (!control::read_tagged(body, asked) || !asked.to || asked.method == kRelayMethod) {
        done(false, "a malformed call to relay");
    } else if (!hears(asked.to) || pending_.size() >= kPendingMax) {
        done(false, "");
    } else {
        call(asked.to, std::move(asked.method), std::move(asked.body),
             std::min(asked.limit_ms, kLimitMsMax), std::move(done));
    }
}

void Calls::on_reply(NodeId from, const wire::Reply& reply) {
    const auto found = pending_.find(reply.id);
    if (found == pending_.end() || found->second.to != from) {
        return;  // it came too late
    }
    auto done = std::move(found->second.done);
    pending_.erase(found);
    done(reply.ok, reply.body);
}

template <typename Over>
void Calls::end_all(Over over) {
    std::vector<Done> ended;
    for (auto at = pending_.begin(); at != pending_.end();) {
        if (over(at->second)) {
            ended.push_back(std::move(at->second.done));
            at = pending_.erase(at);
        } else {
            ++at;
        }
    }
    for (Done& done : ended) {
        done(false, "");
    }
}

void Calls::on_disconnected(NodeId peer) {
    end_all([peer](const Pending& pending) { return pending.to == peer; });
}

void Calls::on_tick() {
    end_all([now = clock_.mono_ms()](const Pending& pending) { return pending.until <= now; });
}

}  // namespace causeway::node
