// What one loop does with queues, whichever protocol asks for it. Its owner gives `calls` the
// Submitter's events and a timer, and `polls` the news of Node::watch_queues().
#pragma once

#include <utility>

#include "gateway/clients/queues/calls.h"
#include "gateway/clients/queues/catalog.h"
#include "gateway/clients/queues/polls.h"

namespace causeway::queues {

struct Client {
    // It watches the submitter's records, and must live while that has events.
    Client(Submitter& submitter, Calls::Now now) : calls(submitter, std::move(now)) {
        submitter.records()->watch([this](GroupId, const auto& keys) { catalog.on_changed(keys); });
    }
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    Calls calls;
    Polls polls{calls};
    Catalog catalog{calls};
};

}  // namespace causeway::queues
