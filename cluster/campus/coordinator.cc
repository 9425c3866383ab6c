#include "cluster/campus/coordinator.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <absl/strings/str_cat.h>

#include "cluster/campus/content.h"
#include "cluster/campus/roles.h"
#include "cluster/control/campus.h"

namespace causeway::campus {
namespace {

using control::SealCause;
using SetAction = CampusOrder::Action;

// A campus that is sealed for a switch asks to serve again after this time.
constexpr MonoMs kSwitchTimeoutMs = 10'000;
// Failed calls and cuts are reported to the operator only after they have lasted this long.
constexpr MonoMs kFaultGraceMs = 2'000;

}  // namespace

Coordinator::Coordinator(const CampusContext& context)
    : context_(context), admin_requests_(context, set_order_sender_, state_proposer_, [this] {
          return status_of_campuses();
      }) {
    other_campus_.received_at = last_cut_attempt_.taken_at = context.now();
}

void Coordinator::handle_request(const Request& request, AnswerCallback answered) {
    if (request.kind != RequestKind::kHeartbeat) {
        admin_requests_.handle_request(request, std::move(answered));
    } else if (Heartbeat other; decode(request.encoded_heartbeat_or_order, other)) {
        answer_heartbeat(other, std::move(answered));
    } else {
        answered(fail("a malformed word"));
    }
}

void Coordinator::answer_heartbeat(const Heartbeat& other, AnswerCallback answered) {
    const control::Campus& own = context_.campus();
    if (other.name.empty() || other.name == context_.options.name) {
        return answered(
            fail("each campus needs its own campus.name, and campus.peers must lead "
                 "to the other one"));
    }
    if (other.requested_action == Heartbeat::RequestedAction::kPair) {
        return pair_with(other, std::move(answered));
    }
    if (own.role != Role::kAlone && other.name != own.other) {
        return answered(fail(absl::StrCat(context_.options.name, " belongs with ", own.other,
                                          ", and not with ", other.name)));
    }
    receive_heartbeat(other);
    const bool wanted = other.requested_action == Heartbeat::RequestedAction::kCut &&
                        (other.followed_era == own.era || other.followed_era == own.origin.era);
    if (!wanted || own.role != Role::kFirst || cut_taker_.is_busy_or_cooling_down()) {
        const bool offers = wanted && is_fully_sealed(own) && own.cause == SealCause::kSwitch;
        return answered(encode(make_heartbeat_reply(other, offers ? own.cut : Cut{})));
    }
    const auto reply = std::make_shared<Result<std::string>>(fail("its control leader changed"));
    cut_taker_.take_cut([note = callback_guard_([this, other, reply](const Result<Cut>& cut) {
                             record_cut_attempt(cut);
                             // A campus that was sealed meanwhile offers only the seal's cut.
                             const bool serves = cut && context_.campus().role == Role::kFirst;
                             *reply = encode(make_heartbeat_reply(other, serves ? *cut : Cut{}));
                         }),
                         reply, answered = std::move(answered)](const Result<Cut>& cut) mutable {
        note(cut);
        answered(std::move(*reply));
    });
}

void Coordinator::pair_with(const Heartbeat& second, AnswerCallback answered) {
    const control::Model& model = context_.model();
    // A campus with another level or other sets is not paired. The reply shows it the reason.
    if (second.format_level < model.level ||
        second.sets.founding_count != control::founding_sets(model) ||
        second.sets.current_layout.sets.size() > model.sets) {
        return answered(encode(make_heartbeat_reply(second, {})));
    }
    state_proposer_.enqueue_change(
        [second, new_era = context_.random.next() | 1U](control::Campus& own) {
            return accept_follower(second, new_era, own);
        },
        [this, second, answered = std::move(answered)](const Result<>& paired) mutable {
            answered(paired.map([&] { return encode(make_heartbeat_reply(second, {})); }));
        });
}

// The control snapshot is taken after the cut, so it has every product that the cut's devices use.
Heartbeat Coordinator::make_heartbeat_reply(const Heartbeat& other, const Cut& cut) const {
    Heartbeat heartbeat = own_heartbeat();
    if (heartbeat.role == Role::kSecond) {
        return heartbeat;
    }
    heartbeat.offered_or_held_cut = cut;
    heartbeat.rules_digest = cut.sets.empty() ? 0 : rules_and_documents_digest(context_.model());
    if (!cut.sets.empty() && heartbeat.rules_digest != other.rules_digest) {
        heartbeat.control_snapshot = context_.control.group().newest().snapshot();
    }
    for (control::SetInCut& set : heartbeat.offered_or_held_cut.sets) {
        set.node = heartbeat.role == Role::kSealed ? node_with_sealed_log(context_, set) : set.node;
    }
    return heartbeat;
}

void Coordinator::send_heartbeat() {
    constexpr MonoMs kQuickRetryMs = 50;
    const MonoMs now = context_.now();
    const bool needs_next_cut = follower_ && follower_->needs_next_cut();
    // A campus that receives heartbeats regularly need not send its own.
    const bool is_asked =
        !follower_ && role_since_ <= other_campus_.received_at &&
        now - other_campus_.received_at < 2 * context_.options.cut_request_interval_ms;
    if (other_campus_.call_in_flight || now < other_campus_.next_call_at || is_asked) {
        return;
    }
    other_campus_.call_in_flight = true;
    other_campus_.next_call_at = now + context_.options.cut_request_interval_ms;
    Heartbeat own = own_heartbeat();
    own.requested_action = needs_next_cut ? Heartbeat::RequestedAction::kCut : own.requested_action;
    const auto on_answer = [this, needs_next_cut,
                            asked_ms = own.wall_ms](const Result<std::string>& answer) {
        other_campus_.call_in_flight = false;
        const Result<Heartbeat> other = decode_answer<Heartbeat>(answer);
        other_campus_.last_call_error = other ? "" : other.error().message;
        if (!other || other->name != context_.campus().other) {
            admin_requests_.record_cut_request_outcome(false);
            return;
        }
        receive_heartbeat(*other);
        const bool given = !other->offered_or_held_cut.sets.empty();
        if (other->role == Role::kFirst && (given || !needs_next_cut)) {
            admin_requests_.record_cut_request_outcome(true);
        }
        if (follower_ && needs_next_cut) {
            follower_->on_heartbeat_reply(*other, asked_ms);
            const bool soon = !given && other->progress.obstacle.empty() &&
                              following_obstacle(context_.model(), *other).empty();
            other_campus_.next_call_at =
                soon ? context_.now() + kQuickRetryMs : other_campus_.next_call_at;
        }
    };
    context_.ports.call_other_campus(
        {.kind = RequestKind::kHeartbeat, .encoded_heartbeat_or_order = encode(own)},
        callback_guard_(on_answer));
}

void Coordinator::receive_heartbeat(const Heartbeat& other) {
    other_campus_.heartbeat = other;
    other_campus_.heartbeat.control_snapshot.clear();
    other_campus_.received_at = context_.now();
    other_campus_.last_call_error.clear();
    const std::uint64_t new_era = context_.random.next() | 1U;
    control::Campus after = context_.campus();
    update_role_from_heartbeat(other, new_era, after);
    if (after != context_.campus()) {
        state_proposer_.enqueue_change(
            [heartbeat = other_campus_.heartbeat, new_era](control::Campus& own) {
                update_role_from_heartbeat(heartbeat, new_era, own);
                return Result<>();
            });
    }
}

void Coordinator::record_cut_attempt(const Result<Cut>& cut) {
    last_cut_attempt_.tried_at = context_.now();
    last_cut_attempt_.error_message = cut ? "" : cut.error().message;
    if (cut) {
        last_cut_attempt_.cut = *cut;
        last_cut_attempt_.taken_at = context_.now();
    }
}

void Coordinator::tick() {
    state_proposer_.tick();
    const Role role = context_.campus().role;
    if (std::exchange(role_, role) != role) {
        role_since_ = last_cut_attempt_.taken_at = other_campus_.next_call_at = context_.now();
        role == Role::kSecond
            ? void(follower_.emplace(context_, set_order_sender_, state_proposer_))
            : follower_.reset();
    }
    if (role == Role::kAlone) {
        return;
    }
    send_heartbeat();
    if (set_order_sender_.coordinator_number() == 0) {
        claim_coordinator_number();
    } else if (role == Role::kFirst) {
        order_sets_to_retain_logs();
    } else if (role == Role::kSealed) {
        order_sets_to_seal();
    } else if (role == Role::kPromoting) {
        promote_sets();
    } else if (follower_) {
        order_sets_to_apply_cut();
        follower_->tick();
    }
    state_proposer_.tick();
}

void Coordinator::claim_coordinator_number() {
    if (state_proposer_.has_no_pending_changes()) {
        const std::uint64_t number = std::max(context_.campus().coordinator,
                                              set_order_sender_.highest_coordinator_number()) +
                                     1;
        state_proposer_.enqueue_change(
            [number](control::Campus& own) {
                own.coordinator = number;
                return Result<>();
            },
            callback_guard_([this, number](const Result<>& claimed) {
                set_order_sender_.use_coordinator_number(claimed ? number : 0);
            }));
    }
}

void Coordinator::order_sets_to_retain_logs() {
    constexpr MonoMs kRetainIntervalMs = 5'000;
    // A kKeep order adds an entry itself, and that entry must not trigger the next order.
    constexpr std::uint64_t kReleasedMin = 8;
    const MonoMs now = context_.now();
    const bool due = now - log_retention_ordered_at_ >= kRetainIntervalMs;
    log_retention_ordered_at_ = due ? now : log_retention_ordered_at_;
    for (const auto& [set, members] : context_.model().groups) {
        const CampusStatus* status = set && !control::is_mirror(context_.model(), set)
                                         ? set_order_sender_.current_status(set)
                                         : nullptr;
        const Position held = position_in(other_campus_.heartbeat.offered_or_held_cut, set);
        const bool follows = other_campus_.heartbeat.role == Role::kSecond &&
                             held.serving_period == context_.campus().era;
        if (status != nullptr &&
            (!status->kept ||
             (due && follows && held.index >= raft::after(status->kept, kReleasedMin)))) {
            set_order_sender_.send_order(set, {.action = SetAction::kKeep, .at = held});
        }
    }
    // While the second campus asks for no cuts, this campus takes its own to measure the lag.
    if (now - last_cut_attempt_.tried_at >= kFaultGraceMs &&
        !cut_taker_.is_busy_or_cooling_down()) {
        cut_taker_.take_cut(
            callback_guard_([this](const Result<Cut>& cut) { record_cut_attempt(cut); }));
    }
}

void Coordinator::order_sets_to_seal() {
    const control::Campus& campus = context_.campus();
    std::vector<control::SetInCut> sealed;
    for (const auto& [set, members] : context_.model().groups) {
        const CampusStatus* status = set && !control::is_mirror(context_.model(), set)
                                         ? set_order_sender_.current_status(set)
                                         : nullptr;
        if (status != nullptr && !status->standby) {
            set_order_sender_.send_order(set, {.action = SetAction::kSeal, .at = {campus.era, {}}});
        } else if (status != nullptr) {
            sealed.push_back(
                {set, status->applied.index, {}, status->base, set_order_sender_.leader_of(set)});
        }
    }
    if (sealed.size() != context_.model().sets || !state_proposer_.has_no_pending_changes() ||
        (is_fully_sealed(campus) && campus.cut.sets.size() == sealed.size() &&
         campus.cause != SealCause::kFollow)) {
        return;
    }
    state_proposer_.enqueue_change(
        [cut = make_cut(context_, std::move(sealed))](control::Campus& own) {
            if (own.role == Role::kSealed && own.era == cut.era) {
                own.cut = cuts_end_at_same_entries(own.cut, cut) ? own.cut : cut;
                own.role = own.cause == SealCause::kFollow ? Role::kSecond : own.role;
            }
            return Result<>();
        });
}

void Coordinator::order_sets_to_apply_cut() {
    const Cut& cut = context_.campus().cut;
    for (const control::SetInCut& set : cut.sets) {
        const CampusStatus* status = set_order_sender_.current_status(set.set);
        if (status != nullptr && status->standby &&
            status->applied != Position{cut.era, set.index}) {
            set_order_sender_.send_order(set.set, {});
        }
    }
}

void Coordinator::promote_sets() {
    const control::Campus& campus = context_.campus();
    order_sets_to_apply_cut();
    bool all = true;
    for (const control::SetInCut& set : campus.cut.sets) {
        const CampusStatus* status = set_order_sender_.current_status(set.set);
        all = all && status != nullptr && !status->standby;
        if (status != nullptr && status->standby) {
            set_order_sender_.send_order(
                set.set, {.action = campus.forced ? SetAction::kForce : SetAction::kPromote,
                          .at = {campus.era, {}},
                          .value = campus.grace_ms});
        }
    }
    if (all && state_proposer_.has_no_pending_changes()) {
        state_proposer_.enqueue_change([](control::Campus& own) {
            own.role = own.role == Role::kPromoting ? Role::kFirst : own.role;
            return Result<>();
        });
    }
}

std::uint64_t Coordinator::replication_lag_bytes() const {
    std::uint64_t bytes = 0;
    for (const control::SetInCut& set : last_cut_attempt_.cut.sets) {
        const Position held = position_in(other_campus_.heartbeat.offered_or_held_cut, set.set);
        const CampusStatus* status = set_order_sender_.last_status(set.set);
        const Index kept = status == nullptr ? set.index : status->kept;
        const Index from = std::min(
            set.index, held.serving_period == last_cut_attempt_.cut.era ? held.index : kept);
        bytes += (set.index.value() - from.value()) * set.entry_bytes;
    }
    return bytes;
}

Heartbeat Coordinator::own_heartbeat() const {
    const control::Model& model = context_.model();
    const control::Campus& own = model.campus;
    const MonoMs now = context_.now();
    Heartbeat heartbeat{context_.options.name,
                        context_.options.server_reference,
                        own.role,
                        own.cause,
                        own.generation,
                        own.forced,
                        own.era,
                        own.follows,
                        own.refused,
                        {},
                        own.origin};
    heartbeat.format_level = model.level;
    heartbeat.sets.founding_count = control::founding_sets(model);
    for (const GroupId set : model.slots.sets()) {
        heartbeat.sets.current_layout.sets.push_back(
            {set, {}, control::first_slot_of(model.slots, set)});
    }
    heartbeat.nodes_read_own_rule_folders = model.active_rules == 0;
    heartbeat.wall_ms = context_.core.clock().wall_ms();
    heartbeat.progress.obstacle =
        own.role == Role::kAlone ? "" : set_order_sender_.describe_set_accepting_no_orders();
    if (own.role == Role::kSecond && follower_) {
        follower_->report_progress_in(heartbeat);
        heartbeat.progress.lag_bytes = other_campus_.heartbeat.progress.lag_bytes;
    } else if (own.role == Role::kFirst) {
        const bool follows = other_campus_.heartbeat.role == Role::kSecond;
        heartbeat.progress.lag_ms =
            follows ? other_campus_.heartbeat.progress.lag_ms + (now - other_campus_.received_at)
                    : now - role_since_;
        heartbeat.progress.lag_bytes =
            last_cut_attempt_.cut.era == own.era ? replication_lag_bytes() : 0;
        if (!last_cut_attempt_.error_message.empty() &&
            now - last_cut_attempt_.taken_at >= kFaultGraceMs) {
            heartbeat.progress.obstacle =
                "no cut can be taken, because " + last_cut_attempt_.error_message;
        }
        if (!other_campus_.heartbeat.name.empty() && other_campus_.heartbeat.role == Role::kAlone) {
            heartbeat.progress.obstacle =
                own.other + " serves alone and does not follow: stop it, or let it follow";
        }
    } else if (own.role == Role::kSealed && own.cause == SealCause::kSwitch && role_ == own.role &&
               now - role_since_ >= kSwitchTimeoutMs) {
        heartbeat.requested_action = Heartbeat::RequestedAction::kResume;
    }
    return heartbeat;
}

Status Coordinator::status_of_campuses() const {
    const control::Campus& own = context_.campus();
    Status status{own_heartbeat(), other_campus_.heartbeat, own.other,
                  context_.now() - other_campus_.received_at};
    // On a slow link heartbeats queue behind the pieces of a copy, so a piece also proves liveness.
    if (const MonoMs last_piece_received_at = follower_ ? follower_->last_piece_received_at() : 0;
        last_piece_received_at > other_campus_.received_at) {
        status.ms_since_other_heartbeat -= last_piece_received_at - other_campus_.received_at;
        status.other.wall_ms += last_piece_received_at - other_campus_.received_at;
    }
    if (!follower_ && !control::serves(own)) {
        status.own.offered_or_held_cut = own.cut;
    }
    if (own.role != Role::kAlone && !other_campus_.last_call_error.empty() &&
        status.ms_since_other_heartbeat >= kFaultGraceMs) {
        status.own.progress.obstacle =
            own.other + " does not answer: " + other_campus_.last_call_error;
    }
    return status;
}

}  // namespace causeway::campus
