// What apps send by HTTP, on one loop: queues, fan-out topics, SQS, streams, shadows, commands and
// publishes. Made and destroyed while that loop does not run.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/io/timer.h"
#include "gateway/apps/messages_api.h"
#include "gateway/files/api/files_api.h"
#include "gateway/queues/api/queues_api.h"
#include "gateway/shadows/fleet_api.h"
#include "gateway/streams/api/streams_api.h"
#include "gateway/streams/client/client.h"

namespace causeway::api {

// What Apps depends on. Every part may be used on any loop, and outlives the loops' last turn.
struct AppParts {
    Authorizer& authorizer;
    const keyring::Keyring& keys;
    trace::Recorder* recorder = nullptr;  // null: nothing is traced
    std::function<std::shared_ptr<const rules::RuleSet>()> active_rules;
    // Node::watch_queues().
    std::function<void(io::Loop&, std::shared_ptr<const std::atomic<std::size_t>>,
                       absl::AnyInvocable<void(const std::vector<std::string>&)>)>
        watch_queues;
    CatalogueNow catalogue;
    DownloadAddress downloads;
    std::size_t body_bytes_max = SIZE_MAX;  // of a request, as in Routes::limit_bodies()
    std::shared_ptr<queues::ChangeCounts> changes = std::make_shared<queues::ChangeCounts>();
};

// The submitter's owner forwards its events here, and every result that is not the owner's own.
class Apps final : public SubmitterEvents {
public:
    // Effect: adds the apps' routes to `routes`, the table of this loop.
    Apps(io::Loop& loop, Submitter& submitter, const AppParts& parts, Routes& routes);

    [[nodiscard]] queues::Client& client() { return client_; }
    [[nodiscard]] partitions::Client& streams() { return streams_; }
    [[nodiscard]] FleetApi& fleet() { return fleet_; }
    // Effect: the long polls of HTTP are answered soon.
    void end_polls();

    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail) override;
    void on_result_lost(const CommandTag& tag, bool sent) override;
    void on_outputs(const StreamOutputs&) override {}
    void on_room() override;
    void on_home_lost(GroupId) override { on_room(); }

private:
    void end_turn();

    io::Loop& loop_;
    Submitter& submitter_;
    Marking marking_;
    SetClient sets_;
    queues::Client client_{sets_};
    partitions::Client streams_{sets_};
    QueuesApi queues_;
    StreamsApi streams_api_;
    FleetApi fleet_;
    FilesApi files_;
    MessagesApi messages_;
    io::Timer timer_;
    MonoMs timer_at_ = 0;
    io::TurnHook hook_;
};

}  // namespace causeway::api
