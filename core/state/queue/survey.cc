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
    AlarmSurvey& survey;
    std::int64_t budget = kSurveyBudget;

    void note(const QueuePart& part, std::uint64_t QueueAlarmFigures::* figure,
              std::uint64_t value) {
        auto known = survey.figures_by_reported_queue.find(part.name);
        if (known == survey.figures_by_reported_queue.end()) {
            if (survey.queue_thresholds.*figure == 0 || value < survey.queue_thresholds.*figure ||
                survey.queues_over_threshold.*figure >= AlarmSurvey::kReportedPerFigureMax) {
                return;
            }
            ++(survey.queues_over_threshold.*figure);
            known = survey.figures_by_reported_queue.try_emplace(part.name).first;
        }
        known->second.*figure = std::max(known->second.*figure, value);
    }

    void note_dead_letters(const std::string& queue) {
        if (const QueuePart* part = queue.empty() ? nullptr : parts.find_part(queue)) {
            note(*part, &QueueAlarmFigures::dead_letters, part->counts.messages);
        }
    }

    std::uint64_t age_ms(const QueuePart& part) {
        const auto since = [&](SetMs sent_at) {
            const SetMs from = sent_at + calendar.void_since(sent_at);
            return survey.now - std::min(survey.now, from + ms_of(part.settings().delay_s));
        };
        budget -= kFrontCost;
        const DueLists::Row oldest = due_lists.first_row(part.storage_id, DueList::kUnacknowledged);
        const std::uint64_t age = oldest.n == 0 ? 0 : since(oldest.at);
        if (part.counts.delayed == 0 || age < survey.queue_thresholds.age_ms / 2) {
            return age;
        }
        // The oldest message may be delayed on purpose, so the oldest ready one counts.
        const DueLists::Row ready = due_lists.first_row(part.storage_id, DueList::kReady);
        if (ready.n == 0) {
            return 0;
        }
        const MessageBlock& block = blocks.block_ending_at(part, ready.n);
        budget -= block.scan_cost();
        return since(block.sent_at);
    }

    void look_at(const QueuePart& part) {
        const mq::Settings& settings = part.settings();
        const mq::Counts& counts = part.counts;
        note_dead_letters(settings.dead_letter);
        if (part.is_parking_queue) {  // A parking queue has no limit or age of its own.
            return note(part, &QueueAlarmFigures::parked, counts.messages);
        }
        const std::uint64_t bytes = part.occupied_bytes();
        if (bytes == 0) {
            return;
        }
        const auto percent = [](std::uint64_t used, std::uint64_t own_max, std::uint64_t max) {
            return used * 100 / std::max<std::uint64_t>(own_max != 0 ? own_max : max, 1);
        };
        note(part, &QueueAlarmFigures::full_percent,
             std::max({percent(counts.messages + counts.prepared, settings.messages_max,
                               limits.queue.messages_max),
                       percent(bytes, settings.bytes_max, limits.queue.bytes_max),
                       parts.budget_full_percent(part)}));
        if (survey.queue_thresholds.age_ms != 0 && counts.messages > counts.delayed &&
            !part.has_legacy_items()) {
            note(part, &QueueAlarmFigures::age_ms, age_ms(part));
        }
    }
};

}  // namespace

void scan_for_alarms(QueueParts& parts, DueLists& due_lists, Blocks& blocks,
                     const StateLimits& limits, const Calendar& calendar, AlarmSurvey& survey) {
    SurveySlice slice{parts, due_lists, blocks, limits, calendar, survey};
    if (survey.queue_cursor.empty()) {
        survey.sets[survey.current_set].parking_full_percent =
            limits.parked_bytes_max == kNoParking
                ? 0
                : percent_full(parking_disk_usage(parts).bytes, limits.parked_bytes_max);
        for (const std::string& queue : survey.sink_dead_letter_queues) {
            slice.note_dead_letters(queue);
        }
    }
    auto at = parts.by_name().upper_bound(survey.queue_cursor);
    for (survey.queue_cursor.clear(); at != parts.by_name().end() && survey.queue_cursor.empty();
         ++at) {
        slice.look_at(at->second);
        ++survey.scanned_queue_count;
        if (--slice.budget <= 0) {
            survey.queue_cursor = at->first;
        }
    }
    blocks.write_changes();  // writes nothing, but trims the block cache
}

}  // namespace causeway::state
