#include "core/state/queue/survey.h"

#include <algorithm>

#include "core/state/queue/parking.h"

namespace causeway::state {
namespace {

// An empty queue costs 1. The front of a list is read from the store once, and then remembered.
constexpr std::int64_t kSurveyBudget = 2048;
constexpr std::int64_t kFrontCost = 8;

struct SurveySlice {
    QueueParts& parts;
    DueLists& due_lists;
    Blocks& blocks;
    const StateLimits& limits;
    const Calendar& calendar;
    QueueSurvey& survey;
    std::int64_t budget = kSurveyBudget;

    void note(const Part& part, std::uint64_t QueueFigures::*figure, std::uint64_t value) {
        auto known = survey.found.find(part.name);
        if (known == survey.found.end()) {
            if (survey.from.*figure == 0 || value < survey.from.*figure ||
                survey.found_for.*figure >= QueueSurvey::kFoundMax) {
                return;
            }
            ++(survey.found_for.*figure);
            known = survey.found.try_emplace(part.name).first;
        }
        known->second.*figure = std::max(known->second.*figure, value);
    }

    void note_dead_letters(const std::string& queue) {
        if (const Part* part = queue.empty() ? nullptr : parts.find(queue)) {
            note(*part, &QueueFigures::dead_letters, part->counts.messages);
        }
    }

    std::uint64_t age_ms(const Part& part) {
        const auto since = [&](SetMs sent_at) {
            const SetMs from = sent_at + calendar.void_since(sent_at);
            return survey.now - std::min(survey.now, from + ms_of(part.settings().delay_s));
        };
        budget -= kFrontCost;
        const DueLists::Row oldest = due_lists.first(part.storage, DueList::kLive);
        const std::uint64_t age = oldest.n == 0 ? 0 : since(oldest.at);
        if (part.counts.delayed == 0 || age < survey.from.age_ms / 2) {
            return age;
        }
        // The oldest message may be delayed on purpose, so the oldest ready one counts.
        const DueLists::Row ready = due_lists.first(part.storage, DueList::kReady);
        if (ready.n == 0) {
            return 0;
        }
        const Block& block = blocks.at(part, ready.n);
        budget -= block.cost();
        return since(block.sent_at);
    }

    void look_at(const Part& part) {
        const mq::Settings& settings = part.settings();
        const mq::Counts& counts = part.counts;
        note_dead_letters(settings.dead_letter);
        if (part.parking) {  // A parking queue has no limit or age of its own.
            return note(part, &QueueFigures::parked, counts.messages);
        }
        const std::uint64_t bytes = part.held_bytes();
        if (bytes == 0) {
            return;
        }
        const auto percent = [](std::uint64_t used, std::uint64_t own_max, std::uint64_t max) {
            return used * 100 / std::max<std::uint64_t>(own_max != 0 ? own_max : max, 1);
        };
        note(part, &QueueFigures::full_percent,
             std::max({percent(counts.messages + counts.prepared, settings.messages_max,
                               limits.queue.messages_max),
                       percent(bytes, settings.bytes_max, limits.queue.bytes_max),
                       parts.shared_full_percent(part)}));
        if (survey.from.age_ms != 0 && counts.messages > counts.delayed &&
            !part.has_legacy_items()) {
            note(part, &QueueFigures::age_ms, age_ms(part));
        }
    }
};

}  // namespace

void survey_slice(QueueParts& parts, DueLists& due_lists, Blocks& blocks, const StateLimits& limits,
                  const Calendar& calendar, QueueSurvey& survey) {
    SurveySlice slice{parts, due_lists, blocks, limits, calendar, survey};
    if (survey.after.empty()) {
        survey.sets[survey.set].parking_full_percent =
            limits.parked_bytes_max == kNoParking
                ? 0
                : percent_full(parking_use(parts).bytes, limits.parked_bytes_max);
        for (const std::string& queue : survey.sink_dead_letters) {
            slice.note_dead_letters(queue);
        }
    }
    auto at = parts.all().upper_bound(survey.after);
    for (survey.after.clear(); at != parts.all().end() && survey.after.empty(); ++at) {
        slice.look_at(at->second);
        ++survey.looked_at;
        if (--slice.budget <= 0) {
            survey.after = at->first;
        }
    }
    blocks.write();  // writes nothing, but trims the block cache
}

}  // namespace causeway::state
