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

// A campus that is sealed for a switch asks to serve again after so long.
constexpr MonoMs kSwitchPatienceMs = 10'000;
// A try that fails is no trouble yet.
constexpr MonoMs kQuietFaultMs = 2'000;

}  // namespace

Coordinator::Coordinator(const Site& site)
    : site_(site), admin_requests_(site, orders_, changes_, [this] { return describe(); }) {
    other_.heard_at = latest_.taken_at = site.now();
}

void Coordinator::take(const Request& request, Answered answered) {
    if (request.step != Step::kWord) {
        admin_requests_.take(request, std::move(answered));
    } else if (Heartbeat other; decode(request.bytes, other)) {
        answer(other, std::move(answered));
    } else {
        answered(fail("a malformed word"));
    }
}

// --- words ---------------------------------------------------------------------------------------

void Coordinator::answer(const Heartbeat& other, Answered answered) {
    const control::Campus& own = site_.campus();
    if (other.name.empty() || other.name == site_.options.name) {
        return answered(
            fail("each campus needs its own campus.name, and campus.peers must lead "
                 "to the other one"));
    }
    if (other.wish == Heartbeat::Wish::kPair) {
        return pair_with(other, std::move(answered));
    }
    if (own.role != Role::kAlone && other.name != own.other) {
        return answered(fail(absl::StrCat(site_.options.name, " belongs with ", own.other,
                                          ", and not with ", other.name)));
    }
    hear(other);
    const bool wanted = other.wish == Heartbeat::Wish::kCut &&
                        (other.follows == own.era || other.follows == own.origin.era);
    if (!wanted || own.role != Role::kFirst || cuts_.busy()) {
        const bool offers = wanted && is_wholly_sealed(own) && own.cause == SealCause::kSwitch;
        return answered(encode(reply_to(other, offers ? own.cut : Cut{})));
    }
    const auto reply = std::make_shared<Result<std::string>>(fail("its control leader changed"));
    cuts_.take([note = guard_([this, other, reply](const Result<Cut>& cut) {
                    note_cut(cut);
                    // It may have been sealed meanwhile, and only the seal's own cut is the last.
                    const bool serves = cut && site_.campus().role == Role::kFirst;
                    *reply = encode(reply_to(other, serves ? *cut : Cut{}));
                }),
                reply, answered = std::move(answered)](const Result<Cut>& cut) mutable {
        note(cut);
        answered(std::move(*reply));
    });
}

void Coordinator::pair_with(const Heartbeat& second, Answered answered) {
    const control::Model& model = site_.model();
    if (model.level < kLevelOfCampuses) {
        return answered(
            fail(site_.options.name +
                 " needs format level 10: run `causeway cluster upgrade finish` there"));
    }
    // The second campus will say why it does not fit.
    if (second.level < model.level || second.sets.founded != control::founding_sets(model) ||
        second.sets.now.sets.size() > model.sets) {
        return answered(encode(reply_to(second, {})));
    }
    changes_.add([second, new_era = site_.random.next() | 1U](
                     control::Campus& own) { return pair(second, new_era, own); },
                 [this, second, answered = std::move(answered)](const Result<>& paired) mutable {
                     answered(paired.map([&] { return encode(reply_to(second, {})); }));
                 });
}

// The control state is taken behind the sets, so it has every product that they rely on.
Heartbeat Coordinator::reply_to(const Heartbeat& other, const Cut& cut) const {
    Heartbeat word = own_word();
    if (word.role == Role::kSecond) {
        return word;
    }
    word.cut = cut;
    word.digest = cut.sets.empty() ? 0 : digest_of(site_.model());
    if (!cut.sets.empty() && word.digest != other.digest) {
        word.content = site_.control.group().newest().snapshot();
    }
    for (control::SetInCut& set : word.cut.sets) {
        set.node = word.role == Role::kSealed ? holder_of(site_, set) : set.node;
    }
    return word;
}

void Coordinator::call() {
    constexpr MonoMs kHurryMs = 50;
    const MonoMs now = site_.now();
    const bool wants_cut = follower_ && follower_->wants_cut();
    // A campus that is asked all the time need not ask.
    const bool is_asked = !follower_ && role_since_ <= other_.heard_at &&
                          now - other_.heard_at < 2 * site_.options.round_ms;
    if (other_.calling || now < other_.call_at || is_asked) {
        return;
    }
    other_.calling = true;
    other_.call_at = now + site_.options.round_ms;
    Heartbeat own = own_word();
    own.wish = wants_cut ? Heartbeat::Wish::kCut : own.wish;
    const auto on_answer = [this, wants_cut,
                            asked_ms = own.wall_ms](const Result<std::string>& answer) {
        other_.calling = false;
        const Result<Heartbeat> other = decoded<Heartbeat>(answer);
        other_.fault = other ? "" : other.error().message;
        if (!other || other->name != site_.campus().other) {
            admin_requests_.note_cut(false);
            return;
        }
        hear(*other);
        const bool given = !other->cut.sets.empty();
        if (other->role == Role::kFirst && (given || !wants_cut)) {
            admin_requests_.note_cut(true);
        }
        if (follower_ && wants_cut) {
            follower_->on_answer(*other, asked_ms);
            const bool soon = !given && other->progress.trouble.empty() &&
                              against_following(site_.model(), *other).empty();
            other_.call_at = soon ? site_.now() + kHurryMs : other_.call_at;
        }
    };
    site_.ports.call_other({.step = Step::kWord, .bytes = encode(own)}, guard_(on_answer));
}

void Coordinator::hear(const Heartbeat& other) {
    other_.word = other;
    other_.word.content.clear();
    other_.heard_at = site_.now();
    other_.fault.clear();
    const std::uint64_t new_era = site_.random.next() | 1U;
    control::Campus after = site_.campus();
    react(other, new_era, after);
    if (after != site_.campus()) {
        changes_.add([word = other_.word, new_era](control::Campus& own) {
            react(word, new_era, own);
            return Result<>();
        });
    }
}

void Coordinator::note_cut(const Result<Cut>& cut) {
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
    call();
    if (orders_.coordinator() == 0) {
        claim();
    } else if (role == Role::kFirst) {
        keep_logs();
    } else if (role == Role::kSealed) {
        seal_sets();
    } else if (role == Role::kPromoting) {
        promote_sets();
    } else if (follower_) {
        perform_cut();
        follower_->tick();
    }
    changes_.tick();
}

void Coordinator::claim() {
    if (changes_.idle()) {
        const std::uint64_t number = std::max(site_.campus().coordinator, orders_.highest()) + 1;
        changes_.add(
            [number](control::Campus& own) {
                own.coordinator = number;
                return Result<>();
            },
            guard_(
                [this, number](const Result<>& claimed) { orders_.begin(claimed ? number : 0); }));
    }
}

void Coordinator::keep_logs() {
    constexpr MonoMs kKeepMs = 5'000;
    // An order is an entry too, and must not be the reason for the next one.
    constexpr std::uint64_t kReleasedMin = 8;
    const MonoMs now = site_.now();
    const bool due = now - kept_at_ >= kKeepMs;
    kept_at_ = due ? now : kept_at_;
    for (const auto& [set, members] : site_.model().groups) {
        const CampusStatus* status =
            set && !control::is_mirror(site_.model(), set) ? orders_.look(set) : nullptr;
        const Position held = position_in(other_.word.cut, set);
        const bool follows = other_.word.role == Role::kSecond && held.era == site_.campus().era;
        if (status != nullptr &&
            (!status->kept ||
             (due && follows && held.index >= raft::after(status->kept, kReleasedMin)))) {
            orders_.give(set, {.action = SetAction::kKeep, .at = held});
        }
    }
    // While nobody asks for cuts, this one tells how much waits.
    if (now - latest_.tried_at >= kQuietFaultMs && !cuts_.busy()) {
        cuts_.take(guard_([this](const Result<Cut>& cut) { note_cut(cut); }));
    }
}

void Coordinator::seal_sets() {
    const control::Campus& campus = site_.campus();
    std::vector<control::SetInCut> sealed;
    for (const auto& [set, members] : site_.model().groups) {
        const CampusStatus* status =
            set && !control::is_mirror(site_.model(), set) ? orders_.look(set) : nullptr;
        if (status != nullptr && !status->standby) {
            orders_.give(set, {.action = SetAction::kSeal, .at = {campus.era, {}}});
        } else if (status != nullptr) {
            sealed.push_back(
                {set, status->performed.index, {}, status->base, orders_.leader_of(set)});
        }
    }
    if (sealed.size() != site_.model().sets || !changes_.idle() ||
        (is_wholly_sealed(campus) && campus.cut.sets.size() == sealed.size() &&
         campus.cause != SealCause::kFollow)) {
        return;
    }
    changes_.add([cut = cut_of(site_, std::move(sealed))](control::Campus& own) {
        if (own.role == Role::kSealed && own.era == cut.era) {
            own.cut = is_same_instant(own.cut, cut) ? own.cut : cut;
            own.role = own.cause == SealCause::kFollow ? Role::kSecond : own.role;
        }
        return Result<>();
    });
}

void Coordinator::perform_cut() {
    const Cut& cut = site_.campus().cut;
    for (const control::SetInCut& set : cut.sets) {
        const CampusStatus* status = orders_.look(set.set);
        if (status != nullptr && status->standby &&
            status->performed != Position{cut.era, set.index}) {
            orders_.give(set.set, {});
        }
    }
}

void Coordinator::promote_sets() {
    const control::Campus& campus = site_.campus();
    perform_cut();
    bool all = true;
    for (const control::SetInCut& set : campus.cut.sets) {
        const CampusStatus* status = orders_.look(set.set);
        all = all && status != nullptr && !status->standby;
        if (status != nullptr && status->standby) {
            orders_.give(set.set,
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

// --- how it is -----------------------------------------------------------------------------------

std::uint64_t Coordinator::lag_bytes() const {
    std::uint64_t bytes = 0;
    for (const control::SetInCut& set : latest_.cut.sets) {
        const Position held = position_in(other_.word.cut, set.set);
        const CampusStatus* status = orders_.last_heard(set.set);
        const Index kept = status == nullptr ? set.index : status->kept;
        const Index from = std::min(set.index, held.era == latest_.cut.era ? held.index : kept);
        bytes += (set.index.value() - from.value()) * set.entry_bytes;
    }
    return bytes;
}

Heartbeat Coordinator::own_word() const {
    const control::Model& model = site_.model();
    const control::Campus& own = model.campus;
    const MonoMs now = site_.now();
    Heartbeat word{site_.options.name,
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
    word.level = model.level;
    word.sets.founded = control::founding_sets(model);
    for (const GroupId set : model.slots.sets()) {
        word.sets.now.sets.push_back({set, {}, control::first_slot_of(model.slots, set)});
    }
    word.has_own_rules = model.active_rules == 0;
    word.wall_ms = site_.core.clock().wall_ms();
    word.progress.trouble = own.role == Role::kAlone ? "" : orders_.trouble();
    if (own.role == Role::kSecond && follower_) {
        follower_->describe(word);
        word.progress.lag_bytes = other_.word.progress.lag_bytes;
    } else if (own.role == Role::kFirst) {
        const bool follows = other_.word.role == Role::kSecond;
        word.progress.lag_ms =
            follows ? other_.word.progress.lag_ms + (now - other_.heard_at) : now - role_since_;
        word.progress.lag_bytes = latest_.cut.era == own.era ? lag_bytes() : 0;
        if (!latest_.fault.empty() && now - latest_.taken_at >= kQuietFaultMs) {
            word.progress.trouble = "no cut can be taken, because " + latest_.fault;
        }
        if (!other_.word.name.empty() && other_.word.role == Role::kAlone) {
            word.progress.trouble =
                own.other + " serves alone and does not follow: stop it, or let it follow";
        }
    } else if (own.role == Role::kSealed && own.cause == SealCause::kSwitch && role_ == own.role &&
               now - role_since_ >= kSwitchPatienceMs) {
        word.wish = Heartbeat::Wish::kBack;
    }
    return word;
}

Status Coordinator::describe() const {
    const control::Campus& own = site_.campus();
    Status status{own_word(), other_.word, own.other, site_.now() - other_.heard_at};
    // Words wait behind the pieces of a copy on a slow link, and those show as well that it lives.
    if (const MonoMs piece_at = follower_ ? follower_->piece_at() : 0; piece_at > other_.heard_at) {
        status.silent_ms -= piece_at - other_.heard_at;
        status.other.wall_ms += piece_at - other_.heard_at;
    }
    if (!follower_ && !control::serves(own)) {
        status.own.cut = own.cut;
    }
    if (own.role != Role::kAlone && !other_.fault.empty() && status.silent_ms >= kQuietFaultMs) {
        status.own.progress.trouble = own.other + " does not answer: " + other_.fault;
    }
    return status;
}

}  // namespace causeway::campus
