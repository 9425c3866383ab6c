#include "gateway/streams/jobs/feed.h"

#include <algorithm>

#include "gateway/streams/jobs/effects.h"
#include "gateway/streams/jobs/jobs.h"

namespace causeway::upkeep {
namespace {

constexpr std::size_t kTurnsPerSecond = 10;  // of a backfill, unless its rate needs more
constexpr std::size_t kTurnBytes = 1U << 20;

}  // namespace

void Feed::work(const partitions::StreamPtr& stream) {
    if (places_.empty()) {
        load();
        return;
    }
    began_at_ = calls().sets.now();
    if (!is_backfill()) {
        await_growth(*stream, 0);
    } else if (options().rule_of) {
        rule_ = options().rule_of(job());
    }
    const std::vector<Place*> chosen = choose();
    if (chosen.empty() || (is_backfill() && !rule_)) {
        rest();
        return;
    }
    partitions::FetchRequest request;
    request.fetch.bytes_max = cursor::kAdvanceBytes;
    request.fetch.produced_only = !is_backfill();
    for (const Place* place : chosen) {
        if (place->at.partition >= stream->slots.size()) {
            retry();  // The stream has just grown.
            return;
        }
        request.fetch.partitions.push_back({{stream->id, place->at.partition}, place->at.next});
        request.slots.push_back(stream->slots[place->at.partition]);
    }
    client().fetches.fetch(std::move(request), [this, stream, chosen](const auto& fetched) {
        take(*stream, chosen, fetched);
    });
}

void Feed::load() {
    read_jobs(calls(), set(), {job().id.stream, true}, [this](Fault, const auto& jobs) {
        for (const cursor::Job& one : jobs) {
            for (std::size_t i = 0; one.id == job().id && i < one.cursors.size(); ++i) {
                places_.push_back({one.cursors[i]});
            }
        }
        wake_in(places_.empty() ? kRetryMs : 0);
        rest();
    });
}

std::vector<Feed::Place*> Feed::choose() {
    std::vector<Place*> chosen;
    for (std::size_t i = 0; i < places_.size() && (chosen.empty() || !is_backfill()); ++i) {
        Place& place = places_[(first_ + i) % places_.size()];
        if (is_backfill() && place.at.next >= place.at.end) {
            continue;
        }
        if (const MonoMs due = std::max(place.not_before, not_before_); due > began_at_) {
            wake_in(due - began_at_);
        } else {
            chosen.push_back(&place);
        }
    }
    return chosen;
}

void Feed::take(const streaming::Definition& stream, const std::vector<Place*>& chosen,
                const std::vector<streaming::Fetched>& fetched) {
    const std::size_t rate = job().backfill.rate;
    const std::size_t share =
        rate == 0 ? cursor::kEffectsMax : std::max<std::size_t>(rate / kTurnsPerSecond, 1);
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < chosen.size() && bytes < kTurnBytes && !stopped(); ++i) {
        Place& place = *chosen[i];
        if (fetched[i].fault != Fault::kNone && place.at.next >= fetched[i].start) {
            hold(place);
            continue;
        }
        cursor::Advance advance = advance_over(fetched[i], place.at,
                                               {job(), stream, rule_, options().message_bytes_max,
                                                std::min(share, place.records_max)});
        if (advance.to > advance.from) {
            for (const cursor::Effect& effect : advance.effects) {
                bytes += bytes_of(effect);
            }
            not_before_ =
                rate == 0 ? 0 : began_at_ + (advance.effects.size() * 1000 + rate - 1) / rate;
            send(place, std::move(advance));
        } else if (is_backfill()) {
            hold(place);  // A deposed leader has answered.
        }
    }
    if (under_way_ == 0) {
        rest();
    }
}

void Feed::send(Place& place, cursor::Advance advance) {
    first_ = static_cast<std::size_t>(&place - places_.data()) + 1;
    ++under_way_;
    call(calls(), set(), std::move(advance), [this, &place](cursor::Answer answer) {
        const bool goes_on = answer.fault == Fault::kNone || answer.fault == Fault::kConflict;
        if (goes_on || answer.fault == Fault::kFull) {
            place.at.next = answer.number;
        }
        place.records_max = goes_on ? std::min(4 * place.records_max, cursor::kEffectsMax) : 1;
        if (!goes_on) {
            hold(place);
        }
        if (--under_way_ == 0) {
            wake_in(0);
            rest();
        }
    });
}

// The other partitions go on meanwhile.
void Feed::hold(Place& place) {
    place.not_before = calls().sets.now() + kRetryMs;
    first_ = static_cast<std::size_t>(&place - places_.data()) + 1;
    wake_in(0);
}

}  // namespace causeway::upkeep
