#include "cluster/members/founding.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway::node {
namespace {

constexpr MonoMs kAskFoundersMs = 100;
constexpr MonoMs kFounderAnswerMs = 2'000;
// Nodes that are started together have met by then.
constexpr MonoMs kTellOfWaitingMs = 5'000;
constexpr MonoMs kTellOfFoundingAgainMs = 60'000;

}  // namespace

Founding::Founding(std::vector<Founder> founders, Core& core, Calls& calls, ControlGroup& group)
    : core_(core), calls_(calls), group_(group), tell_at_(now() + kTellOfWaitingMs) {
    for (Founder& founder : founders) {
        founders_.emplace(NodeId(founders_.size() + 1), std::move(founder));
    }
}

bool Founding::has_agreed(NodeId id) const {
    const auto found = agreed_.find(id);
    return id == core_.options().self ||
           (found != agreed_.end() && found->second == core_.uuid_of(id));
}

bool Founding::waits() const {
    return !knows_cluster() && !CAUSEWAY_BUG(kFoundBesideCluster) &&
           std::any_of(founders_.begin(), founders_.end(),
                       [this](const auto& founder) { return !has_agreed(founder.first); });
}

void Founding::tick() {
    if (!waits() || now() < ask_at_) {
        return;
    }
    ask_at_ = now() + kAskFoundersMs;
    for (const auto& [id, founder] : founders_) {
        if (has_agreed(id) || !core_.hears(id)) {
            continue;
        }
        calls_.call(id, "state", "", kFounderAnswerMs,
                    [this, id = id](bool ok, std::string_view body) {
                        if (ok) {
                            on_state(id, body);
                        }
                    });
    }
}

void Founding::on_state(NodeId from, std::string_view state) {
    control::Machine machine;
    if (!machine.restore(state)) {
        return;
    }
    if (machine.model().cluster_id.empty()) {
        agreed_[from] = core_.uuid_of(from);
        members_.erase(from);  // it was emptied too
    } else {
        group_.adopt(std::move(machine));
    }
}

void Founding::tell_exists(NodeId stranger) {
    calls_.call(stranger, std::string(kExistsMethod), "", kFounderAnswerMs,
                [](bool, std::string_view) {});
}

void Founding::on_exists(NodeId member) {
    if (!founders_.contains(member)) {
        return;
    }
    tell_at_ = members_.empty() ? 0 : tell_at_;
    members_.insert(member);
    agreed_.erase(member);
}

std::string Founding::problem() const {
    if (knows_cluster()) {
        return "";
    }
    const auto self = founders_.find(core_.options().self);
    if (is_too_late() && self != founders_.end()) {
        const std::string& name = self->second.name;
        return "this directory is empty, but the cluster exists: mount the volume, or repair this "
               "node by `causeway cluster repair " +
               name + "` on another; " + founders_.at(*members_.begin()).name + " knows " + name +
               " by another data directory";
    }
    std::string missing;
    for (const auto& [id, founder] : founders_) {
        if (!has_agreed(id) || !core_.hears(id)) {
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

std::optional<std::string> Founding::line() {
    if (knows_cluster() || now() < tell_at_) {
        return std::nullopt;
    }
    tell_at_ = now() + kTellOfFoundingAgainMs;
    return problem();
}

}  // namespace causeway::node
