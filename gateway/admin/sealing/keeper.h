// Brings a cluster's secrets under the first key of its nodes (docs/decisions/0044-sealing.md).
// Every node has a keeper, which answers for it. That of the control group's leader also acts:
//
//   1. When all nodes have the same first key, it logs the agreement on it.
//   2. When all nodes seal with that key, it sweeps until a pass finds nothing to do.
//   3. It has every node scrub its disk up to where that pass has read.
//   4. It sweeps once more, for a value that was in flight, and logs that all is finished.
//
// Only the agreement is durable, so the next leader begins again at step 2.
//
// Admin loop. It must be destroyed after the node has stopped.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/io/timer.h"
#include "gateway/admin/api/nodes/questions.h"
#include "gateway/admin/sealing/progress.h"
#include "gateway/admin/sealing/sweep.h"
#include "gateway/http/routes.h"

namespace causeway::sealing {

class Keeper {
public:
    // Everything that is referred to here must outlive the Keeper.
    struct Parts {
        io::Loop& loop;
        node::Node& node;
        api::Routes& routes;
        api::Questions& questions;
        // Effect: what the program itself keeps of secrets is sealed with the agreed key.
        std::function<void()> seal_own_copies;
        std::function<std::vector<std::string>()> leftovers;  // as in NodeReport
        std::function<void(const std::string& line)> note;    // for the program's log
    };
    // Effect: answers GET /v1/sealing, and begins to work when the loop runs.
    explicit Keeper(Parts parts);

    // In the Prometheus text format.
    [[nodiscard]] std::string metrics() const;

private:
    // The work towards one agreement, on the leader.
    struct Round {
        keyring::Agreement agreement;
        std::vector<std::uint64_t> scrub_upto;       // empty: step 2
        std::map<GroupId, control::Members> groups;  // as they were when the scrub began
        std::vector<std::string> steps;
    };
    using Reports = std::vector<NodeReport>;

    [[nodiscard]] State own_state() const;
    void follow_agreement();
    void answer(std::string_view details, api::Questions::Reply reply);
    void ask(const std::vector<std::uint64_t>& scrub_upto, absl::AnyInvocable<void(Reports)> take);
    void show(io::HttpResponder responder);

    // look(), lead(), on_swept() and agree() end in rest(), so only one is in progress at a time.
    void look();
    void lead(const control::Model& stored, const Reports& nodes);
    void on_swept(const control::Model& stored, const Swept& swept);
    void agree(const control::Model& stored, const keyring::Agreement& agreement);
    void rest();
    void tell(const std::vector<std::string>& waits);

    Parts parts_;
    Sweep sweep_;
    io::Timer timer_;
    MonoMs started_at_;
    keyring::Agreement followed_;
    Round round_;
    std::vector<std::string> told_;
};

}  // namespace causeway::sealing
