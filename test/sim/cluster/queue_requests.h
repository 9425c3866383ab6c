// How simulated apps reach queues: a request goes through gateway/queues/client of any gateway,
// and into the history with its answer.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/queue/command.h"
#include "core/queue/query.h"
#include "test/sim/cluster/device.h"
#include "test/sim/history/queue_operation.h"

namespace causeway::sim {

struct RequestTotals {
    std::array<std::uint64_t, kQueueKindNames.size()> done{};
    std::array<std::uint64_t, kQueueOutcomeNames.size()> outcomes{};
    std::uint64_t duplicates = 0;
    std::uint64_t dead_letters = 0;
    std::uint64_t to_other_sets = 0;
};

// The members behind the first are of no interest to the checker.
struct QueueRequest {
    std::vector<QueueOperation> operations;
    bool deduplicate = false;
    std::uint32_t max = 8;
    MonoMs wait_ms = 0;
    std::uint32_t rate_per_s = 0;
    mq::Settings settings{};
};

class QueueRequests {
public:
    QueueRequests(World& world, Fleet& fleet) : world_(world), fleet_(fleet) {}

    // `then` gets the operations as they were answered. Neither it nor `seen` is called if the
    // gateway dies.
    using Then = absl::AnyInvocable<void(const std::vector<QueueOperation>&)>;
    void ask(QueueRequest request, Then then = nullptr);
    void look(const std::string& queue, absl::AnyInvocable<void(std::vector<mq::View>)> seen);

    [[nodiscard]] std::vector<QueueOperation> history() const;
    [[nodiscard]] RequestTotals totals() const;
    [[nodiscard]] TimeUs last_answer() const { return last_answer_; }

private:
    void arrive(SimGateway& gateway, QueueRequest request, Then then);
    void submit(SimGateway& gateway, const QueueRequest& request, Then then);
    void answer(std::uint64_t request, std::vector<QueueOperation> heard, Then then);

    World& world_;
    Fleet& fleet_;
    std::vector<std::vector<QueueOperation>> requests_;  // by number - 1
    TimeUs last_answer_ = 0;
};

}  // namespace causeway::sim
