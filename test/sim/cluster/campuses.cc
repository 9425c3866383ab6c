#include "test/sim/cluster/campuses.h"

#include <utility>

#include <absl/strings/str_cat.h>

#include "cluster/campus/roles.h"
#include "cluster/control/campus.h"

namespace causeway::sim {

using campus::RequestKind;
using campus::Role;

class Campuses::End final : public CampusEnd {
public:
    End(Campuses& both, std::size_t side, campus::Options options)
        : both_(both), side_(side), options_(std::move(options)) {
        options_.name = options_.server_reference = absl::StrCat("campus", side);
    }

    [[nodiscard]] const campus::Options& options() const override { return options_; }
    [[nodiscard]] bool has_room() const override { return both_.healed_; }
    void call_other_campus(const campus::Request& request,
                           campus::AnswerCallback answered) override {
        both_.link_.call(1 - side_, request, std::move(answered));
    }
    void committed(GroupId set, Index index) override { both_.check_.committed(side_, set, index); }
    void applying(GroupId set, const std::vector<raft::Entry>& entries, bool serving) override {
        both_.check_.applying(side_, set, entries, serving);
    }
    void founded(GroupId set, const MemoryKv& kv) override { both_.check_.founded(side_, set, kv); }

private:
    Campuses& both_;
    std::size_t side_;
    campus::Options options_;
};

Campuses::Campuses(World& world, Fleet& fleet, Workload workload) : world_(world), fleet_(fleet) {
    Random& random = world.random;
    campus::Options options;
    options.session_grace_ms = random.below(6'000);
    options.cut_request_interval_ms = random.chance(1, 3) ? options.cut_request_interval_ms : 150;
    options.piece_bytes = random.between(2'000, 8'000);
    for (std::size_t side = 0; side < ends_.size(); ++side) {
        ends_.at(side) = std::make_unique<End>(*this, side, options);
    }
    if (workload == Workload::kFull && random.chance(1, 2)) {
        force_at_ = random.between(6 * kSecond, 14 * kSecond);
    }
    link_.on_answer = [this](std::size_t from, const campus::Request& request,
                             const std::string& answer) {
        campus::Heartbeat word;
        if (request.kind == RequestKind::kHeartbeat && decode(answer, word) &&
            word.role == Role::kFirst && !word.offered_or_held_cut.sets.empty()) {
            check_.cut(from, word.offered_or_held_cut);
        }
    };
}

Campuses::~Campuses() = default;

CampusEnd& Campuses::end(std::size_t side) { return *ends_.at(side); }

void Campuses::join(SimCluster& first, SimCluster& second) {
    sides_ = {&first, &second};
    link_.join(first, second);
    first.checker.other_campus = &second.checker;
    check_.watch(0, first.truth());
    check_.watch(1, second.truth());
}

void Campuses::start() {
    sides_[1]->people.start();
    for (SimCluster* side : sides_) {
        side->faults.start_after(world_.delay(kSecond, 6 * kSecond));
    }
    world_.after(world_.delay(500 * kMs, 3 * kSecond), [this] { act(); });
}

void Campuses::heal() {
    healed_ = true;
    promotes_until_ = 0;
    link_.heal();
    for (SimCluster* side : sides_) {
        side->faults.put_clocks_right();
    }
}

std::size_t Campuses::serving_side() const {
    for (const std::size_t side : {served_, 1 - served_}) {
        const Role role = campus(side).role;
        const control::Campus& other = campus(1 - side);
        if ((role == Role::kFirst || role == Role::kPromoting) &&
            (other.role == Role::kSecond || campus(side).generation >= other.generation)) {
            return side;
        }
    }
    return served_;
}

// No device goes back to an old campus that still serves. They would disagree on packet ids.
SimCluster& Campuses::pick() {
    const std::size_t other = 1 - serving_side();
    const bool strays = paired_ && !control::serves(campus(other)) && world_.random.chance(1, 6);
    return *sides_.at(strays ? other : 1 - other);
}

CampusTotals Campuses::totals() const {
    CampusTotals totals = totals_;
    totals.runs = 1;
    return totals;
}

// The old campus needs empty directories if it has split, or has got its first rules, behind the
// cut.
bool Campuses::cannot_follow() const {
    const control::Model& first = serving().truth();
    campus::Heartbeat word{.sets = {control::founding_sets(first)},
                           .nodes_read_own_rule_folders = first.active_rules == 0};
    for (const GroupId set : first.slots.sets()) {
        word.offered_or_held_cut.sets.push_back(
            {set, {}, control::first_slot_of(first.slots, set)});
    }
    return exported_ &&
           !campus::incompatibility_reason(sides_.at(1 - serving_side())->truth(), word).empty();
}

std::string Campuses::unfinished() const {
    const control::Campus& first = campus(serving_side());
    const control::Campus& second = campus(1 - serving_side());
    std::string missing;
    if (first.role != Role::kFirst || control::is_growing(serving().truth())) {
        missing = "no campus is at rest as the first";
    } else if (forces() && (!fleet_.went_back || world_.now() < promotes_until_)) {
        missing = "the second campus is not promoted";
    } else if (cannot_follow()) {
        return "";
    } else if (second.role != Role::kSecond || second.cut.era != first.era ||
               second.cut.sets.size() != serving().truth().sets) {
        missing = "the second campus does not catch up";
    } else if (totals_.runs_switched == 0 || generation_ != first.generation) {
        missing = "the campuses do not switch";
    }
    return missing.empty() ? ""
                           : absl::StrCat(missing, " (", campus::name_of(campus(0).role), " and ",
                                          campus::name_of(campus(1).role), ")");
}

void Campuses::ask(std::size_t side, campus::Request request, campus::AnswerCallback answered) {
    const RequestKind step = request.kind;
    sides_.at(side)->faults.any_node().ask_campus(
        std::move(request),
        [this, side, step, then = std::move(answered)](Result<std::string> answer) mutable {
            world_.note(absl::StrCat("campus ", side, " answers step ", static_cast<int>(step),
                                     ": ", answer ? "yes" : answer.error().message));
            if (then) {
                then(std::move(answer));
            }
        });
}

void Campuses::note_generation() {
    const std::size_t side = serving_side();
    const control::Campus& first = campus(side);
    if (first.role != Role::kFirst || first.generation == generation_) {
        return;
    }
    if (!first.forced && side == served_) {
        ++totals_.given_up;
    } else if (!first.forced) {
        totals_.runs_switched = 1;
        totals_.switches_amid_faults += healed_ ? 0 : 1;
    }
    generation_ = first.generation;
    served_ = side;
}

void Campuses::act() {
    world_.after(world_.delay(50 * kMs, 600 * kMs), [this] { act(); });
    Random& random = world_.random;
    note_generation();
    paired_ = paired_ || campus(1).role == Role::kSecond;
    const std::size_t second = 1 - serving_side();
    const bool at_rest = campus(second).role == Role::kSecond &&
                         campus(1 - second).role == Role::kFirst && campus(second).cut.era != 0;
    if (campus(1).role == Role::kAlone) {
        ask(1, {.kind = RequestKind::kFollow, .may_discard_or_is_first_page = true});
    } else if (campus::is_superseded(campus(second).role, campus(second).cause)) {
        export_from(second);
    } else if (forces() && world_.now() >= force_at_ && !fleet_.went_back && at_rest) {
        force();
    } else if (world_.now() < promotes_until_) {
        ask(promoted_, {.kind = RequestKind::kPromote});
    } else if (healed_ ? totals_.runs_switched == 0 && at_rest : random.chance(1, 8)) {
        begin_switch(random.below(2));
    }
    if (!healed_ && random.chance(1, 40)) {
        cut_link(world_.delay(50 * kMs, 8 * kSecond));
    } else if (!healed_ && random.chance(1, 3)) {
        depose_unawares();
    }
}

void Campuses::begin_switch(std::size_t side) {
    ask(side, {.kind = RequestKind::kSwitch}, [this](const Result<std::string>& begun) {
        if (!begun || !world_.random.chance(1, 3)) {
            return;
        }
        world_.after(world_.random.below(600 * kMs), [this] {
            const std::uint64_t fault = healed_ ? 9 : world_.random.below(5);
            if (fault == 0) {
                cut_link(world_.random.between(9 * kSecond, 12 * kSecond));
            } else if (fault == 1) {
                power_failure(0, world_.delay(100 * kMs, 3 * kSecond));
                power_failure(1, world_.delay(100 * kMs, 3 * kSecond));
            } else if (fault < 5) {
                Faults& faults = sides_.at(world_.random.below(2))->faults;
                SimNode* coordinator = faults.leader(control::kControlGroup);
                faults.strike(coordinator != nullptr ? *coordinator : faults.any_node());
            }
        });
    });
}

void Campuses::force() {
    fleet_.went_back = true;
    ++totals_.forced;
    const TimeUs span = world_.random.between(5 * kSecond, 10 * kSecond);
    const std::size_t first = serving_side();
    promoted_ = 1 - first;
    promotes_until_ = world_.now() + span;
    cut_link(span);
    if (world_.random.chance(1, 2)) {
        world_.after(world_.random.below(kSecond), [this, first, span] {
            if (!healed_) {
                power_failure(first, span);
            }
        });
    }
}

void Campuses::export_from(std::size_t side) {
    if (exported_) {
        ask(side, {.kind = RequestKind::kFollow, .may_discard_or_is_first_page = true});
        return;
    }
    if (asked_at_ != 0 && world_.now() - asked_at_ < 3 * kSecond) {
        return;
    }
    campus::Request request{.kind = RequestKind::kExport};
    if (!pages_.empty()) {
        request.set =
            pages_.back().next_page_after_index ? pages_.back().set : pages_.back().set.next();
        request.after_index = pages_.back().next_page_after_index;
    }
    asked_at_ = world_.now();
    ask(side, request, [this, side, have = pages_.size()](const Result<std::string>& answer) {
        const Result<campus::TailPage> page = campus::decode_answer<campus::TailPage>(answer);
        if (have != pages_.size()) {
            return;
        }
        asked_at_ = 0;
        if (page) {
            pages_.push_back(*page);
            exported_ = !page->set;
            exported_ ? check_.exported(side, pages_, fleet_.history) : export_from(side);
        }
    });
}

void Campuses::cut_link(TimeUs span) {
    ++totals_.link_cuts;
    world_.note(absl::StrCat("the link between the campuses is cut for ", span / kMs, " ms"));
    link_.cut(span);
}

void Campuses::power_failure(std::size_t side, TimeUs span) {
    world_.note(absl::StrCat("campus ", side, " loses power"));
    for (SimNode* node : sides_.at(side)->nodes) {
        node->crash(true);
        world_.after(span, [node] {
            if (!node->damaged()) {
                node->start();
            }
        });
    }
}

// A set that the coordinator's node leads elects another leader, and that node hears of it late.
void Campuses::depose_unawares() {
    constexpr TimeUs kUnaware = 900 * kMs;
    SimCluster& cluster = serving();
    const SimNode* coordinator = cluster.faults.leader(control::kControlGroup);
    const GroupId set = world_.any_of(cluster.around.sets());
    const NodeId heir = cluster.faults.any_node().id();
    if (coordinator == nullptr || coordinator != cluster.faults.leader(set) ||
        coordinator->id() == heir) {
        return;
    }
    const NodeId old = coordinator->id();
    cluster.network.deafen(old, set, kUnaware);
    cluster.network.slow(heir, old, kUnaware);
    world_.after(kUnaware, [&cluster, heir, old] { cluster.network.slow(heir, old, 0); });
}

}  // namespace causeway::sim
