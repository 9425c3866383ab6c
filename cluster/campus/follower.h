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
    Follower(const CampusContext& context, SetOrderSender& orders, CampusStateProposer& changes)
        : context_(context), state_proposer_(changes), set_log_copier_(context, orders) {}

    [[nodiscard]] bool needs_next_cut() const { return !current_round_; }
    // Handles the first campus's heartbeat. `asked_ms` is the wall clock time of the request.
    void on_heartbeat_reply(const Heartbeat& first, std::uint64_t asked_ms);
    void tick();

    // Returns the recorded cut, with the last time at which the first campus was still at that cut.
    [[nodiscard]] Cut recorded_cut() const;
    [[nodiscard]] MonoMs last_piece_received_at() const {
        return set_log_copier_.last_piece_received_at();
    }
    void report_progress_in(Heartbeat& own) const;

private:
    struct ReplicationRound {
        Cut target_cut{};
        Cut era_origin_cut{};
        bool era_is_over = false;          // This round only leads to the origin of the next era.
        bool is_last_before_seal = false;  // The first campus is sealed after this cut.
        std::uint64_t rules_digest = 0;
        std::deque<control::Adopt> pending_rule_and_document_copies{};
        enum class Stage : std::uint8_t { kStaging, kAdopting, kWaiting } stage = Stage::kStaging;
    };
    [[nodiscard]] Result<ReplicationRound> plan_round(const Heartbeat& first,
                                                      std::uint64_t asked_ms) const;
    // Creates the sets that the cut has and this campus lacks. Returns true once each has a voter.
    bool create_new_sets();
    [[nodiscard]] std::vector<control::Newcomer> sets_missing_locally() const;
    void propose_next_rule_or_document_copy();
    void record_cut_in_control_group();
    void end_round(const std::string& trouble);

    const CampusContext& context_;
    CampusStateProposer& state_proposer_;
    SetLogCopier set_log_copier_;
    std::optional<ReplicationRound> current_round_;
    std::uint64_t copied_rules_and_documents_digest_ = 0;
    std::uint64_t era_needing_full_copy_ = 0;  // Log entries cannot reach this era's end.
    Cut last_completed_round_cut_;
    MonoMs set_creation_requested_at_ = 0;
    std::string last_round_error_;
    CallbackGuard callback_guard_;
};

}  // namespace causeway::campus
