// One story of a message from what all nodes have recorded of it. Its times are microseconds since
// 1970 by the clock of the node that asked. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/admin/tracing/testimony.h"

namespace causeway::tracing {

struct Sighting {
    std::string node;
    std::uint64_t number = 0;  // in that node's ring
    std::int64_t at_us = 0;
    bool replayed = false;  // if set, at_us is the time of the Event
};

// A step, once, however many replicas have recorded it.
struct Event {
    trace::Step step;                    // `replayed` only if it is so on all nodes
    std::vector<Sighting> seen{};        // the earliest first
    std::int64_t at_us = 0;              // never before its cause
    std::optional<std::size_t> cause{};  // an earlier one in Story::events
};

// Why steps may be missing.
struct Gap {
    std::string node;  // empty: any
    std::string_view why;
    std::string text;
};

struct Story {
    // Never empty. The events of the message itself come first, then those of each of its copies.
    std::vector<Event> events;
    std::int64_t began_us = 0;
    std::int64_t ended_us = 0;
    std::vector<Gap> gaps;
    std::vector<std::string> notes;

    [[nodiscard]] const trace::Mark& mark() const { return events.front().step.mark; }
    // Null: the story has no event of that kind.
    [[nodiscard]] const Event* first(trace::StepKind kind) const;
    [[nodiscard]] std::int64_t delay_us(const Event& event) const {
        return event.cause ? event.at_us - events[*event.cause].at_us : 0;
    }
};

// How far another node's clock is ahead, given that it showed `theirs_us` between our question and
// its answer. The result is 0 unless these times prove that the clocks differ.
[[nodiscard]] std::int64_t clock_ahead_us(std::int64_t theirs_us, std::int64_t asked_us,
                                          std::int64_t answered_us);

// Whether each replica records this step.
[[nodiscard]] bool is_of_replicas(const trace::Step& step);

// The story in each witness's record at `position`; nothing if none has a step.
[[nodiscard]] std::optional<Story> tell(const std::vector<Witness>& witnesses,
                                        std::size_t position);

// Why a list may lack messages that came after `since_us`.
[[nodiscard]] std::vector<Gap> gaps_of_list(const std::vector<Witness>& witnesses,
                                            std::int64_t since_us);

}  // namespace causeway::tracing
