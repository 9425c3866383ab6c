// When a campus changes its role, and what speaks against that
// (docs/decisions/0052-second-campus.md). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/campus/words.h"

namespace causeway::campus {

// The other campus counts as alive if it was heard within this time.
inline constexpr std::uint64_t kFreshMs = 3'000;

[[nodiscard]] const char* name_of(Role role);
// Whether both cuts have the same entries of the same logs.
[[nodiscard]] bool is_same_instant(const Cut& one, const Cut& other);
// Whether the campus is sealed, and Campus::cut says where each set has stopped.
[[nodiscard]] bool is_wholly_sealed(const control::Campus& own);
// Whether a campus has acknowledged messages that the other lacks, and waits for an operator.
[[nodiscard]] bool is_superseded(Role role, control::SealCause cause);
// Whether the second campus holds a cut of the first that is at most a few seconds old.
[[nodiscard]] bool is_caught_up(const Heartbeat& first, const Heartbeat& second);

// Effect: changes `own` as the other campus's heartbeat requires. `new_era`: random and not 0.
void react(const Heartbeat& other, std::uint64_t new_era, control::Campus& own);
void seal(control::SealCause cause, control::Campus& own);
// Precondition: the campus has a cut, and does not serve.
void promote(bool forced, std::uint64_t new_era, control::Campus& own);
// Effect: `second` follows this campus from now on. An error leaves `own` as it is.
Result<> pair(const Heartbeat& second, std::uint64_t new_era, control::Campus& own);
// Effect: this campus gives up its data to follow `first`. An error leaves `own` as it is.
Result<> begin_following(const Heartbeat& first, const control::Model& model, std::uint64_t new_era,
                         control::Campus& own);

// Why a cluster with this model cannot hold the other campus's sets, with the remedy, or empty.
[[nodiscard]] std::string misfit(const control::Model& model, const Heartbeat& other);
// As misfit(), and also why a second campus must not go on following without an operator.
[[nodiscard]] std::string against_following(const control::Model& model, const Heartbeat& other);

// Why this campus could not be promoted. `trouble` is Orders::trouble(). Whether the first campus
// is down is not considered, so that this can be checked while it serves.
[[nodiscard]] std::vector<std::string> against_promote(const control::Campus& own,
                                                       const Status& status,
                                                       const std::string& trouble);
// As against_promote(), and also that the first campus is alive: it `gives_cuts`, or serves.
[[nodiscard]] std::vector<std::string> against_force(const control::Campus& own,
                                                     const Status& status,
                                                     const std::string& trouble, bool gives_cuts);
[[nodiscard]] std::vector<std::string> against_switch(const control::Model& model,
                                                      const Status& status);
// What an operator should know, although it prevents nothing yet.
[[nodiscard]] std::vector<std::string> remarks_on(const control::Campus& own, const Status& status);

// A line for the program's log about the change. Empty: nothing that concerns an operator.
[[nodiscard]] std::string news_of(const control::Campus& before, const control::Campus& now);

}  // namespace causeway::campus
