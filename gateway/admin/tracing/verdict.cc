#include "gateway/admin/tracing/verdict.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

namespace causeway::tracing {
namespace {

using trace::Branch;
using trace::Outcome;
using trace::StepKind;

constexpr std::size_t kClausesMax = 8;

// Returns the queues out of which redrives have taken all copies of the message.
std::set<std::string> queues_sent_back(const Story& story) {
    std::map<std::string, int> left;
    for (const Event& event : story.events) {
        const trace::Step& step = event.step;
        if (step.kind == StepKind::kQueued && step.outcome == Outcome::kOk) {
            ++left[step.subject];
        } else if (step.kind == StepKind::kDropped && step.detail == trace::kMovedOnByRedrive) {
            --left[step.subject];
        }
    }
    std::set<std::string> queues;
    for (const auto& [queue, copies] : left) {
        if (copies <= 0) {
            queues.insert(queue);
        }
    }
    return queues;
}

// What one subscriber, queue, sink or stream has got. Rules can give it several copies.
struct Fate {
    int open = 0;
    bool arrived = false;
    const trace::Step* loss = nullptr;
    const trace::Step* last = nullptr;

    // `made_good`: the step is that of a dead letter which was sent back later.
    void take(const trace::Step& step, bool made_good) {
        using enum trace::StepKind;
        const StepKind kind = step.kind;
        const bool ok = step.outcome == Outcome::kOk;
        last = &step;
        if (kind == kStored || kind == kQueued || kind == kSinkQueued || kind == kForwarded) {
            open += ok ? 1 : 0;
            loss = step.outcome == Outcome::kFailed ? &step : loss;
        } else if (kind == kExpired || kind == kDropped || kind == kDeadLettered) {
            open = std::max(open - 1, 0);
            loss = step.outcome == Outcome::kFailed && !made_good ? &step : loss;
        } else if (kind == kAcknowledged || kind == kQueueAcknowledged || kind == kAppended ||
                   (kind == kDelivered && step.qos == 0 && step.branch == Branch::kSubscriber) ||
                   (kind == kSinkAttempt && ok && step.branch == Branch::kSink)) {
            open = std::max(open - 1, 0);
            arrived = arrived || ok;
            loss = ok ? loss : &step;
        } else if (!arrived || kind == kQueueReceived) {
            open = std::max(open, 1);
        }
    }
};

std::string with_reason(const std::string& what, const trace::Step& step) {
    return step.detail.empty() ? what : absl::StrCat(what, " (", step.detail, ")");
}

class Judge {
public:
    explicit Judge(const Story& story)
        : story_(story), sent_back_(queues_sent_back(story)), whole_(story.gaps.empty()) {}

    Verdict verdict() {
        const std::string_view answer = of_publisher();
        failed_ = failed_ && sent_back_.empty();  // A rejected publish is parked, too.
        std::map<std::pair<Branch, std::string>, Fate> fates;
        for (const Event& event : story_.events) {
            if (event.step.branch != Branch::kNone) {
                fates[{event.step.branch, event.step.subject}].take(event.step,
                                                                    is_made_good(event));
            }
        }
        of_subscribers(fates);
        for (const auto& one : fates) {
            of_copy(one.second);
        }
        of_trunk();
        of_other_sets();
        if (clauses_.size() == 1 && whole_ && !waits_ && !failed_) {
            of_no_copy();
        }
        if (clauses_.size() > kClausesMax) {
            clauses_[kClausesMax - 1] = absl::StrCat(clauses_.size() - kClausesMax + 1, " more");
            clauses_.resize(kClausesMax);
        }
        if (!whole_) {
            clauses_.emplace_back("steps may be missing");
        }
        const char* going = waits_ ? "waiting" : "done";
        const char* known = whole_ ? going : "unknown";
        return {answer, failed_ ? "failed" : known, absl::StrJoin(clauses_, "; ")};
    }

private:
    // Whether the step is a failure that has parked the message, and a redrive has undone that.
    [[nodiscard]] bool is_made_good(const Event& event) const {
        const trace::Step& step = event.step;
        if (step.kind == StepKind::kDeadLettered) {
            return std::ranges::any_of(sent_back_, [&step](const std::string& queue) {
                return step.detail.starts_with(std::string(trace::kToTheQueue) + queue + ":");
            });
        }
        const auto is_good_rerun = [&event](const Event& other) {
            return &other > &event && other.step.kind == StepKind::kRule &&
                   other.step.subject == event.step.subject &&
                   other.step.outcome != Outcome::kFailed;
        };
        return step.kind == StepKind::kRule && !sent_back_.empty() &&
               std::ranges::any_of(story_.events, is_good_rerun);
    }

    std::string_view of_publisher() {
        const Event* answered = story_.first(StepKind::kAnswered);
        const Event* applied = story_.first(StepKind::kApplied);
        const bool acknowledged = answered != nullptr && answered->step.outcome == Outcome::kOk;
        const bool refused = answered != nullptr && answered->step.outcome == Outcome::kFailed;
        for (const Event* event : {story_.first(StepKind::kPermission), applied, answered}) {
            if (event != nullptr && event->step.outcome == Outcome::kFailed) {
                told_ = event;
                fail(acknowledged ? "acknowledged, but dropped" : "refused", event->step);
                break;
            }
        }
        if (told_ == nullptr && acknowledged) {
            clauses_.emplace_back("acknowledged");
        } else if (told_ == nullptr) {
            of_unanswered(applied != nullptr, answered != nullptr);
        }
        if (acknowledged) {
            return "acknowledged";
        }
        return refused ? "refused" : "none";
    }

    void of_unanswered(bool applied, bool closed) {
        const Event* received = story_.first(StepKind::kReceived);
        const bool owed = received != nullptr && received->step.qos != 0;
        std::string clause = applied ? "accepted" : "not known to be accepted";
        if (closed) {
            clause += ", and the publisher got no answer";
        } else if (owed) {
            clause += ", not yet acknowledged";
        }
        clauses_.push_back(std::move(clause));
        waits_ = !applied || (owed && !closed);
    }

    void of_subscribers(const std::map<std::pair<Branch, std::string>, Fate>& fates) {
        std::size_t all = 0;
        std::size_t have = 0;
        for (const auto& [whose, fate] : fates) {
            const bool handed_over = !fate.arrived && fate.open == 0 && fate.loss == nullptr;
            if (whose.first == Branch::kSubscriber && !whose.second.empty() && !handed_over) {
                ++all;
                have += fate.arrived ? 1 : 0;
            }
        }
        if (whole_ ? all != 0 : have != 0) {
            clauses_.push_back(absl::StrCat(whole_ || have == all ? "" : "at least ", have, " of ",
                                            all, all == 1 ? " subscriber" : " subscribers",
                                            have == 1 ? " has it" : " have it"));
        }
    }

    void of_copy(const Fate& fate) {
        const trace::Step& last = *fate.last;
        if (last.subject.empty()) {
            return;  // it stands for steps that were left out
        }
        const bool queue = last.branch == Branch::kQueue;
        const bool sink = last.branch == Branch::kSink;
        constexpr std::array kPlaces{"", " for ", " in queue ", " for sink ", " for stream "};
        const std::string where = kPlaces.at(static_cast<std::size_t>(last.branch)) + last.subject;
        if (fate.loss != nullptr) {
            const char* lost = fate.loss->kind == StepKind::kExpired ? "expired" : "dropped";
            fail((fate.loss->kind == StepKind::kDeadLettered ? "dead-lettered" : lost) + where,
                 *fate.loss);
        }
        if (fate.open != 0) {
            waits_ = true;
            const std::string clause = (whole_ ? "waits" : "was last seen waiting") + where;
            clauses_.push_back(last.outcome == Outcome::kFailed ? with_reason(clause, last)
                                                                : clause);
        } else if (queue && sent_back_.contains(last.subject)) {
            clauses_.push_back("sent back from queue " + last.subject);
        } else if (last.kind == StepKind::kAppended) {
            clauses_.push_back(with_reason("appended to stream " + last.subject, last));
        } else if (fate.loss == nullptr && !fate.arrived && queue) {
            clauses_.push_back(with_reason("is not" + where, last));
        } else if (fate.loss == nullptr && (queue || sink) && fate.arrived) {
            clauses_.push_back((queue ? "consumed from queue " : "delivered to sink ") +
                               last.subject);
        }
    }

    void of_trunk() {
        for (const Event& event : story_.events) {
            const trace::Step& step = event.step;
            if (step.branch != Branch::kNone || step.kind == StepKind::kAnswered ||
                &event == told_) {
                continue;
            }
            if (step.outcome == Outcome::kFailed && !is_made_good(event)) {
                fail(step.kind == StepKind::kRule ? absl::StrCat("rule ", step.subject, " failed")
                                                  : "dropped",
                     step);
            } else if (step.kind == StepKind::kRetained && step.outcome == Outcome::kOk) {
                clauses_.emplace_back("retained");
            }
        }
    }

    // It can be forwarded back to the set that took it, where the first entry is no arrival.
    void of_other_sets() {
        std::set<std::string> due;
        std::set<std::pair<std::uint64_t, std::uint64_t>> logged;
        for (const Event& event : story_.events) {
            if (event.step.kind == StepKind::kForwarded && event.step.index != 0 &&
                event.step.branch == Branch::kNone) {
                due.insert(event.step.subject);
            } else if (event.step.kind == StepKind::kProposed ||
                       event.step.kind == StepKind::kDurable) {
                logged.emplace(event.step.set, event.step.index);
            }
        }
        for (const Event& event : story_.events) {
            if (event.step.index != 0 && !logged.contains({event.step.set, event.step.index})) {
                due.erase(std::to_string(event.step.set));
            }
        }
        for (const std::string& set : due) {
            waits_ = true;
            clauses_.push_back((whole_ ? "on its way to set " : "was forwarded to set ") + set);
        }
    }

    void of_no_copy() {
        const Event* applied = story_.first(StepKind::kApplied);
        const bool explains = applied != nullptr && applied->step.outcome == Outcome::kSkipped &&
                              !applied->step.detail.empty();
        clauses_.push_back(explains ? applied->step.detail : "nobody has got it");
    }

    void fail(const std::string& what, const trace::Step& step) {
        failed_ = true;
        clauses_.push_back(with_reason(what, step));
    }

    const Story& story_;
    std::set<std::string> sent_back_;
    bool whole_;
    bool waits_ = false;
    bool failed_ = false;
    const Event* told_ = nullptr;  // the refusal in the first clause
    std::vector<std::string> clauses_;
};

}  // namespace

Verdict judge(const Story& story) { return Judge(story).verdict(); }

}  // namespace causeway::tracing
