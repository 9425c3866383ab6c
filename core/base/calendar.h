// A set's two kinds of time (docs/decisions/0084-date-and-age.md). Set time measures ages and never
// falls. The date is set time plus an offset, which follows the clock. The calendar has the moments
// at which that offset changed, and the gaps in which the set did not run. It is part of the set's
// state, and empty until the first of these happens. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/flat.h"
#include "core/base/time.h"

namespace causeway {

// Milliseconds since the Unix epoch, as a clock shows them. It may fall.
using DateMs = std::uint64_t;

// Every function that takes a time returns 0 for 0, which stands for none.
struct Calendar {
    // A set that runs has an entry at least this often, so that its silence is no gap.
    static constexpr SetMs kEntryEveryMs = 300'000;
    static constexpr SetMs kGapMinMs = 900'000;
    // For so long after a gap nothing ends that would have outlived it.
    static constexpr SetMs kDoubtMs = 600'000;
    // Beyond so many, the smallest of the older changes is merged into the next one.
    static constexpr std::size_t kChangesMax = 32;

    struct Change {
        SetMs at = 0;
        std::uint64_t offset = 0;   // date minus set time from then on, in two's complement
        std::uint64_t gap_ms = 0;   // the set did not run for so long before `at`
        std::uint64_t void_ms = 0;  // the part of the gap that was only a wrong clock

        friend bool operator==(const Change&, const Change&) = default;
    };

    std::vector<Change> changes{};  // ascending
    SetMs doubted_from = 0;         // the gaps that end from here on may still prove void
    SetMs doubted_until = 0;
    // The date was set back by so much. A gap that is as long may be the clock coming right again.
    std::uint64_t set_back_ms = 0;

    // Effect: the set has not run since `stopped_at`, unless that is 0 or less than kGapMinMs ago,
    // and has this offset from now on. Setting the date back voids as much of the doubted gaps.
    void change(SetMs now, SetMs stopped_at, std::uint64_t new_offset);

    [[nodiscard]] std::uint64_t offset() const {
        return changes.empty() ? 0 : changes.back().offset;
    }
    // The date that the set had at this time, or will have unless it is corrected again.
    [[nodiscard]] DateMs date(SetMs at) const;
    // The reverse, for a date from another set. One that came twice is taken as the later.
    [[nodiscard]] SetMs time_of(DateMs date) const;
    // The same for what has happened already, although the other set may be corrected later.
    [[nodiscard]] SetMs past_time_of(DateMs date, SetMs now) const;
    // The latest date that was reached before a step back of up to an hour; 0: there was none.
    [[nodiscard]] DateMs repeats_until() const;

    // How much of the set time since `at` lies in gaps, and how much of that is void.
    [[nodiscard]] std::uint64_t downtime_since(SetMs at) const;
    [[nodiscard]] std::uint64_t void_since(SetMs at) const;
    // When a lifetime from `since` to `due` really ends: void gaps do not count, and doubted ones
    // count only once the doubt is over. The result changes only by change().
    [[nodiscard]] SetMs end_of(SetMs since, SetMs due) const {
        return changes.empty() ? due : end_across_gaps(since, due);
    }
    // The same where the beginning is not known. Only a gap in which `due` lies can then move it.
    [[nodiscard]] SetMs end_of(SetMs due) const { return end_of(due, due); }

    friend bool operator==(const Calendar&, const Calendar&) = default;

private:
    [[nodiscard]] SetMs end_across_gaps(SetMs since, SetMs due) const;
};

// What a change has added to the date, beside its gap.
[[nodiscard]] std::int64_t step_of(const Calendar& calendar, std::size_t index);

void fields(auto& a, flat::Is<Calendar::Change> auto& v) {
    a.varint("at", v.at);
    a.varint("date minus set time (two's complement)", v.offset);
    a.varint("gap in ms", v.gap_ms);
    a.varint("void part of the gap", v.void_ms);
}

void fields(auto& a, flat::Is<Calendar> auto& v) {
    a.list("changes of the calendar", v.changes, Calendar::kChangesMax);
    a.varint("gaps are doubted from", v.doubted_from);
    a.varint("gaps are doubted until", v.doubted_until);
    a.varint("date was set back by", v.set_back_ms);
}

}  // namespace causeway
