#include "cluster/campus/follower.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/campus/content.h"
#include "cluster/campus/roles.h"
#include "cluster/control/campus.h"

namespace causeway::campus {

void Follower::on_heartbeat_reply(const Heartbeat& first, std::uint64_t asked_ms) {
    if (current_round_) {
        return;
    }
    if (std::string why = following_obstacle(context_.model(), first); !why.empty()) {
        last_round_error_ = std::move(why);
    } else if (first.offered_or_held_cut.sets.empty() ||
               first.offered_or_held_cut.era != first.era) {
        last_round_error_ = first.progress.obstacle.empty()
                                ? last_round_error_
                                : first.name + ": " + first.progress.obstacle;
    } else if (Result<ReplicationRound> round = plan_round(first, asked_ms)) {
        current_round_ = std::move(*round);
    } else {
        last_round_error_ = round.error().message;
    }
}

Result<Follower::ReplicationRound> Follower::plan_round(const Heartbeat& first,
                                                        std::uint64_t asked_ms) const {
    ReplicationRound round{.target_cut = first.offered_or_held_cut,
                           .era_origin_cut = first.era_origin_cut,
                           .rules_digest = first.rules_digest};
    round.target_cut.seen_ms = asked_ms;
    round.is_last_before_seal = first.role == Role::kSealed;
    // After an aborted switch, the old era is first copied up to its seal from the same logs.
    const Cut& held = context_.campus().cut;
    if (first.era_origin_cut.campus == first.name && first.era_origin_cut.era == held.era &&
        held.era != era_needing_full_copy_ &&
        !cuts_end_at_same_entries(held, first.era_origin_cut)) {
        round.target_cut = first.era_origin_cut;
        round.target_cut.seen_ms = held.seen_ms;
        round.era_is_over = true;
        round.is_last_before_seal = false;
        for (control::SetInCut& set : round.target_cut.sets) {
            const control::SetInCut* now = control::find_set(first.offered_or_held_cut, set.set);
            set.node = now == nullptr ? set.node : now->node;
        }
    }
    if (first.rules_digest == copied_rules_and_documents_digest_) {
        return round;
    }
    control::Machine content;
    if (!content.restore(first.control_snapshot)) {
        return fail("the rules and documents of " + first.name + " cannot be read");
    }
    if (const std::string lack = context_.ports.missing_sealing_keys(content.model());
        !lack.empty()) {
        return fail(first.name + " " + lack);
    }
    round.pending_rule_and_document_copies =
        commands_to_copy_rules_and_documents(context_.model(), content.model());
    return round;
}

void Follower::tick() {
    if (!current_round_ || current_round_->stage == ReplicationRound::Stage::kWaiting) {
        return;
    }
    if (current_round_->stage == ReplicationRound::Stage::kAdopting) {
        propose_next_rule_or_document_copy();
        return;
    }
    if (!create_new_sets()) {
        return;
    }
    switch (set_log_copier_.copy_entries_up_to_cut(
        current_round_->target_cut, current_round_->era_origin_cut, !current_round_->era_is_over)) {
        case SetLogCopier::Progress::kUnderWay:
            break;
        case SetLogCopier::Progress::kAllSetsAtCut:
            propose_next_rule_or_document_copy();
            break;
        case SetLogCopier::Progress::kSetIsBeyondCut:
            era_needing_full_copy_ = current_round_->era_is_over ? current_round_->target_cut.era
                                                                 : era_needing_full_copy_;
            end_round("");
            break;
        case SetLogCopier::Progress::kFailed:
            end_round(set_log_copier_.last_error());
            break;
    }
}

// If the node that was to create a set was removed before it became a voter, this node takes over.
std::vector<control::Newcomer> Follower::sets_missing_locally() const {
    const control::Model& model = context_.model();
    std::vector<control::Newcomer> all = model.campus.newcomers;
    const NodeId self = context_.core.options().self;
    for (control::Newcomer& one : all) {
        const bool lost =
            !model.nodes.contains(one.founder) && model.groups.at(one.set).voters.empty();
        one.founder = lost ? self : one.founder;
    }
    for (const control::SetInCut& set : current_round_->target_cut.sets) {
        if (!model.groups.contains(set.set)) {
            all.push_back({set.set, self});
        }
    }
    return all;
}

bool Follower::create_new_sets() {
    constexpr MonoMs kCreateAgainMs = 250;
    if (std::vector<control::Newcomer> wanted = sets_missing_locally();
        wanted != context_.campus().newcomers) {
        if (state_proposer_.has_no_pending_changes()) {
            state_proposer_.enqueue_change([all = std::move(wanted)](control::Campus& own) {
                own.newcomers = own.role == Role::kSecond ? all : own.newcomers;
                return Result<>();
            });
        }
        return false;
    }
    const bool due = context_.now() - set_creation_requested_at_ >= kCreateAgainMs;
    set_creation_requested_at_ = due ? context_.now() : set_creation_requested_at_;
    bool all = true;
    for (const control::Newcomer& one : context_.campus().newcomers) {
        const bool recorded = !context_.model().groups.at(one.set).voters.empty();
        all = all && recorded;
        if (due && !recorded) {
            context_.send_to_node(
                {.kind = RequestKind::kFound, .target_node = one.founder, .set = one.set},
                kCreateAgainMs, [](const Result<std::string>&) {});
        }
    }
    return all;
}

void Follower::propose_next_rule_or_document_copy() {
    current_round_->stage = ReplicationRound::Stage::kWaiting;
    if (current_round_->pending_rule_and_document_copies.empty()) {
        copied_rules_and_documents_digest_ = current_round_->rules_digest;
        record_cut_in_control_group();
        return;
    }
    copied_rules_and_documents_digest_ = 0;
    const control::Adopt next = std::move(current_round_->pending_rule_and_document_copies.front());
    current_round_->pending_rule_and_document_copies.pop_front();
    context_.control.group().propose(
        next, callback_guard_([this](const std::optional<control::Outcome>& outcome) {
            if (outcome && outcome->code == control::Code::kOk) {
                current_round_->stage = ReplicationRound::Stage::kAdopting;
            } else {
                end_round(outcome ? "a rule or document cannot be taken over: " +
                                        std::string(control::text_of(outcome->code))
                                  : "");
            }
        }));
}

// The cuts of an idle first campus differ only in their time, so they are recorded less often.
void Follower::record_cut_in_control_group() {
    constexpr std::uint64_t kRecordIdleMs = 10'000;
    auto edit = [&context = context_, round = *current_round_](control::Campus& own) {
        const bool takes_over = round.is_last_before_seal && own.refused != round.target_cut.era;
        if (own.role != Role::kSecond ||
            (!takes_over && cuts_end_at_same_entries(own.cut, round.target_cut) &&
             round.target_cut.at_ms - own.cut.at_ms < kRecordIdleMs)) {
            return Result<>();
        }
        own.cut = round.target_cut;
        own.follows = round.era_is_over ? own.follows : round.target_cut.era;
        own.generation = std::max(own.generation, round.target_cut.generation);
        if (takes_over) {
            own.grace_ms = context.options.session_grace_ms;
            promote(false, context.random.next() | 1U, own);
        }
        return Result<>();
    };
    state_proposer_.enqueue_change(std::move(edit),
                                   callback_guard_([this](const Result<>& recorded) {
                                       last_completed_round_cut_ = current_round_->target_cut;
                                       end_round(recorded ? "" : recorded.error().message);
                                   }));
}

void Follower::end_round(const std::string& trouble) {
    current_round_.reset();
    last_round_error_ = trouble;
}

Cut Follower::recorded_cut() const {
    const Cut& recorded = context_.campus().cut;
    return cuts_end_at_same_entries(last_completed_round_cut_, recorded) ? last_completed_round_cut_
                                                                         : recorded;
}

void Follower::report_progress_in(Heartbeat& own) const {
    own.offered_or_held_cut = recorded_cut();
    own.rules_digest = copied_rules_and_documents_digest_;
    own.progress.lag_ms = own.wall_ms - std::min(own.wall_ms, own.offered_or_held_cut.seen_ms);
    own.progress.current_task = set_log_copier_.progress_text();
    own.progress.obstacle =
        own.progress.obstacle.empty() ? last_round_error_ : own.progress.obstacle;
}

}  // namespace causeway::campus
