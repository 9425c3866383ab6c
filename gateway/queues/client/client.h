// What one loop does with queues, whichever protocol asks for it. Its owner drives the SetClient,
// and gives `polls` the notifications of Node::watch_queues().
#pragma once

#include "gateway/queues/client/calls.h"
#include "gateway/queues/client/catalog.h"
#include "gateway/queues/client/polls.h"
#include "gateway/queues/client/spreader.h"

namespace causeway::queues {

struct Client {
    // A Client watches the submitter's records and splits, and must live while that has events.
    explicit Client(SetClient& over) : sets(over), spreader(over.submitter) {
        sets.submitter.watch_splits([this](GroupId, GroupId) { polls.wake({}); });
        sets.submitter.records()->watch(
            [this](GroupId, const auto& keys) { catalog.on_changed(keys); });
    }
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    SetClient& sets;
    Calls calls{sets};
    Polls polls{calls};
    Catalog catalog{calls};
    Spreader spreader;
};

}  // namespace causeway::queues
