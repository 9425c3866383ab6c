// What one loop does with streams, whichever protocol asks for it. Its owner drives the calls of
// queues underneath, and gives `news` what Node::watch_queues() tells.
#pragma once

#include "gateway/calls/news.h"
#include "gateway/streams/client/calls.h"
#include "gateway/streams/client/catalog.h"
#include "gateway/streams/client/fetches.h"
#include "gateway/streams/client/groups.h"

namespace causeway::partitions {

struct Client {
    // It watches the submitter's records, and must live while that has events.
    Client(Submitter& submitter, queues::Calls& underneath) : calls(submitter, underneath) {
        submitter.records()->watch(
            [this](GroupId set, const auto& keys) { catalog.on_changed(set, keys); });
        submitter.watch_splits([this, &underneath](GroupId parent, GroupId /*child*/) {
            underneath.follow_slots(parent);
            news.wake({});
        });
    }
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    Calls calls;
    News news;
    Catalog catalog{calls};
    Fetches fetches{calls, news};
    Groups groups{calls, news};
};

}  // namespace causeway::partitions
