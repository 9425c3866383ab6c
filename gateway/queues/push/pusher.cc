#include "gateway/queues/push/pusher.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/one_line.h"
#include "core/curl/url.h"
#include "core/io/clock.h"
#include "gateway/queues/push/pace.h"

namespace causeway::push {
namespace {

// Of each pool. A take brings about 1 MiB at most, or one larger message.
constexpr std::uint32_t kPoolRequestsMax = 128;
constexpr std::size_t kPoolBytesMax = 16U << 20;
constexpr std::size_t kPoolTakesMax = 8;
// A lease outlasts the request by so much, which is enough for a change of leader.
constexpr std::uint32_t kLeaseMarginS = 5;
constexpr std::string_view kPushConsumer = "push";

curl::Options endpoint_options() {
    curl::Options options;
    options.reply_bytes_kept = 4U << 10;
    return options;
}

std::string waking_name(const std::string& queue, bool checks) {
    return checks ? std::string(mq::kChecksOf) + queue : queue;
}

}  // namespace

struct Pusher::Errand {
    std::string queue;
    bool checks = false;
    bool ordered = false;
    bool scheduled = false;  // The queue has a retry_s or a max_receive_count.
    MonoMs check_after_ms = 0;
    bool ended = false;
    queues::Endpoint endpoint;
    std::string subject;  // for the log
    bool logged = false;  // as failing
    Pace pace;
    std::set<GroupId> due;  // the sets that have work
    GroupId asked;          // last
    bool taking = false;
    std::uint32_t flights = 0;
    Pool* waits_in = nullptr;
    std::uint64_t turn = 0;
    SetClient::Alarm pause;
    SetClient::Alarm next_check;

    [[nodiscard]] bool wants_more() const {
        return !ended && !taking && !due.empty() && pause.first == 0 && flights < pace.window();
    }
    [[nodiscard]] PoolIndex pool() const {
        if (pace.failing()) {
            return kFailing;
        }
        return flights == 0 ? kFirst : kFurther;
    }
};

struct Pusher::Flight {
    ErrandPtr errand;
    Pool& pool;
    GroupId set;
    mq::Receipt receipt{};
    std::string transaction{};
    std::string body{};
    std::optional<trace::Mark> mark{};
    std::uint32_t attempt = 0;
};

Pusher::Pusher(io::Loop& loop, queues::Client& client, JsonWriters json, FailureLog::Write log,
               trace::Recorder* recorder)
    : calls_(client.calls),
      json_(json),
      log_(std::move(log)),
      recorder_(recorder),
      http_(loop, endpoint_options(), pools_.size() * kPoolRequestsMax) {
    take_new_sets();
    client.catalog.watch([this](const std::vector<std::string>& keys) { on_changed(keys); });
}

void Pusher::take_new_sets() {
    if (lookouts_.size() == calls_.sets.all().size()) {
        return;
    }
    for (const GroupId set : calls_.sets.all()) {
        const auto [at, fresh] = lookouts_.try_emplace(
            set, calls_, set, [this](GroupId in, const mq::QueueView& part) { on_seen(in, part); });
        for (auto called = revisions_.begin(); fresh && called != revisions_.end(); ++called) {
            at->second.look_at(called->first);
        }
    }
}

QueueWatcher& Pusher::lookout_of(GroupId set) {
    take_new_sets();
    return lookouts_.at(set);
}

Status Pusher::status() const {
    Status now = status_;
    for (const auto& [name, errand] : errands_) {
        if (errand->pace.failing()) {
            now.failing.insert(errand->queue);
        }
    }
    return now;
}

void Pusher::wake(const std::vector<std::string>& names) {
    if (names.empty()) {
        on_changed({});
    }
    for (const std::string& name : names) {
        const auto found = errands_.find(name);
        if (found == errands_.end()) {
            continue;
        }
        const Errand& errand = *found->second;
        for (auto& [set, lookout] : lookouts_) {
            if (errand.checks
                    ? errand.next_check.first == 0 && set == calls_.sets.home(errand.queue)
                    : !errand.due.contains(set)) {
                lookout.look_at(errand.queue);
            }
        }
    }
}

void Pusher::on_changed(const std::vector<std::string>& keys) {
    take_new_sets();  // a split is told as a change of all keys
    if (keys.empty()) {
        for (auto& [set, lookout] : lookouts_) {
            lookout.list_soon();
        }
    }
    for (const std::string& key : keys) {
        if (key.starts_with(mq::kQueueChanged)) {
            const std::string queue = key.substr(mq::kQueueChanged.size());
            lookout_of(calls_.sets.home(queue)).look_at(queue);
            wake({queue});
        }
    }
}

void Pusher::on_seen(GroupId set, const mq::QueueView& part) {
    if (set == calls_.sets.home(part.name) &&
        std::exchange(revisions_[part.name], part.revision.number) != part.revision.number) {
        const queues::Document document = queues::document_of(part.settings.document);
        define(part, false, document.push);
        define(part, true, document.check);
        if (!part.settings.called) {
            revisions_.erase(part.name);
        }
        waiters_->store(errands_.size());
        wake({part.name, waking_name(part.name, true)});  // no news came before this
    }
    for (const bool checks : {false, true}) {
        const auto found = errands_.find(waking_name(part.name, checks));
        if (found != errands_.end() && found->second->next_check.first == 0 &&
            (checks ? part.counts.transactions : part.counts.ready()) != 0) {
            found->second->due.insert(set);
            advance(found->second);
        }
    }
}

void Pusher::define(const mq::QueueView& part, bool checks,
                    const std::optional<queues::Endpoint>& to) {
    const std::string name = waking_name(part.name, checks);
    const ErrandPtr errand = errands_.try_emplace(name, std::make_shared<Errand>()).first->second;
    errand->queue = part.name;
    errand->checks = checks;
    errand->ordered = part.settings.ordered;
    errand->scheduled = !part.settings.retry_s.empty() || part.settings.receive_count_max != 0;
    errand->check_after_ms = MonoMs{std::max(part.settings.check_after_s, 1U)} * 1000;
    calls_.sets.cancel(std::exchange(errand->pause, {}));
    calls_.sets.cancel(std::exchange(errand->next_check, {}));
    if (!to) {
        errand->ended = true;
        errands_.erase(name);
    } else if (*to != errand->endpoint) {
        errand->endpoint = *to;
        errand->subject = "queue " + part.name + (checks ? ": check-back at " : ": push to ") +
                          curl::shown_url(to->url, true);
        errand->pace = {};
    }
    advance(errand);
}

void Pusher::advance(const ErrandPtr& errand) {
    Pool* wanted = errand->wants_more() ? &pools_.at(errand->pool()) : nullptr;
    if (Pool* left = std::exchange(errand->waits_in, wanted); left != wanted) {
        if (left != nullptr) {
            left->line.erase(errand->turn);
        }
        if (wanted != nullptr) {
            errand->turn = ++last_turn_;
            wanted->line.emplace(errand->turn, errand);
        }
    }
    for (Pool& pool : pools_) {
        while (!pool.line.empty() && pool.requests < kPoolRequestsMax &&
               pool.bytes < kPoolBytesMax && pool.takes < kPoolTakesMax) {
            take(pool.line.extract(pool.line.begin()).mapped(), pool);
        }
    }
}

void Pusher::take(const ErrandPtr& errand, Pool& pool) {
    const std::uint32_t max =
        errand->pool() == kFurther
            ? std::min(errand->pace.window() - errand->flights, kPoolRequestsMax - pool.requests)
            : 1;
    const auto next = errand->due.upper_bound(errand->asked);
    errand->asked = next == errand->due.end() ? *errand->due.begin() : *next;
    errand->due.erase(errand->asked);
    errand->waits_in = nullptr;
    errand->taking = true;
    pool.requests += max;
    ++pool.takes;
    mq::Command command{errand->queue, mq::TakeChecks{max}};
    if (!errand->checks) {
        command.action =
            mq::Receive{max, errand->endpoint.timeout_s + kLeaseMarginS, {}, kPushConsumer};
    }
    calls_.call(errand->asked, command, [this, errand, &pool, max](const mq::Answer& answer) {
        errand->taking = false;
        pool.requests -= max;
        --pool.takes;
        on_taken(errand, pool, answer.set, answer);
        advance(errand);
    });
}

void Pusher::on_taken(const ErrandPtr& errand, Pool& pool, GroupId set, const mq::Answer& answer) {
    const Addressee to{errand->queue, errand->endpoint, json_, io::SystemClock().wall_ms() / 1000};
    for (const mq::Held& held : mq::messages_of(answer.messages)) {
        const auto flight =
            std::make_shared<Flight>(Flight{errand, pool, set, {held.n, held.lease, {}, 0, {}}});
        flight->mark = trace::mark_in(held.message.body);
        flight->attempt = held.receive_count;
        start(flight, delivery(to, set, held));
    }
    for (const mq::Transaction& transaction : answer.transactions) {
        start(std::make_shared<Flight>(Flight{errand, pool, set, {}, transaction.id}),
              check_back(to, transaction));
    }
    if (answer.fault != mq::Fault::kNone) {
        lookout_of(set).list_soon();
    } else if (answer.more) {
        errand->due.insert(set);
    } else if (errand->checks && answer.due_in_ms != 0) {
        // A message makes news when it is due, but a check-back does not. Until then the news of
        // further transactions is passed over, or each would cost a command of every node.
        calls_.sets.cancel(errand->next_check);
        errand->next_check =
            calls_.sets.after(std::min(answer.due_in_ms, errand->check_after_ms), [this, errand] {
                errand->next_check = {};
                lookout_of(calls_.sets.home(errand->queue)).look_at(errand->queue);
            });
    }
}

void Pusher::start(const FlightPtr& flight, Request request) {
    flight->body = std::move(request.body);
    flight->pool.bytes += flight->body.size();
    ++flight->pool.requests;
    ++flight->errand->flights;
    ++status_.in_flight;
    if (!http_.start(request.call, flight->body,
                     [this, flight](const curl::Reply& reply) { on_reply(flight, reply); })) {
        calls_.sets.after(0, [this, flight] {
            curl::Reply none;
            none.error = "the request cannot be made";
            on_reply(flight, none);
        });
    }
}

void Pusher::on_reply(const FlightPtr& flight, const curl::Reply& reply) {
    std::string failure = failure_of(reply);
    if (flight->mark) {
        const std::string said = failure.empty() ? "HTTP " + std::to_string(reply.status) : failure;
        steps_.add(*flight->mark, trace::StepKind::kSinkAttempt,
                   {trace::Branch::kQueue, flight->errand->queue},
                   "attempt " + std::to_string(flight->attempt) + ": " + said,
                   failure.empty() ? trace::Outcome::kOk : trace::Outcome::kFailed);
        steps_.give_to(recorder_);
    }
    if (!flight->errand->checks) {
        ++(failure.empty() ? status_.delivered : status_.failed);
        mq::Receipt receipt = flight->receipt;
        receipt.action =
            failure.empty() ? mq::Receipt::Action::kAcknowledgeLate : mq::Receipt::Action::kRetry;
        // A quota or a refused login says nothing of the message, so only the endpoint backs off.
        if ((reply.status == 401 || reply.status == 429) && !flight->errand->scheduled) {
            receipt.action = mq::Receipt::Action::kRelease;
            receipt.seconds = 1;
        }
        receipt.note = failure;
        record(flight, mq::Settle{{receipt}, {}});
        judge(flight->errand, failure, is_outage(reply));
        return;
    }
    const std::optional<mq::Decision> decision = decision_of(reply);
    if (!decision && failure.empty()) {
        failure = R"(the answer must be {"decision": "commit", "rollback" or "unknown"})";
    }
    judge(flight->errand, failure, is_outage(reply));
    if (!decision || *decision == mq::Decision::kPrepared) {
        ++(decision ? status_.undecided : status_.checks_failed);
        land(*flight);
        return;
    }
    const bool commit = *decision == mq::Decision::kCommitted;
    ++(commit ? status_.commits : status_.rollbacks);
    record(flight, mq::Decide{flight->transaction, commit});
}

void Pusher::judge(const ErrandPtr& errand, const std::string& failure, bool outage) {
    if (outage &&
        errand->pause.first != 0) {  // It was under way with the one that began the pause.
        return;
    }
    calls_.sets.cancel(std::exchange(errand->pause, {}));
    if (failure.empty()) {
        errand->pace.succeeded(errand->endpoint.max_in_flight);
        if (std::exchange(errand->logged, false)) {
            log_.recovered(errand->subject);
        }
    } else {
        errand->logged = log_.failed(errand->subject, failure, calls_.sets.now()) || errand->logged;
        if (const MonoMs pause_ms = errand->pace.failed(outage)) {
            errand->pause = calls_.sets.after(pause_ms, [this, errand] {
                errand->pause = {};
                advance(errand);
            });
        }
    }
    advance(errand);
}

// An outcome that is lost needs no second try, because the message or the check-back comes again.
void Pusher::record(const FlightPtr& flight, mq::Action outcome) {
    calls_.call(
        flight->set, {flight->errand->queue, std::move(outcome)},
        [this, flight](const mq::Answer& answer) {
            Errand& errand = *flight->errand;
            const mq::Fault fault =
                answer.outcomes.empty() ? answer.fault : answer.outcomes.front().fault;
            status_.unrecorded += fault == mq::Fault::kNone ? 0 : 1;
            if (fault == mq::Fault::kCommitted || fault == mq::Fault::kRolledBack) {
                log_.failed(errand.subject + " for " + one_line(flight->transaction),
                            "the transaction was decided the other way before; compare the "
                            "producer's records with the queue",
                            calls_.sets.now());
            }
            if (errand.ordered && !errand.checks) {
                errand.due.insert(answer.set);  // the next of its key need not wait for the news
            }
            land(*flight);
        });
}

void Pusher::land(const Flight& flight) {
    flight.pool.bytes -= flight.body.size();
    --flight.pool.requests;
    --flight.errand->flights;
    --status_.in_flight;
    advance(flight.errand);
}

}  // namespace causeway::push
