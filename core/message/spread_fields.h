// The descriptions (core/base/flat.h) of what sets say about spread prefixes. For the codec of
// core/message and test/formats only.
#pragma once

#include "core/base/flat.h"
#include "core/message/spread.h"

namespace causeway {

void fields(auto& a, flat::Is<SpreadNotice> auto& v) {
    using Kind = SpreadNotice::Kind;
    a.fixed("kind (1 listed, 2 ready, 3 closing, 4 spread)", v.kind);
    a.check("1 to 4", v.kind >= Kind::kListed && v.kind <= Kind::kSpread);
    a.varint("place of the prefix in the list", v.place);
    a.string("prefix", v.prefix);
    a.list("refused publishes", v.refusals, flat::kAnyCount, [&](auto& one) {
        a.fixed("hash of client id and packet id", one.packet);
        a.fixed("hash of connection, topic and QoS", one.flow);
        a.fixed("hash of topic, QoS and body", one.content);
        a.boolean("a later one was accepted", one.overtaken);
    });
    a.list("sinks that wait for the owner", v.sinks, flat::kAnyCount);
}

void fields(auto& a, flat::Is<SpreadView> auto& v) {
    a.list("listed prefixes", v.listed, kSpreadPrefixesMax);
    a.varint("how many are spread", v.spread);
    a.string("what the next one waits for", v.waits_for);
    a.list("hints", v.hints, kSpreadViewHintsMax, [&](auto& hint) {
        a.string("filter", hint.filter);
        a.varint("filters that it stands for", hint.filters);
    });
}

}  // namespace causeway
