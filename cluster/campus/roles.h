// When a campus changes its role, and what speaks against that
// (docs/decisions/0052-second-campus.md). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/campus/words.h"

namespace causeway::campus {

[[nodiscard]] const char* name_of(Role role);
// They have the same entries of the same logs.
[[nodiscard]] bool is_same_instant(const Cut& one, const Cut& other);
// It is sealed, and Campus::cut says where each set has stopped.
[[nodiscard]] bool is_wholly_sealed(const control::Campus& own);
// It has acknowledged what the other campus lacks, and waits for an operator.
[[nodiscard]] bool is_superseded(Role role, control::SealCause cause);
// The second campus holds a cut of the first that is at most a few seconds old.
[[nodiscard]] bool is_caught_up(const Word& first, const Word& second);

// Effect: what the other campus's word calls for. `new_era` is a random number that is not 0.
void react(const Word& other, std::uint64_t new_era, control::Campus& own);
void seal(control::SealCause cause, control::Campus& own);
// Precondition: it has a cut, and does not serve.
void promote(bool forced, std::uint64_t new_era, control::Campus& own);

// Why a cluster with this model cannot hold that campus's sets, with the remedy. Empty: it can.
[[nodiscard]] std::string misfit(const control::Model& model, const Word& other);
// The same, and also why a second campus must not go on following by itself.
[[nodiscard]] std::string against_following(const control::Model& model, const Word& other);

// For the program's log. Empty: nothing that an operator cares about has changed.
[[nodiscard]] std::string news_of(const control::Campus& before, const control::Campus& now);

}  // namespace causeway::campus
