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
    // Takes the first campus's answer. `asked_ms`: this node's wall clock when it sent the request.
    void on_answer(const Heartbeat& first, std::uint64_t asked_ms);
    void tick();

    // The recorded cut, with the latest time at which the first campus was known to be at that cut.
    [[nodiscard]] Cut cut() const;
    [[nodiscard]] MonoMs piece_at() const { return copier_.piece_at(); }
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
    [[nodiscard]] Result<Round> round_of(const Heartbeat& first, std::uint64_t asked_ms) const;
    // False: the control group knows of no replica of some set yet.
    bool found_newcomers();
    [[nodiscard]] std::vector<control::Newcomer> newcomers() const;
    void adopt_next();
    void record();
    void end_round(const std::string& trouble);

    const Site& site_;
    StateChanges& changes_;
    Copier copier_;
    std::optional<Round> round_;
    std::uint64_t digest_ = 0;        // of the rules and documents that were adopted
    std::uint64_t given_up_era_ = 0;  // an era whose end cannot be reached by entries
    Cut confirmed_;                   // the newest cut with the same entries as the recorded one
    MonoMs founded_at_ = 0;
    std::string trouble_;
    Guard guard_;
};

}  // namespace causeway::campus
