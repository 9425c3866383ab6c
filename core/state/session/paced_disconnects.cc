#include "core/state/session/paced_disconnects.h"

#include <utility>

namespace causeway::state {

void PacedDisconnects::load() {
    for (const WorkItem& item : work_list_.quiet()) {
        if (item.kind == WorkItem::Kind::kLeave) {
            for (ByteReader in(item.text); !in.at_end() && !in.failed();) {
                deferred_epochs_.insert(in.varint());
            }
        }
    }
}

bool PacedDisconnects::try_defer_disconnect(std::uint64_t epoch) {
    if (context_.below_level_21() ||
        (deferred_epochs_.empty() && ++disconnects_in_entry_ <= kImmediateDisconnectsPerEntryMax)) {
        return false;
    }
    deferred_epochs_.insert(epoch);
    ByteWriter(encoded_epochs_deferred_in_entry_).varint(epoch);
    return true;
}

std::vector<std::uint64_t> PacedDisconnects::take_deferred_epochs(std::size_t count) {
    std::vector<std::uint64_t> taken;
    while (taken.size() < count && work_list_.has_quiet() &&
           work_list_.front_quiet().kind == WorkItem::Kind::kLeave) {
        WorkItem leave = work_list_.front_quiet();
        work_list_.pop(leave);
        ByteReader in(leave.text);
        while (taken.size() < count && !in.at_end() && !in.failed()) {
            taken.push_back(in.varint());
        }
        if (!in.at_end() && !in.failed()) {
            leave.text = std::string(in.rest());
            work_list_.add(std::move(leave));
        }
    }
    return taken;
}

std::vector<std::uint64_t> PacedDisconnects::end_entry() {
    disconnects_in_entry_ = 0;
    if (!encoded_epochs_deferred_in_entry_.empty()) {
        WorkItem leave;
        leave.kind = WorkItem::Kind::kLeave;
        leave.text = std::exchange(encoded_epochs_deferred_in_entry_, {});
        work_list_.add(std::move(leave));
    } else if (deferred_epochs_.empty() && deferred_epochs_.capacity() != 0) {
        deferred_epochs_ = {};
    }
    return connects_in_entry_ == 0 ? std::vector<std::uint64_t>{}
                                   : take_deferred_epochs(std::exchange(connects_in_entry_, 0));
}

}  // namespace causeway::state
