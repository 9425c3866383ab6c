// The Router port: how the leader of a set asks the rules, before it proposes a publish, what else
// the log entry must hold. Implemented over rules/engine by the root; tests have their own. Called
// on the core loop of the set only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/message/command.h"

namespace causeway {

class Router {
public:
    virtual ~Router() = default;

    // Effect: appends to `outputs` the encoded RouteOutputs of every rule that fires for `publish`
    // (error actions included), and returns the version of the rule set that decided.
    virtual std::uint64_t route(const Publish& publish, SetMs now, std::string& outputs) = 0;

    // The same for an event, which no publish caused. Views of `event` live for the call.
    virtual std::uint64_t route_event(const Event& /*event*/, SetMs /*now*/,
                                      std::string& /*outputs*/) {
        return 0;
    }

    // The same for the rest of a rule with memory: an encoded keyed::DeferredRun.
    virtual std::uint64_t route_recall(std::string_view /*recall*/, SetMs /*now*/,
                                       std::string& /*outputs*/) {
        return 0;
    }

    // The same for a message that a redrive gives to its rule again. `original` is of parking.h,
    // and `body` is that of the parked message.
    virtual std::uint64_t route_again(std::string_view /*original*/, std::string_view /*body*/,
                                      SetMs /*now*/, std::string& /*outputs*/) {
        return 0;
    }

    // The set has refused a QoS 0 publish of this client, which gets no answer. A rule did that if
    // `outputs` are a rejection, and else there was no room for what had to be stored.
    virtual void note_refused_qos0(std::string_view /*client_id*/, std::string_view /*outputs*/,
                                   MonoMs /*now*/) {}
    // Nothing has taken this client's publish to a topic of another platform.
    virtual void note_unserved(std::string_view /*client_id*/, std::string_view /*topic*/,
                               MonoMs /*now*/) {}

    // Effect: outputs hold nothing of a level above this one, which is in force in the cluster.
    virtual void keep_to_level(std::uint32_t /*level*/) {}

    // The commands that declare the streams of the rule files, and a number that changes whenever
    // they may have. They are never older than the rules that have routed the last message.
    [[nodiscard]] virtual std::vector<std::string> declarations() const { return {}; }
    [[nodiscard]] virtual std::uint64_t generation() const { return 0; }
    // Some rules that it has used fill or declare a stream.
    [[nodiscard]] virtual bool has_streams() const { return false; }

    // The events that the rules ask for. Any thread.
    [[nodiscard]] virtual EventMask events() const { return 0; }

    // False: no rule has a topic of messages among its sources. Any thread.
    [[nodiscard]] virtual bool reads_messages() const { return true; }

    // False: no rule can match this topic; route() need not be called.
    [[nodiscard]] virtual bool interested(std::string_view topic) const = 0;
};

}  // namespace causeway
