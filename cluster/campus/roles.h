// The rules by which a campus changes its role, and the obstacles that prevent a change
// (docs/decisions/0052-second-campus.md). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/campus/messages.h"

namespace causeway::campus {

// The other campus counts as alive if its last heartbeat arrived within this time.
inline constexpr std::uint64_t kHeartbeatTimeoutMs = 3'000;

[[nodiscard]] const char* name_of(Role role);
[[nodiscard]] bool cuts_end_at_same_entries(const Cut& one, const Cut& other);
// Returns whether the campus is sealed and Campus::cut records where each set has stopped.
[[nodiscard]] bool is_fully_sealed(const control::Campus& own);
// Returns whether a campus was sealed because the other one was promoted in its place.
[[nodiscard]] bool is_superseded(Role role, control::SealCause cause);
// Returns whether the second campus holds a cut of the first that is at most a few seconds old.
[[nodiscard]] bool is_caught_up(const Heartbeat& first, const Heartbeat& second);

// Changes `own` as the other campus's heartbeat requires. `new_era` must be random and not 0.
void update_role_from_heartbeat(const Heartbeat& other, std::uint64_t new_era,
                                control::Campus& own);
void seal(control::SealCause cause, control::Campus& own);
// Begins the promotion of this campus, which must have a cut and must not be serving.
void promote(bool forced, std::uint64_t new_era, control::Campus& own);
// Records `second` as the follower of this campus. An error leaves `own` as it is.
Result<> accept_follower(const Heartbeat& second, std::uint64_t new_era, control::Campus& own);
// This campus gives up its data to follow `first`. An error leaves `own` as it is.
Result<> begin_following(const Heartbeat& first, const control::Model& model, std::uint64_t new_era,
                         control::Campus& own);

// Returns why this cluster cannot hold the other campus's sets, with the remedy, or an empty text.
[[nodiscard]] std::string incompatibility_reason(const control::Model& model,
                                                 const Heartbeat& other);
// Returns why a second campus must stop following until an operator acts, or an empty text.
[[nodiscard]] std::string following_obstacle(const control::Model& model, const Heartbeat& other);

// Returns the reasons why this campus cannot be promoted. `trouble` describes a stuck set. Whether
// the first campus is down is not considered, so that this can be checked while it serves.
[[nodiscard]] std::vector<std::string> promotion_obstacles(const control::Campus& own,
                                                           const Status& status,
                                                           const std::string& trouble);
// Returns promotion_obstacles(), and one more reason if the first campus is still alive.
[[nodiscard]] std::vector<std::string> forced_promotion_obstacles(const control::Campus& own,
                                                                  const Status& status,
                                                                  const std::string& trouble,
                                                                  bool gives_cuts);
[[nodiscard]] std::vector<std::string> switch_obstacles(const control::Model& model,
                                                        const Status& status);
// Returns warnings for the operator about conditions that prevent nothing yet.
[[nodiscard]] std::vector<std::string> operator_warnings(const control::Campus& own,
                                                         const Status& status);

[[nodiscard]] std::string role_change_log_line(const control::Campus& before,
                                               const control::Campus& now);  // empty: no change

}  // namespace causeway::campus
