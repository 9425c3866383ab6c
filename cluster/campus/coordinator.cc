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

Coordinator::Coordinator(const Site& site)
    : site_(site), admin_requests_(site, orders_, changes_, [this] { return describe(); }) {
    other_.received_at = latest_.taken_at = site.now();
}

void Coordinator::handle_request(const Request& request, Answered answered) {
    if (request.step != Step::kHeartbeat) {
        admin_requests_.handle_request(request, std::move(answered));
    } else if (Heartbeat other; decode(request.bytes, other)) {
        answer_heartbeat(other, std::move(answered));
    } else {
        answered(fail("a malformed word"));
    }
}

// --- heartbeats ----------------------------------------------------------------------------------

void Coordinator::answer_heartbeat(const Heartbeat& other, Answered answered) {
    const control::Campus& own = site_.campus();
    if (other.name.empty() || other.name == site_.options.name) {
        return answered(
            fail("each campus needs its own campus.name, and campus.peers must lead "
                 "to the other one"));
    }
    if (other.intent == Heartbeat::Intent::kPair) {
        return pair_with(other, std::move(answered));
    }
    if (own.role != Role::kAlone && other.name != own.other) {
        return answered(fail(absl::StrCat(site_.options.name, " belongs with ", own.other,
                                          ", and not with ", other.name)));
    }
    receive_heartbeat(other);
    const bool wanted = other.intent == Heartbeat::Intent::kCut &&
                        (other.follows == own.era || other.follows == own.origin.era);
    if (!wanted || own.role != Role::kFirst || cuts_.busy()) {
        const bool offers = wanted && is_fully_sealed(own) && own.cause == SealCause::kSwitch;
        return answered(encode(make_reply(other, offers ? own.cut : Cut{})));
    }
    const auto reply = std::make_shared<Result<std::string>>(fail("its control leader changed"));
    cuts_.take_cut([note = guard_([this, other, reply](const Result<Cut>& cut) {
                        record_cut_attempt(cut);
                        // A campus that was sealed meanwhile offers only the seal's cut.
                        const bool serves = cut && site_.campus().role == Role::kFirst;
                        *reply = encode(make_reply(other, serves ? *cut : Cut{}));
                    }),
                    reply, answered = std::move(answered)](const Result<Cut>& cut) mutable {
        note(cut);
        answered(std::move(*reply));
    });
}

void Coordinator::pair_with(const Heartbeat& second, Answered answered) {
    const control::Model& model = site_.model();
    // An incompatible campus is not paired. It finds the reason in the reply, and reports it.
    if (second.level < model.level || second.sets.founded != control::founding_sets(model) ||
        second.sets.now.sets.size() > model.sets) {
        return answered(encode(make_reply(second, {})));
    }
    changes_.add([second, new_era = site_.random.next() | 1U](
                     control::Campus& own) { return accept_follower(second, new_era, own); },
                 [this, second, answered = std::move(answered)](const Result<>& paired) mutable {
                     answered(paired.map([&] { return encode(make_reply(second, {})); }));
                 });
}

// The control state is captured after the sets, so it has every product that they rely on.
Heartbeat Coordinator::make_reply(const Heartbeat& other, const Cut& cut) const {
    Heartbeat heartbeat = own_heartbeat();
    if (heartbeat.role == Role::kSecond) {
        return heartbeat;
    }
    heartbeat.cut = cut;
    heartbeat.digest = cut.sets.empty() ? 0 : content_digest(site_.model());
    if (!cut.sets.empty() && heartbeat.digest != other.digest) {
        heartbeat.content = site_.control.group().newest().snapshot();
    }
    for (control::SetInCut& set : heartbeat.cut.sets) {
        set.node = heartbeat.role == Role::kSealed ? node_with_sealed_log(site_, set) : set.node;
    }
    return heartbeat;
}

void Coordinator::send_heartbeat() {
    constexpr MonoMs kQuickRetryMs = 50;
    const MonoMs now = site_.now();
    const bool wants_cut = follower_ && follower_->wants_cut();
    // A campus that receives heartbeats regularly need not send its own.
    const bool is_asked = !follower_ && role_since_ <= other_.received_at &&
                          now - other_.received_at < 2 * site_.options.round_ms;
    if (other_.call_in_flight || now < other_.call_at || is_asked) {
        return;
    }
    other_.call_in_flight = true;
    other_.call_at = now + site_.options.round_ms;
    Heartbeat own = own_heartbeat();
    own.intent = wants_cut ? Heartbeat::Intent::kCut : own.intent;
    const auto on_answer = [this, wants_cut,
                            asked_ms = own.wall_ms](const Result<std::string>& answer) {
        other_.call_in_flight = false;
        const Result<Heartbeat> other = decoded<Heartbeat>(answer);
        other_.fault = other ? "" : other.error().message;
        if (!other || other->name != site_.campus().other) {
            admin_requests_.record_cut_given(false);
            return;
        }
        receive_heartbeat(*other);
        const bool given = !other->cut.sets.empty();
        if (other->role == Role::kFirst && (given || !wants_cut)) {
            admin_requests_.record_cut_given(true);
        }
        if (follower_ && wants_cut) {
            follower_->on_answer(*other, asked_ms);
            const bool soon = !given && other->progress.trouble.empty() &&
                              following_obstacle(site_.model(), *other).empty();
            other_.call_at = soon ? site_.now() + kQuickRetryMs : other_.call_at;
        }
    };
    site_.ports.call_other_campus({.step = Step::kHeartbeat, .bytes = encode(own)},
                                  guard_(on_answer));
}

void Coordinator::receive_heartbeat(const Heartbeat& other) {
    other_.heartbeat = other;
    other_.heartbeat.content.clear();
    other_.received_at = site_.now();
    other_.fault.clear();
    const std::uint64_t new_era = site_.random.next() | 1U;
    control::Campus after = site_.campus();
    react_to_heartbeat(other, new_era, after);
    if (after != site_.campus()) {
        changes_.add([heartbeat = other_.heartbeat, new_era](control::Campus& own) {
            react_to_heartbeat(heartbeat, new_era, own);
            return Result<>();
        });
    }
}

void Coordinator::record_cut_attempt(const Result<Cut>& cut) {
    latest_.tried_at = site_.now();
    latest_.fault = cut ? "" : cut.error().message;
    if (cut) {
        latest_.cut = *cut;
        latest_.taken_at = site_.now();
    }
}

// --- the sets ------------------------------------------------------------------------------------

void Coordinator::tick() {
    changes_.tick();
    const Role role = site_.campus().role;
    if (std::exchange(role_, role) != role) {
        role_since_ = latest_.taken_at = other_.call_at = site_.now();
        role == Role::kSecond ? void(follower_.emplace(site_, orders_, changes_))
                              : follower_.reset();
    }
    if (role == Role::kAlone) {
        return;
    }
    send_heartbeat();
    if (orders_.coordinator() == 0) {
        claim_coordinator_number();
    } else if (role == Role::kFirst) {
        retain_set_logs();
    } else if (role == Role::kSealed) {
        seal_sets();
    } else if (role == Role::kPromoting) {
        promote_sets();
    } else if (follower_) {
        apply_cut();
        follower_->tick();
    }
    changes_.tick();
}

void Coordinator::claim_coordinator_number() {
    if (changes_.idle()) {
        const std::uint64_t number =
            std::max(site_.campus().coordinator, orders_.highest_coordinator()) + 1;
        changes_.add(
            [number](control::Campus& own) {
                own.coordinator = number;
                return Result<>();
            },
            guard_(
                [this, number](const Result<>& claimed) { orders_.begin(claimed ? number : 0); }));
    }
}

void Coordinator::retain_set_logs() {
    constexpr MonoMs kRetainIntervalMs = 5'000;
    // A kKeep order adds an entry itself, and that entry must not trigger the next order.
    constexpr std::uint64_t kReleasedMin = 8;
    const MonoMs now = site_.now();
    const bool due = now - logs_retained_at_ >= kRetainIntervalMs;
    logs_retained_at_ = due ? now : logs_retained_at_;
    for (const auto& [set, members] : site_.model().groups) {
        const CampusStatus* status =
            set && !control::is_mirror(site_.model(), set) ? orders_.current_status(set) : nullptr;
        const Position held = position_in(other_.heartbeat.cut, set);
        const bool follows =
            other_.heartbeat.role == Role::kSecond && held.era == site_.campus().era;
        if (status != nullptr &&
            (!status->kept ||
             (due && follows && held.index >= raft::after(status->kept, kReleasedMin)))) {
            orders_.send_order(set, {.action = SetAction::kKeep, .at = held});
        }
    }
    // While the second campus asks for no cuts, this campus takes its own to measure the lag.
    if (now - latest_.tried_at >= kFaultGraceMs && !cuts_.busy()) {
        cuts_.take_cut(guard_([this](const Result<Cut>& cut) { record_cut_attempt(cut); }));
    }
}

void Coordinator::seal_sets() {
    const control::Campus& campus = site_.campus();
    std::vector<control::SetInCut> sealed;
    for (const auto& [set, members] : site_.model().groups) {
        const CampusStatus* status =
            set && !control::is_mirror(site_.model(), set) ? orders_.current_status(set) : nullptr;
        if (status != nullptr && !status->standby) {
            orders_.send_order(set, {.action = SetAction::kSeal, .at = {campus.era, {}}});
        } else if (status != nullptr) {
            sealed.push_back(
                {set, status->performed.index, {}, status->base, orders_.leader_of(set)});
        }
    }
    if (sealed.size() != site_.model().sets || !changes_.idle() ||
        (is_fully_sealed(campus) && campus.cut.sets.size() == sealed.size() &&
         campus.cause != SealCause::kFollow)) {
        return;
    }
    changes_.add([cut = make_cut(site_, std::move(sealed))](control::Campus& own) {
        if (own.role == Role::kSealed && own.era == cut.era) {
            own.cut = is_same_instant(own.cut, cut) ? own.cut : cut;
            own.role = own.cause == SealCause::kFollow ? Role::kSecond : own.role;
        }
        return Result<>();
    });
}

void Coordinator::apply_cut() {
    const Cut& cut = site_.campus().cut;
    for (const control::SetInCut& set : cut.sets) {
        const CampusStatus* status = orders_.current_status(set.set);
        if (status != nullptr && status->standby &&
            status->performed != Position{cut.era, set.index}) {
            orders_.send_order(set.set, {});
        }
    }
}

void Coordinator::promote_sets() {
    const control::Campus& campus = site_.campus();
    apply_cut();
    bool all = true;
    for (const control::SetInCut& set : campus.cut.sets) {
        const CampusStatus* status = orders_.current_status(set.set);
        all = all && status != nullptr && !status->standby;
        if (status != nullptr && status->standby) {
            orders_.send_order(set.set,
                               {.action = campus.forced ? SetAction::kForce : SetAction::kPromote,
                                .at = {campus.era, {}},
                                .value = campus.grace_ms});
        }
    }
    if (all && changes_.idle()) {
        changes_.add([](control::Campus& own) {
            own.role = own.role == Role::kPromoting ? Role::kFirst : own.role;
            return Result<>();
        });
    }
}

// --- status --------------------------------------------------------------------------------------

std::uint64_t Coordinator::lag_bytes() const {
    std::uint64_t bytes = 0;
    for (const control::SetInCut& set : latest_.cut.sets) {
        const Position held = position_in(other_.heartbeat.cut, set.set);
        const CampusStatus* status = orders_.last_status(set.set);
        const Index kept = status == nullptr ? set.index : status->kept;
        const Index from = std::min(set.index, held.era == latest_.cut.era ? held.index : kept);
        bytes += (set.index.value() - from.value()) * set.entry_bytes;
    }
    return bytes;
}

Heartbeat Coordinator::own_heartbeat() const {
    const control::Model& model = site_.model();
    const control::Campus& own = model.campus;
    const MonoMs now = site_.now();
    Heartbeat heartbeat{site_.options.name,
                        site_.options.reference,
                        own.role,
                        own.cause,
                        own.generation,
                        own.forced,
                        own.era,
                        own.follows,
                        own.refused,
                        {},
                        own.origin};
    heartbeat.level = model.level;
    heartbeat.sets.founded = control::founding_sets(model);
    for (const GroupId set : model.slots.sets()) {
        heartbeat.sets.now.sets.push_back({set, {}, control::first_slot_of(model.slots, set)});
    }
    heartbeat.has_own_rules = model.active_rules == 0;
    heartbeat.wall_ms = site_.core.clock().wall_ms();
    heartbeat.progress.trouble = own.role == Role::kAlone ? "" : orders_.stuck_set_text();
    if (own.role == Role::kSecond && follower_) {
        follower_->describe(heartbeat);
        heartbeat.progress.lag_bytes = other_.heartbeat.progress.lag_bytes;
    } else if (own.role == Role::kFirst) {
        const bool follows = other_.heartbeat.role == Role::kSecond;
        heartbeat.progress.lag_ms =
            follows ? other_.heartbeat.progress.lag_ms + (now - other_.received_at)
                    : now - role_since_;
        heartbeat.progress.lag_bytes = latest_.cut.era == own.era ? lag_bytes() : 0;
        if (!latest_.fault.empty() && now - latest_.taken_at >= kFaultGraceMs) {
            heartbeat.progress.trouble = "no cut can be taken, because " + latest_.fault;
        }
        if (!other_.heartbeat.name.empty() && other_.heartbeat.role == Role::kAlone) {
            heartbeat.progress.trouble =
                own.other + " serves alone and does not follow: stop it, or let it follow";
        }
    } else if (own.role == Role::kSealed && own.cause == SealCause::kSwitch && role_ == own.role &&
               now - role_since_ >= kSwitchTimeoutMs) {
        heartbeat.intent = Heartbeat::Intent::kResume;
    }
    return heartbeat;
}

Status Coordinator::describe() const {
    const control::Campus& own = site_.campus();
    Status status{own_heartbeat(), other_.heartbeat, own.other, site_.now() - other_.received_at};
    // On a slow link heartbeats queue behind the pieces of a copy, so a piece also proves liveness.
    if (const MonoMs last_piece_at = follower_ ? follower_->last_piece_at() : 0;
        last_piece_at > other_.received_at) {
        status.silent_ms -= last_piece_at - other_.received_at;
        status.other.wall_ms += last_piece_at - other_.received_at;
    }
    if (!follower_ && !control::serves(own)) {
        status.own.cut = own.cut;
    }
    if (own.role != Role::kAlone && !other_.fault.empty() && status.silent_ms >= kFaultGraceMs) {
        status.own.progress.trouble = own.other + " does not answer: " + other_.fault;
    }
    return status;
}

}  // namespace causeway::campus
