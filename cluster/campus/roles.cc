#include "cluster/campus/roles.h"

#include <algorithm>
#include <tuple>

#include <absl/strings/str_cat.h>

#include "cluster/control/campus.h"
#include "cluster/control/folder_rules.h"
#include "core/base/check.h"

namespace causeway::campus {
namespace {

using absl::StrCat;
using control::SealCause;

constexpr std::uint64_t kClockSkewMsMax = 10'000;
constexpr const char* kStartEmptyAdvice = "start this campus with empty data directories";

// A campus that is sealed for a switch may still serve again.
bool may_serve(const Heartbeat& heartbeat) {
    return heartbeat.role != Role::kSecond &&
           (heartbeat.role != Role::kSealed || heartbeat.seal_cause == SealCause::kSwitch);
}

bool has_higher_precedence(const Heartbeat& other, const control::Campus& own) {
    return may_serve(other) && std::tie(other.promotion_generation, other.promoted_by_force,
                                        other.era) > std::tie(own.generation, own.forced, own.era);
}

std::uint64_t clock_skew_ms(const Status& status) {
    const std::uint64_t there = status.other.wall_ms + status.ms_since_other_heartbeat;
    return status.other.name.empty()
               ? 0
               : std::max(there, status.own.wall_ms) - std::min(there, status.own.wall_ms);
}

bool has_split_differently(const control::Model& model, const Heartbeat& other) {
    const Cut& sets = other.offered_or_held_cut.sets.empty() ? other.sets.current_layout
                                                             : other.offered_or_held_cut;
    return !sets.sets.empty() && !control::slots_of(sets, model);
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

bool cuts_end_at_same_entries(const Cut& one, const Cut& other) {
    return one.era == other.era &&
           std::ranges::equal(one.sets, other.sets, [](const auto& a, const auto& b) {
               return a.set == b.set && a.index == b.index;
           });
}

bool is_fully_sealed(const control::Campus& own) {
    return own.role == Role::kSealed && own.cut.era == own.era;
}

bool is_superseded(Role role, SealCause cause) {
    return role == Role::kSealed && cause == SealCause::kSuperseded;
}

bool is_caught_up(const Heartbeat& first, const Heartbeat& second) {
    constexpr std::uint64_t kLagMsMax = 3'000;
    return first.role == Role::kFirst && second.role == Role::kSecond &&
           second.offered_or_held_cut.era == first.era && second.progress.lag_ms <= kLagMsMax &&
           second.progress.current_task.empty();
}

void seal(SealCause cause, control::Campus& own) {
    CW_CHECK(own.role != Role::kSecond && own.role != Role::kPromoting,
             "only sets that serve or are sealed have an end to seal");
    own.role = Role::kSealed;
    own.cause = cause;
}

void promote(bool forced, std::uint64_t new_era, control::Campus& own) {
    CW_CHECK(own.role == Role::kSecond || is_fully_sealed(own), "INV-one-campus-serves");
    CW_CHECK(new_era != 0, "era 0 means that there is none");
    own.role = Role::kPromoting;
    own.origin = own.cut;
    own.generation = std::max(own.generation, own.cut.generation) + 1;
    own.forced = forced;
    own.era = new_era;
    own.follows = 0;
}

Result<> accept_follower(const Heartbeat& second, std::uint64_t new_era, control::Campus& own) {
    if (!control::serves(own)) {
        return fail("the other campus does not serve, so it cannot be followed");
    }
    if (own.role == Role::kFirst && own.other != second.name) {
        return fail("the other campus is followed by " + own.other +
                    " already: run `causeway campus leave` there first");
    }
    own.role = Role::kFirst;
    own.other = second.name;
    own.reference = second.server_reference;
    own.generation = std::max({own.generation, second.promotion_generation, std::uint64_t{1}});
    own.era = own.era == 0 ? new_era : own.era;
    return {};
}

Result<> begin_following(const Heartbeat& first, const control::Model& model, std::uint64_t new_era,
                         control::Campus& own) {
    if (own.role == Role::kFirst || own.role == Role::kPromoting) {
        return fail("this campus has begun to serve meanwhile");
    }
    if (const std::string why = incompatibility_reason(model, first); !why.empty()) {
        return fail(why);
    }
    if (own.role == Role::kAlone) {
        own.era = new_era;
    }
    if (own.role != Role::kSecond) {
        seal(SealCause::kFollow, own);
    }
    own.other = first.name;
    own.reference = first.server_reference;
    own.follows = first.era;
    return {};
}

// A campus in the role kAlone has ended the pairing, so the other campus can never seal it.
void update_role_from_heartbeat(const Heartbeat& other, std::uint64_t new_era,
                                control::Campus& own) {
    if (own.role == Role::kAlone || other.name != own.other) {
        return;
    }
    own.reference = other.server_reference;
    const bool switches = own.role == Role::kSealed && own.cause == SealCause::kSwitch;
    if ((own.role == Role::kFirst || switches) && has_higher_precedence(other, own)) {
        seal(SealCause::kSuperseded, own);
        own.generation = other.promotion_generation;
        own.follows = other.era;
        own.origin = other.era_origin_cut;
    } else if (switches && is_fully_sealed(own) && other.role == Role::kSecond &&
               other.era_of_refused_switch == own.era) {
        promote(false, new_era, own);
    } else if (own.role == Role::kSecond &&
               other.requested_action == Heartbeat::RequestedAction::kResume) {
        own.refused = other.era;
    }
    // If this campus has no entries after the other's origin, it has nothing to export and follows.
    if (is_superseded(own.role, own.cause) && is_fully_sealed(own) &&
        cuts_end_at_same_entries(own.cut, own.origin)) {
        own.role = Role::kSecond;
    }
}

std::string incompatibility_reason(const control::Model& model, const Heartbeat& other) {
    if (other.format_level > model.level) {
        return StrCat(other.name, " has format level ", other.format_level,
                      ", and this campus only ", model.level, ": upgrade this campus first");
    }
    if (other.sets.founding_count != control::founding_sets(model)) {
        return StrCat(other.name, " was founded with cluster.sets = ", other.sets.founding_count,
                      ", and this campus with ", control::founding_sets(model),
                      ": set that key, and ", kStartEmptyAdvice);
    }
    if (control::is_growing(model) || has_split_differently(model, other)) {
        return StrCat("the sets here have split otherwise than those of ", other.name, ": ",
                      kStartEmptyAdvice, ", and run `causeway campus follow`");
    }
    if (other.nodes_read_own_rule_folders && model.active_rules != 0 &&
        model.level < control::kLevelOfFolderRules) {
        return StrCat("the nodes of ", other.name,
                      " read their own rules, and these no longer do: ",
                      "run `causeway rules apply` there, or ", kStartEmptyAdvice);
    }
    return "";
}

std::string following_obstacle(const control::Model& model, const Heartbeat& other) {
    const std::uint64_t follows = model.campus.follows;
    if (!may_serve(other)) {
        return StrCat(other.name, " does not serve either: run `causeway campus promote` in one");
    }
    if (other.era != follows && other.era_origin_cut.era != follows) {
        return StrCat(other.name,
                      " is new, restored or recovered, so the copy here stays as it is: promote "
                      "it, or ",
                      has_split_differently(model, other)
                          ? StrCat(kStartEmptyAdvice, ", because its sets have split otherwise")
                          : "replace it with `causeway campus follow --discard`");
    }
    if (other.role == Role::kAlone) {
        return StrCat(other.name,
                      " has let this campus go: `causeway campus follow --discard` begins again");
    }
    return incompatibility_reason(model, other);
}

std::vector<std::string> promotion_obstacles(const control::Campus& own, const Status& status,
                                             const std::string& trouble) {
    if (own.role == Role::kAlone) {
        return {"this campus has no second one, and follows none: see `causeway campus follow`"};
    }
    if (own.role == Role::kFirst || own.role == Role::kPromoting) {
        return {"this campus serves; ask the second one"};
    }
    if (own.cut.generation == 0 || (own.role == Role::kSealed && !is_fully_sealed(own))) {
        return {own.role == Role::kSealed ? "not all sets of this campus are sealed yet"
                                          : "this campus has no whole copy yet"};
    }
    if (!trouble.empty() && !status.own.progress.current_task.starts_with("copy")) {
        return {trouble};
    }
    return {};
}

std::vector<std::string> forced_promotion_obstacles(const control::Campus& own,
                                                    const Status& status,
                                                    const std::string& trouble, bool gives_cuts) {
    std::vector<std::string> reasons = promotion_obstacles(own, status, trouble);
    const bool is_alive =
        !status.other.name.empty() && status.ms_since_other_heartbeat <= kHeartbeatTimeoutMs;
    const bool serves = is_alive && status.other.role == Role::kFirst;
    if (reasons.empty() && (status.own.role == Role::kSecond ? gives_cuts : serves)) {
        reasons.push_back(
            status.other_name +
            " has served within the last 3 s; `causeway campus switch` loses nothing");
    }
    if (is_alive && status.other.role == Role::kAlone) {
        reasons.push_back(status.other_name + " serves alone, and would go on: stop it first");
    }
    return reasons;
}

std::vector<std::string> switch_obstacles(const control::Model& model, const Status& status) {
    const bool first = status.own.role == Role::kFirst;
    const Heartbeat& serving = first ? status.own : status.other;
    const Heartbeat& second = first ? status.other : status.own;
    if (status.own.role == Role::kAlone) {
        return {"no second campus follows this one"};
    }
    if (status.other.name.empty() || status.ms_since_other_heartbeat > kHeartbeatTimeoutMs) {
        return {status.other_name + " does not answer"};
    }
    if (serving.role != Role::kFirst || second.role != Role::kSecond) {
        return {StrCat("this campus is ", name_of(status.own.role), ", and ", status.other_name,
                       " is ", name_of(status.other.role))};
    }
    std::vector<std::string> reasons;
    // A sealed set cannot be copied, so the second campus must have the child of the last split.
    if (!is_caught_up(serving, second) ||
        (first && second.offered_or_held_cut.sets.size() != model.sets)) {
        reasons.push_back(StrCat(second.name, " has not caught up",
                                 second.progress.obstacle.empty() ? "" : ": ",
                                 second.progress.obstacle));
    }
    if (first && control::is_growing(model)) {
        reasons.emplace_back("sets are splitting: wait, or run `causeway cluster grow --cancel`");
    }
    if (clock_skew_ms(status) > kClockSkewMsMax) {
        reasons.emplace_back("the clocks of the campuses are more than 10 s apart: set them");
    }
    return reasons;
}

std::vector<std::string> operator_warnings(const control::Campus& own, const Status& status) {
    std::vector<std::string> remarks;
    const bool first = control::serves(own);
    if (status.own.role != Role::kAlone &&
        (first ? status.own : status.other).nodes_read_own_rule_folders) {
        remarks.emplace_back(
            "rules are read from each node's rules_dir, which is not copied: keep the folders "
            "alike, or run `causeway rules apply`");
    }
    if (const std::uint64_t apart_ms = clock_skew_ms(status); apart_ms > kClockSkewMsMax) {
        remarks.push_back(StrCat(
            "the clocks of the campuses are ", apart_ms / 1000,
            " s apart; if the second one's is ahead, a promotion lets sessions and messages expire "
            "so much earlier"));
    }
    if (!status.other.name.empty() && status.other.format_level != status.own.format_level) {
        remarks.emplace_back(
            "the campuses have different format levels, and the lower one cannot follow the "
            "higher");
    }
    return remarks;
}

std::string role_change_log_line(const control::Campus& before, const control::Campus& now) {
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
