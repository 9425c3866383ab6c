#include "cluster/members/calls.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/control/fields.h"

namespace causeway::node {

void Calls::call(NodeId to, std::string method, std::string body, MonoMs limit_ms, Done done) {
    if (const NodeId via = via_(to); via != to) {
        control::FieldWriter out;
        out.number(1, std::exchange(to, via).value());
        out.text(2, std::exchange(method, kRelayMethod));
        out.text(3, body);
        out.number(4, limit_ms);
        body = out.take();
    }
    const std::uint64_t id = next_++;
    pending_.emplace(id, Pending{to, clock_.mono_ms() + limit_ms, std::move(done)});
    ports_.send(to, wire::Call{id, std::move(method), std::move(body)});
}

void Calls::relay(std::string_view body, absl::FunctionRef<bool(NodeId)> hears, Done done) {
    constexpr std::size_t kPendingMax = 16'384;
    constexpr MonoMs kLimitMsMax = 60'000;
    NodeId to;
    std::string_view method;
    std::string_view question;
    std::uint64_t limit_ms = 0;
    const bool sound = control::read_fields(body, nullptr, [&](const control::Field& field) {
        switch (field.tag) {
            case 1:
                return control::took(field.id(to));
            case 2:
                method = field.bytes;
                return control::Took::kYes;
            case 3:
                question = field.bytes;
                return control::Took::kYes;
            case 4:
                return control::took(field.number(limit_ms));
            default:
                return control::Took::kUnknown;
        }
    });
    if (!sound || !to || method == kRelayMethod) {
        done(false, "a malformed call to relay");
    } else if (!hears(to) || pending_.size() >= kPendingMax) {
        done(false, "");
    } else {
        call(to, std::string(method), std::string(question), std::min(limit_ms, kLimitMsMax),
             std::move(done));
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
