#include "core/state/session/goodbyes.h"

#include <utility>

namespace causeway::state {

void Goodbyes::load() {
    for (const WorkItem& item : work_.quiet()) {
        if (item.kind == WorkItem::Kind::kLeave) {
            for (ByteReader in(item.text); !in.at_end() && !in.failed();) {
                epochs_.insert(in.varint());
            }
        }
    }
}

bool Goodbyes::defers(std::uint64_t epoch) {
    if (!context_.since(kLevelOfGoodbyes) || (epochs_.empty() && ++in_entry_ <= kAtOnceMax)) {
        return false;
    }
    epochs_.insert(epoch);
    ByteWriter(noted_).varint(epoch);
    return true;
}

std::vector<std::uint64_t> Goodbyes::take(std::size_t count) {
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

std::vector<std::uint64_t> Goodbyes::end_entry() {
    in_entry_ = 0;
    if (!noted_.empty()) {
        WorkItem leave;
        leave.kind = WorkItem::Kind::kLeave;
        leave.text = std::exchange(noted_, {});
        work_.add(std::move(leave));
    } else if (epochs_.empty() && epochs_.capacity() != 0) {
        epochs_ = {};
    }
    return admitted_ == 0 ? std::vector<std::uint64_t>{} : take(std::exchange(admitted_, 0));
}

}  // namespace causeway::state
