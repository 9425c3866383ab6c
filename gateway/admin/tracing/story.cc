#include "gateway/admin/tracing/story.h"

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <map>
#include <numeric>
#include <utility>

#include <absl/strings/str_cat.h>

#include "gateway/admin/tracing/story_text.h"
#include "gateway/http/time_text.h"

namespace causeway::tracing {
namespace {

using trace::StepKind;

constexpr std::int64_t kOneWayUsMax = 500;
constexpr std::int64_t kNotableOffsetUs = 50'000;
constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

const Record* record_at(const Witness& witness, std::size_t position) {
    return witness.said && position < witness.said->records.size()
               ? &witness.said->records[position]
               : nullptr;
}

bool in_one_entry(const trace::Step& a, const trace::Step& b) {
    return a.index != 0 && a.index == b.index && a.set == b.set;
}

// An entry can hold the same step twice, so a node's second one joins the others' second one.
std::vector<Event> merged(const std::vector<Witness>& witnesses, std::size_t position) {
    std::vector<Event> events;
    std::map<std::string, std::vector<std::size_t>> alike;
    const auto event_for = [&](const trace::Step& step, const std::string& node) -> Event& {
        if (is_of_replicas(step)) {
            std::vector<std::size_t>& known = alike[identity_of(step)];
            for (const std::size_t at : known) {
                if (events[at].seen.back().node != node) {
                    return events[at];
                }
            }
            known.push_back(events.size());
        }
        return events.emplace_back(Event{step});
    };
    for (const Witness& witness : witnesses) {
        if (const Record* record = record_at(witness, position)) {
            for (const Noted& noted : record->steps) {
                event_for(noted.step, witness.node)
                    .seen.push_back({witness.node, noted.number, noted.at_us - witness.ahead_us,
                                     noted.step.replayed});
            }
        }
    }
    return events;
}

// What is certain whichever nodes have forgotten their steps: nothing comes before the message was
// received, and nothing of an entry before that was proposed.
std::vector<std::pair<const Sighting*, const Sighting*>> certain_orders(
    const std::vector<Event>& events) {
    std::vector<std::pair<const Sighting*, const Sighting*>> orders;
    for (const Event& early : events) {
        const bool received = early.step.kind == StepKind::kReceived;
        if (!received && early.step.kind != StepKind::kProposed) {
            continue;
        }
        for (const Event& late : events) {
            // A deposed leader may have made another entry durable under the same index.
            if (received ||
                (late.step.kind == StepKind::kApplied && in_one_entry(early.step, late.step))) {
                for (const Sighting& seen : late.seen) {
                    orders.emplace_back(&early.seen.front(), &seen);
                }
            }
        }
    }
    return orders;
}

// Effect: a node whose steps come too early has all of them moved, which keeps its own delays.
void align_clocks(std::vector<Event>& events, std::size_t nodes) {
    const auto orders = certain_orders(events);
    std::map<std::string, std::int64_t> later_us;
    bool moved = true;
    for (std::size_t round = 0; moved && round < nodes; ++round) {
        moved = false;
        for (const auto& [early, late] : orders) {
            const std::int64_t needed = early->at_us + later_us[early->node] - late->at_us;
            if (early->node != late->node && needed > later_us[late->node]) {
                later_us[late->node] = needed;
                moved = true;
            }
        }
    }
    for (Event& event : events) {
        for (Sighting& seen : event.seen) {
            seen.at_us += later_us[seen.node];
        }
        std::sort(event.seen.begin(), event.seen.end(), [](const Sighting& a, const Sighting& b) {
            return a.replayed != b.replayed ? b.replayed : a.at_us < b.at_us;
        });
        event.step.replayed = event.seen.front().replayed;
        event.at_us = event.seen.front().at_us;
    }
}

// Effect: what a set has applied is in the order of its log. A replayed step gets the earliest time
// that it can have had.
void follow_logs(std::vector<Event>& events) {
    std::int64_t began_us = kNever;
    std::vector<Event*> applied;
    for (Event& event : events) {
        began_us = std::min(began_us, event.at_us);
        if (is_of_replicas(event.step) && event.step.kind != StepKind::kDurable) {
            applied.push_back(&event);
        }
    }
    for (Event& event : events) {
        event.at_us = event.step.replayed ? began_us : event.at_us;
    }
    std::stable_sort(applied.begin(), applied.end(),
                     [](const Event* a, const Event* b) { return a->step.index < b->step.index; });
    std::map<std::uint64_t, std::int64_t> reached_us;
    for (Event* event : applied) {
        std::int64_t& reached = reached_us[event->step.set];
        event->at_us = reached = std::max(reached, event->at_us);
    }
}

// What a step comes from, the nearest first. With none of them, it is the beginning.
std::vector<StepKind> causes_of(StepKind kind) {
    using enum trace::StepKind;
    switch (kind) {
        case kReceived:
        case kPermission:
        case kRule:
            return {};
        case kProposed:
            return {kForwarded, kRule};
        case kDurable:
            return {kProposed, kForwarded};
        case kApplied:
            return {kDurable, kProposed, kForwarded, kRule};
        case kDelivered:
            return {kStored, kQueueReceived, kApplied};
        case kAcknowledged:
            return {kDelivered, kStored, kApplied};
        case kAppended:
            return {kForwarded, kApplied};
        case kQueueReceived:
            return {kQueued, kApplied};
        case kQueueReleased:
        case kQueueAcknowledged:
        case kSinkAttempt:
            return {kQueueReceived, kSinkQueued, kQueued, kApplied};
        case kExpired:
        case kDropped:
        case kDeadLettered:
            return {kSinkAttempt, kStored, kQueued, kSinkQueued, kApplied};
        default:
            return {kApplied};
    }
}

bool may_cause(const trace::Step& cause, const trace::Step& step) {
    if (step.kind == StepKind::kAnswered && step.outcome != trace::Outcome::kOk &&
        cause.kind == StepKind::kApplied) {
        // A connection can end without an answer at any time.
        return cause.outcome == trace::Outcome::kFailed && step.outcome == cause.outcome;
    }
    if (cause.kind == StepKind::kForwarded && cause.branch == trace::Branch::kNone) {
        return cause.subject == std::to_string(step.set);
    }
    if (cause.kind == StepKind::kProposed || cause.kind == StepKind::kDurable) {
        return in_one_entry(cause, step);
    }
    if (step.index != 0 && cause.set == step.set && cause.index > step.index) {
        return false;
    }
    return cause.branch == trace::Branch::kNone ||
           (cause.branch == step.branch && cause.subject == step.subject);
}

// Gives events their causes, and finds an order in which each comes behind its own.
class Causes {
public:
    explicit Causes(std::vector<Event>& events)
        : events_(events), states_(events.size(), State::kNew) {}

    std::vector<std::size_t> order() {
        std::vector<std::size_t> all(events_.size());
        std::iota(all.begin(), all.end(), std::size_t{0});
        std::stable_sort(all.begin(), all.end(), [this](std::size_t a, std::size_t b) {
            return std::pair(events_[a].at_us, events_[a].step.index) <
                   std::pair(events_[b].at_us, events_[b].step.index);
        });
        for (const std::size_t at : all) {
            by_kind_[events_[at].step.kind].push_back(at);
        }
        for (const std::size_t at : all) {
            place(at);
        }
        std::stable_sort(placed_.begin(), placed_.end(), [this](std::size_t a, std::size_t b) {
            return events_[a].at_us < events_[b].at_us;
        });
        return placed_;
    }

private:
    enum class State : std::uint8_t { kNew, kPlacing, kPlaced };

    // That of the same entry, or else the last one before it, or else the first.
    std::optional<std::size_t> nearest(const Event& event, StepKind kind) {
        std::optional<std::size_t> found;
        for (const std::size_t at : by_kind_[kind]) {
            const Event& other = events_[at];
            if (states_[at] == State::kPlacing || !may_cause(other.step, event.step)) {
                continue;
            }
            if (in_one_entry(other.step, event.step) || event.step.kind == StepKind::kAnswered) {
                return at;
            }
            if (other.at_us <= event.at_us || (!found && !may_follow(event, kind))) {
                found = at;
            }
        }
        return found;
    }

    // The next leader runs the rules again, and a set that passes a message on may get it back.
    bool may_follow(const Event& event, StepKind kind) {
        if (kind != StepKind::kForwarded) {
            return kind == StepKind::kRule;
        }
        const std::vector<std::size_t>& all = by_kind_[kind];
        return std::any_of(all.begin(), all.end(),
                           [&](std::size_t at) { return events_[at].step.set == event.step.set; });
    }

    void place(std::size_t at) {
        if (states_[at] != State::kNew) {
            return;
        }
        states_[at] = State::kPlacing;
        Event& event = events_[at];
        std::vector<StepKind> kinds = causes_of(event.step.kind);
        if (event.step.kind != StepKind::kReceived) {
            kinds.insert(kinds.end(), {StepKind::kPermission, StepKind::kReceived});
        }
        for (const StepKind kind : kinds) {
            event.cause = kind == event.step.kind ? std::nullopt : nearest(event, kind);
            if (event.cause) {
                place(*event.cause);
                event.at_us = std::max(event.at_us, events_[*event.cause].at_us);
                break;
            }
        }
        states_[at] = State::kPlaced;
        placed_.push_back(at);
    }

    std::vector<Event>& events_;
    std::vector<State> states_;
    std::map<StepKind, std::vector<std::size_t>> by_kind_;
    std::vector<std::size_t> placed_;
};

// The trunk, and then each copy, whose steps follow from one another.
std::vector<Event> as_tree(std::vector<Event> events, const std::vector<std::size_t>& order) {
    std::map<std::pair<trace::Branch, std::string>, std::vector<std::size_t>> limbs;
    for (const std::size_t at : order) {
        const trace::Step& step = events[at].step;
        const bool trunk = step.branch == trace::Branch::kNone;
        std::vector<std::size_t>& limb = limbs[{step.branch, trunk ? "" : step.subject}];
        if (!trunk && !limb.empty()) {
            events[at].cause = limb.back();
        }
        limb.push_back(at);
    }
    std::vector<Event> tree;
    tree.reserve(events.size());
    std::vector<std::size_t> places(events.size());
    for (const auto& limb : limbs) {
        for (const std::size_t at : limb.second) {
            places[at] = tree.size();
            Event& event = tree.emplace_back(std::move(events[at]));
            if (event.cause) {
                event.cause = places[*event.cause];
            }
        }
    }
    return tree;
}

std::string moment_text(std::int64_t at_us) {
    return api::time_text(static_cast<std::uint64_t>(at_us / 1'000'000 * 1000));
}

Gap silence_of(const Witness& witness) {
    return {witness.node, "silent", witness.node + " does not answer, so its steps are missing"};
}

void add_forgetting(const Witness& witness, std::int64_t started_us, std::int64_t forgotten_us,
                    std::int64_t since_us, std::vector<Gap>& gaps) {
    if (started_us - witness.ahead_us > since_us) {
        gaps.push_back(
            {witness.node, "restarted",
             absl::StrCat(witness.node, " started at ", moment_text(started_us - witness.ahead_us),
                          ", and its steps from before are missing")});
    }
    if (forgotten_us != 0 && forgotten_us - witness.ahead_us >= since_us) {
        gaps.push_back({witness.node, "overwritten",
                        absl::StrCat(witness.node, " has overwritten steps from before ",
                                     moment_text(forgotten_us - witness.ahead_us + 1'000'000),
                                     "; trace fewer messages, or raise trace.ring_bytes")});
    }
}

void add_gaps(const std::vector<Witness>& witnesses, std::size_t position, Story& story) {
    if (story.first(StepKind::kReceived) == nullptr) {
        story.gaps.push_back({"", "beginning",
                              "no node tells how it was received, so other steps before the first "
                              "one shown may be missing too"});
    }
    if (std::any_of(story.events.begin(), story.events.end(), [](const Event& event) {
            return event.step.branch != trace::Branch::kNone && event.step.subject.empty();
        })) {
        story.gaps.push_back({"", "cut", "it has more steps of one kind than a node records"});
    }
    for (const Witness& witness : witnesses) {
        const Record* record = record_at(witness, position);
        if (record == nullptr) {
            story.gaps.push_back(silence_of(witness));
            continue;
        }
        add_forgetting(witness, witness.said->started_us, record->forgotten_us, story.began_us,
                       story.gaps);
        if (record->cut != 0) {
            story.gaps.push_back({witness.node, "cut",
                                  absl::StrCat(witness.node, " has left out ", record->cut,
                                               " steps, because the message has too many")});
        }
        if (!record->steps.empty() && std::abs(witness.ahead_us) >= kNotableOffsetUs) {
            story.notes.push_back(absl::StrCat(
                "the clock of ", witness.node, " seems ", delay_text(std::abs(witness.ahead_us)),
                witness.ahead_us > 0 ? " ahead of" : " behind", " that of ", witnesses.front().node,
                "; its times are corrected by this estimate"));
        }
    }
}

void note_new_leaders(Story& story) {
    std::map<std::uint64_t, std::string> leaders;
    for (const Event& event : story.events) {
        if (event.step.kind != StepKind::kProposed) {
            continue;
        }
        const std::string& node = event.seen.front().node;
        const std::string before = std::exchange(leaders[event.step.set], node);
        if (!before.empty() && before != node) {
            story.notes.push_back(absl::StrCat("the leader of set ", event.step.set,
                                               " changed from ", before, " to ", node));
        }
    }
}

}  // namespace

const Event* Story::first(trace::StepKind kind) const {
    const auto found = std::find_if(events.begin(), events.end(),
                                    [kind](const Event& event) { return event.step.kind == kind; });
    return found == events.end() ? nullptr : &*found;
}

// A long wait is for the slowest node, or for a long answer: a node reads its clock first.
std::int64_t clock_ahead_us(std::int64_t theirs_us, std::int64_t asked_us,
                            std::int64_t answered_us) {
    if (theirs_us >= asked_us && theirs_us <= answered_us) {
        return 0;
    }
    return theirs_us - asked_us - std::min((answered_us - asked_us) / 2, kOneWayUsMax);
}

bool is_of_replicas(const trace::Step& step) {
    return step.index != 0 && step.kind != StepKind::kProposed;
}

std::optional<Story> tell(const std::vector<Witness>& witnesses, std::size_t position) {
    std::vector<Event> events = merged(witnesses, position);
    if (events.empty()) {
        return std::nullopt;
    }
    align_clocks(events, witnesses.size());
    follow_logs(events);
    const std::vector<std::size_t> order = Causes(events).order();
    Story story;
    story.began_us = events[order.front()].at_us;
    story.ended_us = events[order.back()].at_us;
    story.events = as_tree(std::move(events), order);
    for (Event& event : story.events) {
        for (Sighting& seen : event.seen) {
            seen.at_us = seen.replayed ? event.at_us : std::max(seen.at_us, event.at_us);
        }
    }
    add_gaps(witnesses, position, story);
    note_new_leaders(story);
    return story;
}

std::vector<Gap> gaps_of_list(const std::vector<Witness>& witnesses, std::int64_t since_us) {
    std::vector<Gap> gaps;
    for (const Witness& witness : witnesses) {
        if (witness.said) {
            add_forgetting(witness, witness.said->marking_us, witness.said->forgotten_us, since_us,
                           gaps);
        } else {
            gaps.push_back(silence_of(witness));
        }
    }
    return gaps;
}

}  // namespace causeway::tracing
