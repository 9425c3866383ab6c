#include "cluster/campus/follower.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/campus/content.h"
#include "cluster/campus/roles.h"
#include "cluster/control/campus.h"

namespace causeway::campus {

void Follower::on_answer(const Heartbeat& first, std::uint64_t asked_ms) {
    if (round_) {
        return;
    }
    if (std::string why = following_obstacle(site_.model(), first); !why.empty()) {
        trouble_ = std::move(why);
    } else if (first.cut.sets.empty() || first.cut.era != first.era) {
        trouble_ =
            first.progress.trouble.empty() ? trouble_ : first.name + ": " + first.progress.trouble;
    } else if (Result<Round> round = plan_round(first, asked_ms)) {
        round_ = std::move(*round);
    } else {
        trouble_ = round.error().message;
    }
}

Result<Follower::Round> Follower::plan_round(const Heartbeat& first, std::uint64_t asked_ms) const {
    Round round{.cut = first.cut, .origin = first.origin, .digest = first.digest};
    round.cut.seen_ms = asked_ms;
    round.is_last = first.role == Role::kSealed;
    // After an aborted switch, the old era is first copied up to its seal from the same logs.
    const Cut& held = site_.campus().cut;
    if (first.origin.campus == first.name && first.origin.era == held.era &&
        held.era != unreachable_era_ && !is_same_instant(held, first.origin)) {
        round.cut = first.origin;
        round.cut.seen_ms = held.seen_ms;
        round.era_is_over = true;
        round.is_last = false;
        for (control::SetInCut& set : round.cut.sets) {
            const control::SetInCut* now = control::find_set(first.cut, set.set);
            set.node = now == nullptr ? set.node : now->node;
        }
    }
    if (first.digest == digest_) {
        return round;
    }
    control::Machine content;
    if (!content.restore(first.content)) {
        return fail("the rules and documents of " + first.name + " cannot be read");
    }
    if (const std::string lack = site_.ports.missing_sealing_keys(content.model()); !lack.empty()) {
        return fail(first.name + " " + lack);
    }
    round.adoptions = adoptions(site_.model(), content.model());
    return round;
}

void Follower::tick() {
    if (!round_ || round_->stage == Round::Stage::kWaiting) {
        return;
    }
    if (round_->stage == Round::Stage::kAdopting) {
        adopt_next();
        return;
    }
    if (!create_new_sets()) {
        return;
    }
    switch (copier_.stage_up_to(round_->cut, round_->origin, !round_->era_is_over)) {
        case Copier::Progress::kUnderWay:
            break;
        case Copier::Progress::kReached:
            adopt_next();
            break;
        case Copier::Progress::kPassed:
            unreachable_era_ = round_->era_is_over ? round_->cut.era : unreachable_era_;
            end_round("");
            break;
        case Copier::Progress::kFailed:
            end_round(copier_.fault());
            break;
    }
}

// If the node that was to create a set was removed before it became a voter, this node takes over.
std::vector<control::Newcomer> Follower::sets_to_create() const {
    const control::Model& model = site_.model();
    std::vector<control::Newcomer> all = model.campus.newcomers;
    const NodeId self = site_.core.options().self;
    for (control::Newcomer& one : all) {
        const bool lost =
            !model.nodes.contains(one.founder) && model.groups.at(one.set).voters.empty();
        one.founder = lost ? self : one.founder;
    }
    for (const control::SetInCut& set : round_->cut.sets) {
        if (!model.groups.contains(set.set)) {
            all.push_back({set.set, self});
        }
    }
    return all;
}

bool Follower::create_new_sets() {
    constexpr MonoMs kCreateAgainMs = 250;
    if (std::vector<control::Newcomer> wanted = sets_to_create();
        wanted != site_.campus().newcomers) {
        if (changes_.idle()) {
            changes_.add([all = std::move(wanted)](control::Campus& own) {
                own.newcomers = own.role == Role::kSecond ? all : own.newcomers;
                return Result<>();
            });
        }
        return false;
    }
    const bool due = site_.now() - founded_at_ >= kCreateAgainMs;
    founded_at_ = due ? site_.now() : founded_at_;
    bool all = true;
    for (const control::Newcomer& one : site_.campus().newcomers) {
        const bool recorded = !site_.model().groups.at(one.set).voters.empty();
        all = all && recorded;
        if (due && !recorded) {
            site_.ask({.step = Step::kFound, .node = one.founder, .set = one.set}, kCreateAgainMs,
                      [](const Result<std::string>&) {});
        }
    }
    return all;
}

void Follower::adopt_next() {
    round_->stage = Round::Stage::kWaiting;
    if (round_->adoptions.empty()) {
        digest_ = round_->digest;
        record_cut();
        return;
    }
    digest_ = 0;
    const control::Adopt next = std::move(round_->adoptions.front());
    round_->adoptions.pop_front();
    site_.control.group().propose(
        next, guard_([this](const std::optional<control::Outcome>& outcome) {
            if (outcome && outcome->code == control::Code::kOk) {
                round_->stage = Round::Stage::kAdopting;
            } else {
                end_round(outcome ? "a rule or document cannot be taken over: " +
                                        std::string(control::text_of(outcome->code))
                                  : "");
            }
        }));
}

// The cuts of an idle first campus differ only in their time, so they are recorded less often.
void Follower::record_cut() {
    constexpr std::uint64_t kRecordIdleMs = 10'000;
    auto edit = [&site = site_, round = *round_](control::Campus& own) {
        const bool takes_over = round.is_last && own.refused != round.cut.era;
        if (own.role != Role::kSecond || (!takes_over && is_same_instant(own.cut, round.cut) &&
                                          round.cut.at_ms - own.cut.at_ms < kRecordIdleMs)) {
            return Result<>();
        }
        own.cut = round.cut;
        own.follows = round.era_is_over ? own.follows : round.cut.era;
        own.generation = std::max(own.generation, round.cut.generation);
        if (takes_over) {
            own.grace_ms = site.options.grace_ms;
            promote(false, site.random.next() | 1U, own);
        }
        return Result<>();
    };
    changes_.add(std::move(edit), guard_([this](const Result<>& recorded) {
                     confirmed_ = round_->cut;
                     end_round(recorded ? "" : recorded.error().message);
                 }));
}

void Follower::end_round(const std::string& trouble) {
    round_.reset();
    trouble_ = trouble;
}

Cut Follower::cut() const {
    const Cut& recorded = site_.campus().cut;
    return is_same_instant(confirmed_, recorded) ? confirmed_ : recorded;
}

void Follower::describe(Heartbeat& own) const {
    own.cut = cut();
    own.digest = digest_;
    own.progress.lag_ms = own.wall_ms - std::min(own.wall_ms, own.cut.seen_ms);
    own.progress.doing = copier_.progress_text();
    own.progress.trouble = own.progress.trouble.empty() ? trouble_ : own.progress.trouble;
}

}  // namespace causeway::campus
