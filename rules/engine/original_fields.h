// The description (core/base/flat.h) of an original: docs/formats/rule-state.md. For its codec and
// test/formats only.
#pragma once

#include "core/base/flat.h"
#include "core/queue/parking.h"
#include "rules/engine/original.h"

namespace causeway::rules {

void fields(auto& a, flat::Is<Original> auto& v) {
    a.constant("mark", kOriginalMark);
    a.string("rule", v.rule);
    a.list("hashes of its actions' kinds and targets", v.owed.names, flat::kAnyCount);
    a.list("what is owed (none: everything)", v.owed.ranges, flat::kAnyCount, [&](auto& range) {
        a.varint("first element", range.first);
        a.varint("last element", range.last);
        a.varint("a bit for each action", range.actions);
    });
    a.fixed("XXH3 of the JSON of the array of FOREACH (0: none)", v.owed.array);
    a.string("topic", v.message.topic);
    a.string("client id", v.message.client_id);
    a.string("kept message", v.message.encoded_for_rules);
    a.boolean("that has the payload", v.has_payload);
    a.string("recall without its message", v.recall);
    a.trailing("it was rejected or came by Basic Ingest", v.rejected || v.names_its_rule, [&] {
        a.boolean("rejected", v.rejected);
        a.boolean("it came by Basic Ingest", v.names_its_rule);
    });
}

}  // namespace causeway::rules
