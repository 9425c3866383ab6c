#include "cluster/members/founding.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway::node {
namespace {

constexpr MonoMs kFounderQueryIntervalMs = 100;
constexpr MonoMs kFounderAnswerTimeoutMs = 2'000;
// The wait for other founders is logged after this time. Nodes started together meet sooner.
constexpr MonoMs kLogWaitingAfterMs = 5'000;
constexpr MonoMs kLogWaitingAgainMs = 60'000;

}  // namespace

Founding::Founding(std::vector<Founder> founders, Core& core, Calls& calls, ControlGroup& group)
    : core_(core),
      calls_(calls),
      control_group_(group),
      next_log_line_at_(now() + kLogWaitingAfterMs) {
    for (Founder& founder : founders) {
        founders_.emplace(NodeId(founders_.size() + 1), std::move(founder));
    }
}

bool Founding::reported_no_cluster(NodeId id) const {
    const auto found = uuid_by_founder_without_cluster_.find(id);
    return id == core_.options().self ||
           (found != uuid_by_founder_without_cluster_.end() && found->second == core_.uuid_of(id));
}

bool Founding::must_wait_for_founders() const {
    return !knows_cluster() && !CAUSEWAY_BUG(kFoundBesideCluster) &&
           std::any_of(founders_.begin(), founders_.end(),
                       [this](const auto& founder) { return !reported_no_cluster(founder.first); });
}

void Founding::query_founders_if_due() {
    if (!must_wait_for_founders() || now() < next_founder_query_at_) {
        return;
    }
    next_founder_query_at_ = now() + kFounderQueryIntervalMs;
    for (const auto& [id, founder] : founders_) {
        if (reported_no_cluster(id) || !core_.hears(id)) {
            continue;
        }
        calls_.call(id, "state", "", kFounderAnswerTimeoutMs,
                    [this, id = id](bool ok, std::string_view body) {
                        if (ok) {
                            on_founder_control_state(id, body);
                        }
                    });
    }
}

void Founding::on_founder_control_state(NodeId from, std::string_view state) {
    control::Machine machine;
    if (!machine.restore(state)) {
        return;
    }
    if (machine.model().cluster_id.empty()) {
        uuid_by_founder_without_cluster_[from] = core_.uuid_of(from);
        founders_in_cluster_.erase(from);  // That founder's data directory was emptied too.
    } else {
        control_group_.adopt(std::move(machine));
    }
}

void Founding::send_cluster_exists(NodeId stranger) {
    calls_.call(stranger, std::string(kClusterExistsMethod), "", kFounderAnswerTimeoutMs,
                [](bool, std::string_view) {});
}

void Founding::on_cluster_exists(NodeId member) {
    if (!founders_.contains(member)) {
        return;
    }
    next_log_line_at_ = founders_in_cluster_.empty() ? 0 : next_log_line_at_;
    founders_in_cluster_.insert(member);
    uuid_by_founder_without_cluster_.erase(member);
}

std::string Founding::why_not_in_cluster() const {
    if (knows_cluster()) {
        return "";
    }
    const auto self = founders_.find(core_.options().self);
    if (is_rejected_by_cluster() && self != founders_.end()) {
        const std::string& name = self->second.name;
        return "this directory is empty, but the cluster exists: mount the volume, or repair this "
               "node by `causeway cluster repair " +
               name + "` on another; " + founders_.at(*founders_in_cluster_.begin()).name +
               " knows " + name + " by another data directory";
    }
    std::string missing;
    for (const auto& [id, founder] : founders_) {
        if (!reported_no_cluster(id) || !core_.hears(id)) {
            missing += (missing.empty() ? "" : " and ") + founder.name + " at " + founder.address;
        }
    }
    if (missing.empty()) {
        return "the cluster is not created yet: its founders have met, and elect a leader";
    }
    return "this node knows of no cluster, and waits for " + missing +
           ": a new cluster needs every node of cluster.nodes once; if this node has had data, "
           "mount its volume";
}

std::optional<std::string> Founding::problem_line_due_for_log() {
    if (knows_cluster() || now() < next_log_line_at_) {
        return std::nullopt;
    }
    next_log_line_at_ = now() + kLogWaitingAgainMs;
    return why_not_in_cluster();
}

}  // namespace causeway::node
