#include "cluster/campus/copier.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_cat.h>

#include "cluster/members/problems.h"

namespace causeway::campus {
namespace {

constexpr std::size_t kFetchesMax = 8;

}  // namespace

Copier::Progress Copier::stage_up_to(const Cut& cut, const Cut& origin, bool may_copy) {
    bool under_way = false;
    bool passed = false;
    for (const control::SetInCut& set : cut.sets) {
        const Progress one = failed_ ? Progress::kFailed : stage_up_to(cut, set, origin, may_copy);
        under_way = under_way || one == Progress::kUnderWay;
        passed = passed || one == Progress::kPassed;
    }
    if (!fetching_.empty() || (under_way && !failed_)) {
        return Progress::kUnderWay;
    }
    if (std::exchange(failed_, false)) {
        return Progress::kFailed;
    }
    return passed ? Progress::kPassed : Progress::kReached;
}

Copier::Progress Copier::stage_up_to(const Cut& cut, const control::SetInCut& set,
                                     const Cut& origin, bool may_copy) {
    if (const std::string why = orders_.take_refusal(set.set); !why.empty()) {
        failed_ = true;
        fault_ = node::group_text(set.set) + " takes no more: " + why;
        return Progress::kFailed;
    }
    const CampusStatus* status =
        fetching_.contains(set.set) ? nullptr : orders_.current_status(set.set);
    const Position recorded = position_in(site_.campus().cut, set.set);
    // The set must first apply the recorded cut, so that its staged entries are not discarded.
    if (status == nullptr || !status->standby ||
        (recorded.era != 0 && status->performed != recorded)) {
        return Progress::kUnderWay;
    }
    Request request{.node = set.node, .set = set.set, .era = cut.era};
    const bool stranded = need_full_copy_.contains(set.set);
    if (stranded || status->staged.era != cut.era) {
        if (!may_copy) {
            return Progress::kPassed;
        }
        if (!stranded && set.base && recorded.era != 0 &&
            recorded == position_in(origin, set.set)) {
            orders_.send_order(set.set, {.action = CampusOrder::Action::kAttach,
                                         .at = {cut.era, Index(set.base.value() - 1)}});
            return Progress::kUnderWay;
        }
        request.step = Step::kOpenCopy;
    } else if (status->awaits_chunks) {
        request.step = Step::kChunk;
        request.node = NodeId(status->holder);
        request.after = status->staged.index;
        request.number = status->chunks;
    } else if (status->staged.index < set.index) {
        request.step = Step::kEntries;
        request.after = status->staged.index;
        request.upto = set.index;
    } else {
        return status->staged.index == set.index ? Progress::kReached : Progress::kPassed;
    }
    fetch_piece(request);
    return Progress::kUnderWay;
}

void Copier::fetch_piece(const Request& request) {
    if (fetching_.size() >= kFetchesMax) {
        return;
    }
    fetching_.insert(request.set);
    site_.ports.call_other_campus(request,
                                  guard_([this, request](const Result<std::string>& answer) {
                                      fetching_.erase(request.set);
                                      if (const Result<Piece> piece = decoded<Piece>(answer)) {
                                          last_piece_at_ = site_.now();
                                          stage_piece(request, *piece);
                                      } else {
                                          failed_ = true;
                                          fault_ = piece.error().message;
                                      }
                                  }));
}

void Copier::stage_piece(const Request& asked, const Piece& piece) {
    using Action = CampusOrder::Action;
    if (site_.campus().role != Role::kSecond) {
        return;
    }
    if (piece.gone) {
        need_full_copy_.insert(asked.set);
        site_.ports.note(absl::StrCat(site_.campus().other, " no longer has what ",
                                      node::group_text(asked.set),
                                      " needs next, so its table is copied anew"));
    } else if (asked.step == Step::kOpenCopy) {
        need_full_copy_.erase(asked.set);
        orders_.send_order(asked.set, {.action = Action::kCopy,
                                       .at = {asked.era, Index(piece.number)},
                                       .value = asked.node.value()});
    } else {
        const Action of_chunk = piece.last ? Action::kLastChunk : Action::kChunk;
        const bool chunk = asked.step == Step::kChunk;
        orders_.send_order(asked.set, {.action = chunk ? of_chunk : Action::kEntries,
                                       .at = {asked.era, asked.after},
                                       .value = chunk ? asked.number : piece.number,
                                       .bytes = piece.bytes});
    }
}

std::string Copier::progress_text() const {
    std::uint64_t sets = 0;
    std::uint64_t chunks = 0;
    for (const auto& [set, members] : site_.model().groups) {
        if (const CampusStatus* status = orders_.last_status(set);
            status != nullptr && status->holder != 0) {
            ++sets;
            chunks += status->chunks;
        }
    }
    return sets == 0 ? ""
                     : absl::StrCat("copying ", sets, sets == 1 ? " set, " : " sets, ",
                                    chunks * site_.options.piece_bytes >> 20U, " MiB so far");
}

}  // namespace causeway::campus
