#include "cluster/campus/roles.h"

#include <algorithm>
#include <tuple>

#include <absl/strings/str_cat.h>

#include "cluster/control/campus.h"

namespace causeway::campus {
namespace {

using absl::StrCat;
using control::SealCause;

constexpr const char* kBeginEmpty = "start this campus with empty data directories";

// A campus that is sealed for a switch may still serve again.
bool may_serve(const Word& word) {
    return word.role != Role::kSecond &&
           (word.role != Role::kSealed || word.cause == SealCause::kSwitch);
}

bool outranks(const Word& other, const control::Campus& own) {
    return may_serve(other) && std::tie(other.generation, other.forced, other.era) >
                                   std::tie(own.generation, own.forced, own.era);
}

}  // namespace

const char* name_of(Role role) {
    switch (role) {
        case Role::kAlone:
            return "alone";
        case Role::kFirst:
            return "first";
        case Role::kSealed:
            return "sealed";
        case Role::kSecond:
            return "second";
        case Role::kPromoting:
            return "promoting";
    }
    return "unknown";
}

bool is_same_instant(const Cut& one, const Cut& other) {
    return one.era == other.era &&
           std::ranges::equal(one.sets, other.sets, [](const auto& a, const auto& b) {
               return a.set == b.set && a.index == b.index;
           });
}

bool is_wholly_sealed(const control::Campus& own) {
    return own.role == Role::kSealed && own.cut.era == own.era;
}

bool is_superseded(Role role, SealCause cause) {
    return role == Role::kSealed && cause == SealCause::kSuperseded;
}

bool is_caught_up(const Word& first, const Word& second) {
    constexpr std::uint64_t kLagMsMax = 3'000;
    return first.role == Role::kFirst && second.role == Role::kSecond &&
           second.cut.era == first.era && second.lag_ms <= kLagMsMax && second.doing.empty();
}

void seal(SealCause cause, control::Campus& own) {
    own.role = Role::kSealed;
    own.cause = cause;
}

void promote(bool forced, std::uint64_t new_era, control::Campus& own) {
    own.role = Role::kPromoting;
    own.origin = own.cut;
    own.generation = std::max(own.generation, own.cut.generation) + 1;
    own.forced = forced;
    own.era = new_era;
    own.follows = 0;
}

// A campus that is alone has been told to let the other one go, and so is never sealed by it.
void react(const Word& other, std::uint64_t new_era, control::Campus& own) {
    if (own.role == Role::kAlone || other.name != own.other) {
        return;
    }
    own.reference = other.reference;
    const bool switches = own.role == Role::kSealed && own.cause == SealCause::kSwitch;
    if ((own.role == Role::kFirst || switches) && outranks(other, own)) {
        seal(SealCause::kSuperseded, own);
        own.generation = other.generation;
        own.follows = other.era;
        own.origin = other.origin;
    } else if (switches && is_wholly_sealed(own) && other.role == Role::kSecond &&
               other.refused == own.era) {
        promote(false, new_era, own);
    } else if (own.role == Role::kSecond && other.wish == Word::Wish::kBack) {
        own.refused = other.era;
    }
    // With nothing behind the other's cut there is nothing to export.
    if (is_superseded(own.role, own.cause) && is_wholly_sealed(own) &&
        is_same_instant(own.cut, own.origin)) {
        own.role = Role::kSecond;
    }
}

std::string misfit(const control::Model& model, const Word& other) {
    if (other.level > model.level) {
        return StrCat(other.name, " has format level ", other.level, ", and this campus only ",
                      model.level, ": upgrade this campus first");
    }
    if (other.founding_sets != control::founding_sets(model)) {
        return StrCat(other.name, " was founded with cluster.sets = ", other.founding_sets,
                      ", and this campus with ", control::founding_sets(model),
                      ": set that key, and ", kBeginEmpty);
    }
    if (control::is_growing(model) ||
        (!other.cut.sets.empty() && !control::slots_of(other.cut, model))) {
        return StrCat("the sets here have split otherwise than those of ", other.name, ": ",
                      kBeginEmpty);
    }
    if (other.has_own_rules && model.active_rules != 0) {
        return StrCat("the nodes of ", other.name,
                      " read their own rules, and these no longer do: ",
                      "run `causeway rules apply` there, or ", kBeginEmpty);
    }
    return "";
}

std::string against_following(const control::Model& model, const Word& other) {
    const std::uint64_t follows = model.campus.follows;
    if (!may_serve(other)) {
        return StrCat(other.name, " does not serve either: run `causeway campus promote` in one");
    }
    if (other.era != follows && other.origin.era != follows) {
        return StrCat(other.name,
                      " is new, restored or recovered, so the copy here stays as it is: promote "
                      "it, or replace it with `causeway campus follow --discard`");
    }
    if (other.role == Role::kAlone) {
        return StrCat(other.name,
                      " has let this campus go: `causeway campus follow --discard` begins again");
    }
    return misfit(model, other);
}

std::string news_of(const control::Campus& before, const control::Campus& now) {
    if (before.role == now.role && (now.role != Role::kSealed || before.cause == now.cause)) {
        return "";
    }
    switch (now.role) {
        case Role::kAlone:
            return "no other campus follows this one any more";
        case Role::kFirst:
            return StrCat("this campus serves in generation ", now.generation, ", and ", now.other,
                          " is its second");
        case Role::kSecond:
            return StrCat("this campus follows ", now.other);
        case Role::kPromoting:
            return now.forced ? "this campus is promoted by force" : "this campus takes over";
        default:
            break;
    }
    if (now.cause == SealCause::kSuperseded) {
        return StrCat("this campus is sealed, because ", now.other, " serves in generation ",
                      now.generation);
    }
    return StrCat("this campus is sealed, to ",
                  now.cause == SealCause::kSwitch ? "switch to " : "follow ", now.other);
}

}  // namespace causeway::campus
