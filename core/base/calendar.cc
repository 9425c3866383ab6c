#include "core/base/calendar.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway {
namespace {

// A clock that comes right again may seem to have gone forward by so much less than it went back.
constexpr std::uint64_t kInexactMs = 60'000;

// The gap of the merged change moves to a later time, so that nothing ends sooner for it.
void merge_smallest_change(Calendar& calendar) {
    constexpr std::size_t kNewestKept = 8;
    std::vector<Calendar::Change>& changes = calendar.changes;
    const auto size_of = [&](std::size_t index) {
        return changes[index].gap_ms +
               static_cast<std::uint64_t>(std::abs(step_of(calendar, index)));
    };
    std::size_t smallest = 0;
    for (std::size_t i = 1; i + 1 + kNewestKept < changes.size(); ++i) {
        smallest = size_of(i) < size_of(smallest) ? i : smallest;
    }
    changes[smallest + 1].gap_ms += changes[smallest].gap_ms;
    changes[smallest + 1].void_ms += changes[smallest].void_ms;
    changes.erase(changes.begin() + static_cast<std::ptrdiff_t>(smallest));
}

// Returns what is left of `back_ms`.
std::uint64_t void_doubted_gaps(Calendar& calendar, std::uint64_t back_ms) {
    for (auto change = calendar.changes.rbegin();
         change != calendar.changes.rend() && change->at >= calendar.doubted_from; ++change) {
        const std::uint64_t part = std::min(back_ms, change->gap_ms - change->void_ms);
        change->void_ms += CAUSEWAY_BUG(kWrongClockAges) ? 0 : part;
        back_ms -= part;
    }
    return back_ms;
}

}  // namespace

std::int64_t step_of(const Calendar& calendar, std::size_t index) {
    const std::uint64_t before = index == 0 ? 0 : calendar.changes[index - 1].offset;
    return static_cast<std::int64_t>(calendar.changes[index].offset - before);
}

void Calendar::change(SetMs now, SetMs stopped_at, std::uint64_t new_offset) {
    // A leader may tell of a gap of which an earlier entry has told.
    const SetMs from = std::max(stopped_at, changes.empty() ? 0 : changes.back().at);
    Change next{now, new_offset};
    if (stopped_at != 0 && now >= from + kGapMinMs) {
        next.gap_ms = now - from;
        if (set_back_ms <= next.gap_ms + kInexactMs) {
            next.void_ms = std::min(std::exchange(set_back_ms, 0), next.gap_ms);
        }
        doubted_from = doubted_until > from ? doubted_from : now;
        doubted_until = now + kDoubtMs;
    } else if (new_offset == offset()) {
        return;
    }
    changes.push_back(next);
    const std::int64_t step = step_of(*this, changes.size() - 1);
    const auto by_ms = static_cast<std::uint64_t>(std::abs(step));
    if (step >= 0) {
        set_back_ms -= std::min(set_back_ms, by_ms);
    } else {
        const std::uint64_t left_ms = now < doubted_until ? void_doubted_gaps(*this, by_ms) : by_ms;
        set_back_ms = left_ms >= kGapMinMs ? left_ms : set_back_ms;
    }
    if (changes.size() > kChangesMax) {
        merge_smallest_change(*this);
    }
}

DateMs Calendar::date(SetMs at) const {
    const auto last = std::find_if(changes.rbegin(), changes.rend(),
                                   [at](const Change& one) { return one.at <= at; });
    return last == changes.rend() ? at : at + last->offset;
}

SetMs Calendar::time_of(DateMs date) const {
    const auto last = std::find_if(changes.rbegin(), changes.rend(), [date](const Change& one) {
        return one.at + one.offset <= date;
    });
    return last == changes.rend() ? date : date - last->offset;
}

SetMs Calendar::past_time_of(DateMs date, SetMs now) const {
    constexpr SetMs kSetsDifferMs = 10'000;
    const SetMs at = time_of(date);
    return changes.empty() || at <= now + kSetsDifferMs ? at : now;
}

DateMs Calendar::repeats_until() const {
    constexpr std::int64_t kRepeatedMaxMs = 3'660'000;
    DateMs until = 0;
    for (std::size_t i = 0; i < changes.size(); ++i) {
        if (const std::int64_t back = -step_of(*this, i); back > 0 && back <= kRepeatedMaxMs) {
            until = std::max(until, changes[i].at + changes[i].offset + static_cast<DateMs>(back));
        } else if (back > 0) {
            until = 0;
        }
    }
    return until;
}

std::uint64_t Calendar::downtime_since(SetMs at) const {
    std::uint64_t sum = 0;
    for (const Change& one : changes) {
        sum += std::min(one.gap_ms, one.at - std::min(one.at, at));
    }
    return sum;
}

std::uint64_t Calendar::void_since(SetMs at) const {
    std::uint64_t sum = 0;
    for (const Change& one : changes) {
        sum += at < one.at ? one.void_ms : 0;
    }
    return sum;
}

SetMs Calendar::end_across_gaps(SetMs since, SetMs due) const {
    SetMs if_real = due;  // if what is still doubted has really passed
    SetMs if_void = due;
    for (const Change& one : changes) {
        if (since >= one.at) {
            continue;
        }
        const SetMs stopped_at = one.at - one.gap_ms;
        const std::uint64_t doubted = one.at >= doubted_from ? one.gap_ms : one.void_ms;
        if_real += stopped_at < if_real ? one.void_ms : 0;
        if_void += stopped_at < if_void ? doubted : 0;
    }
    return std::min(if_void, std::max(if_real, doubted_until));
}

}  // namespace causeway
