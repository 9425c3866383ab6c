// The rounds in which a second campus follows the first. In each, all sets stage the entries up to
// a cut, and the control group adopts the rules and documents and then records the cut. Only then
// do the sets apply it. Core loop of the control group's leader; lives while the campus follows.
#pragma once

#include <deque>
#include <optional>
#include <string>

#include "cluster/campus/copier.h"
#include "cluster/campus/state_changes.h"

namespace causeway::campus {

class Follower {
public:
    Follower(const Site& site, Orders& orders, StateChanges& changes)
        : site_(site), changes_(changes), copier_(site, orders) {}

    [[nodiscard]] bool wants_cut() const { return !round_; }
    // Handles the first campus's heartbeat. `asked_ms` is the wall clock time of the request.
    void on_answer(const Heartbeat& first, std::uint64_t asked_ms);
    void tick();

    // Returns the recorded cut, with the last time at which the first campus was still at that cut.
    [[nodiscard]] Cut cut() const;
    [[nodiscard]] MonoMs last_piece_at() const { return copier_.last_piece_at(); }
    // Effect: fills in the fields of `own` in which a second campus reports its progress.
    void describe(Heartbeat& own) const;

private:
    struct Round {
        Cut cut{};
        Cut origin{};
        bool era_is_over = false;  // This round only leads to the origin of the next era.
        bool is_last = false;      // The first campus is sealed after this cut.
        std::uint64_t digest = 0;
        std::deque<control::Adopt> adoptions{};
        enum class Stage : std::uint8_t { kStaging, kAdopting, kWaiting } stage = Stage::kStaging;
    };
    [[nodiscard]] Result<Round> plan_round(const Heartbeat& first, std::uint64_t asked_ms) const;
    // Creates the sets that the cut has and this campus lacks. Returns true once each has a voter.
    bool create_new_sets();
    [[nodiscard]] std::vector<control::Newcomer> sets_to_create() const;
    void adopt_next();
    void record_cut();
    void end_round(const std::string& trouble);

    const Site& site_;
    StateChanges& changes_;
    Copier copier_;
    std::optional<Round> round_;
    std::uint64_t digest_ = 0;           // the digest of the adopted rules and documents
    std::uint64_t unreachable_era_ = 0;  // an era whose end cannot be reached by entries
    Cut confirmed_;                      // the newest cut with the same entries as the recorded one
    MonoMs founded_at_ = 0;
    std::string trouble_;
    CallbackGuard guard_;
};

}  // namespace causeway::campus
