#include "cluster/campus/copier.h"

#include <utility>

#include <absl/strings/str_cat.h>

#include "cluster/members/problems.h"

namespace causeway::campus {

SetLogCopier::Progress SetLogCopier::copy_entries_up_to_cut(const Cut& cut, const Cut& origin,
                                                            bool may_copy) {
    bool under_way = false;
    bool passed = false;
    for (const control::SetInCut& set : cut.sets) {
        const Progress one =
            copy_failed_ ? Progress::kFailed : copy_entries_up_to_cut(cut, set, origin, may_copy);
        under_way = under_way || one == Progress::kUnderWay;
        passed = passed || one == Progress::kSetIsBeyondCut;
    }
    if (!sets_being_fetched_.empty() || (under_way && !copy_failed_)) {
        return Progress::kUnderWay;
    }
    if (std::exchange(copy_failed_, false)) {
        return Progress::kFailed;
    }
    return passed ? Progress::kSetIsBeyondCut : Progress::kAllSetsAtCut;
}

SetLogCopier::Progress SetLogCopier::copy_entries_up_to_cut(const Cut& cut,
                                                            const control::SetInCut& set,
                                                            const Cut& origin, bool may_copy) {
    if (const std::string why = set_order_sender_.take_entries_refusal_reason(set.set);
        !why.empty()) {
        copy_failed_ = true;
        last_error_ = node::group_text(set.set) + " takes no more: " + why;
        return Progress::kFailed;
    }
    const CampusStatus* status =
        sets_being_fetched_.contains(set.set) ? nullptr : set_order_sender_.current_status(set.set);
    const Position recorded = position_in(context_.campus().cut, set.set);
    // The set must first apply the recorded cut, so that its staged entries are not discarded.
    if (status == nullptr || !status->standby ||
        (recorded.serving_period != 0 && status->applied != recorded)) {
        return Progress::kUnderWay;
    }
    Request request{.target_node = set.node, .set = set.set, .era = cut.era};
    const bool stranded = sets_needing_full_copy_.contains(set.set);
    if (stranded || status->staged.serving_period != cut.era) {
        if (!may_copy) {
            return Progress::kSetIsBeyondCut;
        }
        if (!stranded && set.base && recorded.serving_period != 0 &&
            recorded == position_in(origin, set.set)) {
            set_order_sender_.send_order(set.set, {.action = CampusOrder::Action::kAttach,
                                                   .at = {cut.era, Index(set.base.value() - 1)}});
            return Progress::kUnderWay;
        }
        request.kind = RequestKind::kOpenCopy;
    } else if (status->awaits_chunks) {
        request.kind = RequestKind::kChunk;
        request.target_node = NodeId(status->table_sender_node);
        request.after_index = status->staged.index;
        request.chunk_or_cut_number = status->chunks;
    } else if (status->staged.index < set.index) {
        request.kind = RequestKind::kEntries;
        request.after_index = status->staged.index;
        request.last_index = set.index;
    } else {
        return status->staged.index == set.index ? Progress::kAllSetsAtCut
                                                 : Progress::kSetIsBeyondCut;
    }
    fetch_piece(request);
    return Progress::kUnderWay;
}

void SetLogCopier::fetch_piece(const Request& request) {
    constexpr std::size_t kConcurrentFetchesMax = 8;
    if (sets_being_fetched_.size() >= kConcurrentFetchesMax) {
        return;
    }
    sets_being_fetched_.insert(request.set);
    context_.ports.call_other_campus(
        request, callback_guard_([this, request](const Result<std::string>& answer) {
            sets_being_fetched_.erase(request.set);
            if (const Result<LogOrTablePiece> piece = decode_answer<LogOrTablePiece>(answer)) {
                last_piece_received_at_ = context_.now();
                send_piece_to_set(request, *piece);
            } else {
                copy_failed_ = true;
                last_error_ = piece.error().message;
            }
        }));
}

void SetLogCopier::send_piece_to_set(const Request& asked, const LogOrTablePiece& piece) {
    using Action = CampusOrder::Action;
    if (context_.campus().role != Role::kSecond) {
        return;
    }
    if (piece.is_compacted_or_abandoned) {
        sets_needing_full_copy_.insert(asked.set);
        context_.ports.log_line(absl::StrCat(context_.campus().other, " no longer has what ",
                                             node::group_text(asked.set),
                                             " needs next, so its table is copied anew"));
    } else if (asked.kind == RequestKind::kOpenCopy) {
        sets_needing_full_copy_.erase(asked.set);
        set_order_sender_.send_order(asked.set,
                                     {.action = Action::kCopy,
                                      .at = {asked.era, Index(piece.entry_count_or_table_index)},
                                      .value = asked.target_node.value()});
    } else {
        const Action of_chunk = piece.is_last_chunk ? Action::kLastChunk : Action::kChunk;
        const bool chunk = asked.kind == RequestKind::kChunk;
        set_order_sender_.send_order(asked.set, {.action = chunk ? of_chunk : Action::kEntries,
                                                 .at = {asked.era, asked.after_index},
                                                 .value = chunk ? asked.chunk_or_cut_number
                                                                : piece.entry_count_or_table_index,
                                                 .bytes = piece.bytes});
    }
}

std::string SetLogCopier::progress_text() const {
    std::uint64_t sets = 0;
    std::uint64_t chunks = 0;
    for (const auto& [set, members] : context_.model().groups) {
        if (const CampusStatus* status = set_order_sender_.last_status(set);
            status != nullptr && status->table_sender_node != 0) {
            ++sets;
            chunks += status->chunks;
        }
    }
    return sets == 0 ? ""
                     : absl::StrCat("copying ", sets, sets == 1 ? " set, " : " sets, ",
                                    chunks * context_.options.piece_bytes >> 20U, " MiB so far");
}

}  // namespace causeway::campus
