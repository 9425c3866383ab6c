// What one loop does with queues, whichever protocol asks for it. Its owner gives `calls` the
// Submitter's events and a timer, and `polls` the news of Node::watch_queues().
#pragma once

#include <utility>

#include "gateway/queues/client/calls.h"
#include "gateway/queues/client/catalog.h"
#include "gateway/queues/client/polls.h"
#include "gateway/queues/client/spreader.h"

namespace causeway::queues {

struct Client {
    // It watches the submitter's records and splits, and must live while that has events.
    Client(Submitter& submitter, Calls::Now now)
        : calls(submitter, std::move(now)), spreader(submitter) {
        submitter.watch_splits([this](GroupId, GroupId) { polls.wake({}); });
        submitter.records()->watch([this](GroupId, const auto& keys) { catalog.on_changed(keys); });
    }
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    Calls calls;
    Polls polls{calls};
    Catalog catalog{calls};
    Spreader spreader;
};

}  // namespace causeway::queues
