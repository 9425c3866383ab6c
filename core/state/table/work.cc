#include "core/state/table/work.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "core/state/table/rows.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// What it waits for: a set or a session.
std::uint64_t owner_of(const WorkItem& item) {
    return item.kind == WorkItem::Kind::kReplay ? item.id : item.set.value();
}

std::string_view filter_of(const WorkItem& item) {
    return item.kind == WorkItem::Kind::kReplay ? std::string_view(item.text) : std::string_view();
}

// Comes before all that wait for the same.
WorkItem first_of(WorkItem::Kind kind, std::uint64_t owner, std::string_view filter) {
    WorkItem item;
    item.kind = kind;
    if (kind == WorkItem::Kind::kReplay) {
        item.id = owner;
    } else {
        item.set = GroupId(static_cast<std::uint32_t>(owner));
    }
    item.text = std::string(filter);
    return item;
}

}  // namespace

bool WorkList::ByOwner::operator()(const WorkItem& a, const WorkItem& b) const {
    return std::tuple(a.kind, owner_of(a), filter_of(a), a.seq) <
           std::tuple(b.kind, owner_of(b), filter_of(b), b.seq);
}

bool WorkList::load() {
    bool ok = true;
    const std::string prefix = key_of(Table::kWork);
    context_.kv.scan(prefix, after_prefix(prefix),
                     [&](std::string_view key, std::string_view value) {
                         WorkItem item;
                         item.seq = ByteReader(key.substr(1)).key_u64();
                         bool parked = false;
                         ok = decode(value, item, parked);
                         if (parked) {
                             parked_.insert(std::move(item));
                         } else {
                             list_of(item.kind).push_back(std::move(item));
                         }
                         return ok;
                     });
    return ok;
}

std::deque<WorkItem>& WorkList::list_of(WorkItem::Kind kind) {
    const bool quiet = kind == WorkItem::Kind::kDetach || kind == WorkItem::Kind::kTrim ||
                       kind == WorkItem::Kind::kFit || kind == WorkItem::Kind::kRetell || kind == WorkItem::Kind::kLeave ||
                       kind == WorkItem::Kind::kSettleAudience || kind == WorkItem::Kind::kTrimAudience;
    return quiet ? quiet_ : sending_;
}

bool WorkList::detaches_all() const {
    return std::ranges::any_of(quiet_, [](const WorkItem& item) {
        return item.kind == WorkItem::Kind::kDetach && item.id == 0;
    });
}

const WorkItem& WorkList::front() const {
    const bool quiet =
        sending_.empty() || (!quiet_.empty() && quiet_.front().seq < sending_.front().seq);
    return quiet ? quiet_.front() : sending_.front();
}

void WorkList::write(const WorkItem& item, bool parked) {
    std::string value;
    encode(item, parked, value);
    context_.kv.put(key_of(Table::kWork, item.seq), value);
}

void WorkList::add(WorkItem item) {
    item.seq = context_.meta.next_work++;
    write(item, false);
    list_of(item.kind).push_back(std::move(item));
}

void WorkList::park(WorkItem item) {
    item.seq = context_.meta.next_work++;
    if (item.kind == WorkItem::Kind::kReplay || item.kind == WorkItem::Kind::kRetell) {
        auto at = parked_.lower_bound(first_of(item.kind, owner_of(item), item.text));
        while (at != parked_.end() && at->kind == item.kind && owner_of(*at) == owner_of(item) &&
               at->text == item.text) {
            if (std::tie(at->id, at->set, at->identifier, at->options) !=
                std::tie(item.id, item.set, item.identifier, item.options)) {
                ++at;
                continue;
            }
            item.after_text = std::min(item.after_text, at->after_text);
            item.after = std::min(item.after, at->after);
            context_.kv.erase(key_of(Table::kWork, at->seq));
            at = parked_.erase(at);
        }
    }
    write(item, true);
    parked_.insert(std::move(item));
}

void WorkList::wake(GroupId set) {
    using Kind = WorkItem::Kind;
    for (const Kind kind : {Kind::kRetell, Kind::kPeerReplay, Kind::kRegroup}) {
        wake(kind, set.value());
    }
}

void WorkList::wake_replay(std::uint64_t session) { wake(WorkItem::Kind::kReplay, session); }

void WorkList::wake_next_replay(std::uint64_t session) {
    wake(WorkItem::Kind::kReplay, session, 1);
}

void WorkList::wake(WorkItem::Kind kind, std::uint64_t owner, std::size_t count_max) {
    auto at = parked_.lower_bound(first_of(kind, owner, {}));
    for (; count_max != 0 && at != parked_.end() && at->kind == kind && owner_of(*at) == owner;
         --count_max) {
        const auto woken = at++;
        context_.kv.erase(key_of(Table::kWork, woken->seq));
        add(std::move(parked_.extract(woken).value()));
    }
}

void WorkList::forget_replay(std::uint64_t session, std::string_view filter) {
    constexpr auto kReplay = WorkItem::Kind::kReplay;
    auto at = parked_.lower_bound(first_of(kReplay, session, filter));
    while (at != parked_.end() && at->kind == kReplay && at->id == session && at->text == filter) {
        context_.kv.erase(key_of(Table::kWork, at->seq));
        at = parked_.erase(at);
    }
}

void WorkList::repeat_replays(GroupId set, GroupId again) {
    const auto is_meant = [set](const WorkItem& item) {
        return item.set == set &&
               (item.kind == WorkItem::Kind::kReplay || item.kind == WorkItem::Kind::kPeerReplay);
    };
    std::vector<WorkItem> replays;
    std::copy_if(sending_.begin(), sending_.end(), std::back_inserter(replays), is_meant);
    std::copy_if(parked_.begin(), parked_.end(), std::back_inserter(replays), is_meant);
    for (WorkItem& replay : replays) {
        replay.set = again;
        replay.after = std::min(replay.after, ReplayStart::kPassesNothing);
        add(std::move(replay));
    }
}

void WorkList::disown_purges() {
    for (WorkItem& item : sending_) {
        if (item.kind == WorkItem::Kind::kPurge) {
            item.options = WorkItem::kDisowned;
            write(item, false);
        }
    }
}

bool WorkList::has_disowned_purge() const {
    return std::ranges::any_of(sending_, [](const WorkItem& item) {
        return item.kind == WorkItem::Kind::kPurge && item.options == WorkItem::kDisowned;
    });
}

void WorkList::pop(const WorkItem& item) {
    context_.kv.erase(key_of(Table::kWork, item.seq));
    list_of(item.kind).pop_front();
}

}  // namespace causeway::state
