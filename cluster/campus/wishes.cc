#include "cluster/campus/wishes.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cluster/campus/roles.h"
#include "cluster/control/campus.h"

namespace causeway::campus {
namespace {

// The other campus counts as there if it has spoken within this time.
constexpr MonoMs kFreshMs = 3'000;
constexpr std::uint64_t kClocksApartMsMax = 10'000;
constexpr MonoMs kWishMs = 5'000;

// It is answered once: with a failure if nobody else has done so by its end.
class Promise {
public:
    explicit Promise(Answered answered) : answered_(std::move(answered)) {}
    ~Promise() { (*this)(fail("the control group has lost its leader: try again")); }
    Promise(const Promise&) = delete;
    Promise& operator=(const Promise&) = delete;

    void operator()(Result<std::string> answer) {
        if (answered_) {
            std::exchange(answered_, nullptr)(std::move(answer));
        }
    }
    [[nodiscard]] bool open() const { return static_cast<bool>(answered_); }

private:
    Answered answered_;
};

StateChanges::Done answering(Answered answered) {
    return [answered = std::move(answered)](const Result<>& done) mutable {
        answered(done.map([] { return std::string(); }));
    };
}

std::uint64_t clocks_apart_ms(const Status& status) {
    const std::uint64_t there = status.other.wall_ms + status.silent_ms;
    return status.other.name.empty()
               ? 0
               : std::max(there, status.own.wall_ms) - std::min(there, status.own.wall_ms);
}

Result<> begin_following(const Word& first, const control::Model& model, std::uint64_t new_era,
                         control::Campus& own) {
    if (own.role == Role::kFirst || own.role == Role::kPromoting) {
        return fail("this campus has begun to serve meanwhile");
    }
    if (const std::string why = misfit(model, first); !why.empty()) {
        return fail(why);
    }
    if (own.role == Role::kAlone) {
        own.era = new_era;
    }
    if (own.role != Role::kSecond) {
        seal(control::SealCause::kFollow, own);
    }
    own.other = first.name;
    own.reference = first.reference;
    own.follows = first.era;
    return {};
}

}  // namespace

void Wishes::take(const Request& request, Answered answered) {
    if (request.step == Step::kStatus) {
        answered(encode(status()));
    } else if (site_.model().level < kLevelOfCampuses) {
        answered(
            fail("a second campus needs format level 10: run version 1.9 on every node, and "
                 "then `causeway cluster upgrade finish`"));
    } else if (request.step == Step::kFollow) {
        follow(request.sure, std::move(answered));
    } else if (request.step == Step::kSwitch) {
        switch_over(request, std::move(answered));
    } else if (request.step == Step::kPromote) {
        promote_by_force(std::move(answered));
    } else if (request.step == Step::kLeave) {
        leave(std::move(answered));
    } else {
        export_page(request, std::move(answered));
    }
}

Status Wishes::status() const {
    Status status = describe_();
    status.against_promote = against_promote(status);
    status.against_switch = against_switch(status);
    const bool first = control::serves(site_.campus());
    if (status.own.role != Role::kAlone && (first ? status.own : status.other).has_own_rules) {
        status.remarks.emplace_back(
            "rules are read from each node's rules_dir, which is not copied: keep the folders "
            "alike, or run `causeway rules apply`");
    }
    if (const std::uint64_t apart_ms = clocks_apart_ms(status); apart_ms > kClocksApartMsMax) {
        status.remarks.push_back(absl::StrCat(
            "the clocks of the campuses are ", apart_ms / 1000,
            " s apart; if the second one's is ahead, a promotion lets sessions and messages expire "
            "so much earlier"));
    }
    if (!status.other.name.empty() && status.other.level != status.own.level) {
        status.remarks.emplace_back(
            "the campuses have different format levels, and the lower one cannot follow the "
            "higher");
    }
    return status;
}

// Whether the first campus is down is not asked here, so that this can be checked while it serves.
std::vector<std::string> Wishes::against_promote(const Status& status) const {
    const control::Campus& own = site_.campus();
    if (own.role == Role::kAlone) {
        return {"this campus has no second one, and follows none: see `causeway campus follow`"};
    }
    if (own.role == Role::kFirst || own.role == Role::kPromoting) {
        return {"this campus serves; ask the second one"};
    }
    if (own.cut.generation == 0 || (own.role == Role::kSealed && !is_wholly_sealed(own))) {
        return {own.role == Role::kSealed ? "not all sets of this campus are sealed yet"
                                          : "this campus has no whole copy yet"};
    }
    std::vector<std::string> reasons;
    if (std::string why = orders_.trouble();
        !why.empty() && !status.own.doing.starts_with("copy")) {
        reasons.push_back(std::move(why));
    }
    return reasons;
}

std::vector<std::string> Wishes::against_switch(const Status& status) const {
    const bool first = status.own.role == Role::kFirst;
    const Word& serving = first ? status.own : status.other;
    const Word& second = first ? status.other : status.own;
    if (status.own.role == Role::kAlone) {
        return {"no second campus follows this one"};
    }
    if (status.other.name.empty() || status.silent_ms > kFreshMs) {
        return {status.other_name + " does not answer"};
    }
    if (serving.role != Role::kFirst || second.role != Role::kSecond) {
        return {absl::StrCat("this campus is ", name_of(status.own.role), ", and ",
                             status.other_name, " is ", name_of(status.other.role))};
    }
    std::vector<std::string> reasons;
    // A sealed set cannot be copied, so the second campus must have the child of the last split.
    if (!is_caught_up(serving, second) || (first && second.cut.sets.size() != site_.model().sets)) {
        reasons.push_back(absl::StrCat(second.name, " has not caught up",
                                       second.trouble.empty() ? "" : ": ", second.trouble));
    }
    if (first && control::is_growing(site_.model())) {
        reasons.emplace_back("sets are splitting: wait, or run `causeway cluster grow --cancel`");
    }
    if (clocks_apart_ms(status) > kClocksApartMsMax) {
        reasons.emplace_back("the clocks of the campuses are more than 10 s apart: set them");
    }
    return reasons;
}

void Wishes::follow(bool sure, Answered answered) {
    const Role role = site_.campus().role;
    const auto promise = std::make_shared<Promise>(std::move(answered));
    if (role == Role::kFirst || role == Role::kPromoting) {
        return (*promise)(fail("this campus serves, and " + site_.campus().other +
                               " is its second: to turn that, run `causeway campus switch`"));
    }
    if (role != Role::kAlone && !sure) {
        return (*promise)(fail(
            role == Role::kSecond
                ? "this campus follows already; with --discard it gives up its copy for a new one"
                : "this campus holds what the other one lacks: save that with `causeway campus "
                  "export`, and then add --discard"));
    }
    const auto pair = guard_([this, promise] {
        Word own = describe_().own;
        own.wish = Word::Wish::kPair;
        site_.ports.call_other(
            {.step = Step::kWord, .bytes = encode(own)},
            guard_([this, promise](const Result<std::string>& answer) {
                const Result<Word> first = decoded<Word>(answer);
                if (!first) {
                    return (*promise)(tl::unexpected(first.error()));
                }
                changes_.add(
                    [&site = site_, word = *first](control::Campus& campus) {
                        return begin_following(word, site.model(), site.random.next() | 1U, campus);
                    },
                    answering(
                        [promise](Result<std::string> done) { (*promise)(std::move(done)); }));
            }));
    });
    const std::vector<GroupId> sets = sure ? std::vector<GroupId>() : site_.model().slots.sets();
    const auto missing = std::make_shared<std::size_t>(sets.size() + 1);
    auto heard = [promise, missing, then = pair,
                  name = site_.options.name](const Result<std::string>& holds) mutable {
        if (!holds || !holds->empty()) {
            (*promise)(holds ? fail(name +
                                    " holds sessions, devices or messages, which would be "
                                    "lost: add --discard if it is the campus that is to follow")
                             : holds);
        } else if (--*missing == 0 && promise->open()) {
            then();
        }
    };
    for (const GroupId set : sets) {
        site_.ask({.step = Step::kHoldsData, .node = site_.core.leader_of(set).node, .set = set},
                  kWishMs, heard);
    }
    heard(std::string());
}

void Wishes::switch_over(const Request& request, Answered answered) {
    if (const auto reasons = against_switch(describe_()); !reasons.empty()) {
        answered(fail(absl::StrJoin(reasons, "; ")));
    } else if (site_.campus().role == Role::kSecond && request.era == 0) {
        site_.ports.call_other({.step = Step::kSwitch, .era = site_.campus().follows},
                               std::move(answered));
    } else {
        changes_.add(
            [&site = site_, era = request.era](control::Campus& own) -> Result<> {
                if (own.role != Role::kFirst || (era != 0 && era != own.era) ||
                    control::is_growing(site.model())) {
                    return fail("the campus has changed meanwhile: see `causeway campus status`");
                }
                own.grace_ms = site.options.grace_ms;
                seal(control::SealCause::kSwitch, own);
                return {};
            },
            answering(std::move(answered)));
    }
}

void Wishes::promote_by_force(Answered answered) {
    const Status known = describe_();
    std::vector<std::string> reasons = against_promote(known);
    const bool heard = !known.other.name.empty() && known.silent_ms <= kFreshMs;
    const bool serves = heard && known.other.role == Role::kFirst;
    const bool gives_cuts = cut_at_ != 0 && site_.now() - cut_at_ <= kFreshMs;
    if (reasons.empty() && (known.own.role == Role::kSecond ? gives_cuts : serves)) {
        reasons.push_back(
            known.other_name +
            " has served within the last 3 s; `causeway campus switch` loses nothing");
    }
    if (heard && known.other.role == Role::kAlone) {
        reasons.push_back(known.other_name + " serves alone, and would go on: stop it first");
    }
    if (!reasons.empty()) {
        answered(fail(absl::StrJoin(reasons, "; ")));
        return;
    }
    changes_.add(
        [&site = site_, cut = known.own.cut](control::Campus& own) {
            if (own.role == Role::kSecond || is_wholly_sealed(own)) {
                own.cut = is_same_instant(own.cut, cut) ? cut : own.cut;
                own.grace_ms = site.options.grace_ms;
                promote(true, site.random.next() | 1U, own);
            }
            return Result<>();
        },
        answering(std::move(answered)));
}

void Wishes::leave(Answered answered) {
    changes_.add(
        [](control::Campus& own) -> Result<> {
            if (!control::serves(own)) {
                return fail("only the campus that serves can let the other one go");
            }
            own.role = Role::kAlone;
            return {};
        },
        answering(std::move(answered)));
}

// If the other campus was promoted to its own seal, all of this era lies behind that.
void Wishes::export_page(const Request& request, Answered answered) {
    const control::Campus& own = site_.campus();
    if (!is_superseded(own.role, own.cause) || !is_wholly_sealed(own)) {
        answered(
            fail("there is something to export only in a campus that has sealed itself after "
                 "the other one was promoted: see `causeway campus status`"));
        return;
    }
    const auto set =
        std::ranges::lower_bound(own.cut.sets, request.set, {}, &control::SetInCut::set);
    if (set == own.cut.sets.end()) {
        answered(encode(Tail{}));
        return;
    }
    const control::SetInCut* theirs = control::find_set(own.origin, set->set);
    Index after = request.after;
    if (!after && theirs != nullptr) {
        after = own.origin.campus == own.cut.campus ? theirs->index : set->base;
    }
    site_.ask({.step = Step::kTail,
               .node = holder_of(site_, *set),
               .set = set->set,
               .after = after,
               .upto = set->index,
               .sure = !request.after},
              kWishMs, std::move(answered));
}

}  // namespace causeway::campus
