#include "core/state/session/paced_disconnects.h"

#include <utility>

namespace causeway::state {

void PacedDisconnects::load() {
    for (const WorkItem& item : work_.quiet()) {
        if (item.kind == WorkItem::Kind::kLeave) {
            for (ByteReader in(item.text); !in.at_end() && !in.failed();) {
                epochs_.insert(in.varint());
            }
        }
    }
}

bool PacedDisconnects::try_defer(std::uint64_t epoch) {
    if (context_.below_level_21() ||
        (epochs_.empty() && ++disconnects_in_entry_ <= kUndeferredMax)) {
        return false;
    }
    epochs_.insert(epoch);
    ByteWriter(deferred_in_entry_).varint(epoch);
    return true;
}

std::vector<std::uint64_t> PacedDisconnects::take_epochs(std::size_t count) {
    std::vector<std::uint64_t> taken;
    while (taken.size() < count && work_.has_quiet() &&
           work_.front_quiet().kind == WorkItem::Kind::kLeave) {
        WorkItem leave = work_.front_quiet();
        work_.pop(leave);
        ByteReader in(leave.text);
        while (taken.size() < count && !in.at_end() && !in.failed()) {
            taken.push_back(in.varint());
        }
        if (!in.at_end() && !in.failed()) {
            leave.text = std::string(in.rest());
            work_.add(std::move(leave));
        }
    }
    return taken;
}

std::vector<std::uint64_t> PacedDisconnects::end_entry() {
    disconnects_in_entry_ = 0;
    if (!deferred_in_entry_.empty()) {
        WorkItem leave;
        leave.kind = WorkItem::Kind::kLeave;
        leave.text = std::exchange(deferred_in_entry_, {});
        work_.add(std::move(leave));
    } else if (epochs_.empty() && epochs_.capacity() != 0) {
        epochs_ = {};
    }
    return connects_in_entry_ == 0 ? std::vector<std::uint64_t>{}
                                   : take_epochs(std::exchange(connects_in_entry_, 0));
}

}  // namespace causeway::state
