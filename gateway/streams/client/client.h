// What one loop does with streams, whichever protocol asks for it. Its owner drives the SetClient,
// and gives `news` what Node::watch_queues() tells.
#pragma once

#include "gateway/calls/notifications.h"
#include "gateway/streams/client/calls.h"
#include "gateway/streams/client/catalog.h"
#include "gateway/streams/client/fetches.h"
#include "gateway/streams/client/groups.h"

namespace causeway::partitions {

struct Client {
    // The client watches the submitter's records, and must live while the submitter has events.
    explicit Client(SetClient& over) : sets(over) {
        sets.submitter.records()->watch(
            [this](GroupId set, const auto& keys) { catalog.on_changed(set, keys); });
        sets.submitter.watch_splits([this](GroupId, GroupId) { news.wake({}); });
    }
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    SetClient& sets;
    Calls calls{sets};
    Notifications news;
    Catalog catalog{calls};
    Fetches fetches{calls, news};
    Groups groups{calls, news};
};

}  // namespace causeway::partitions
