#include "rules/runner/runner.h"

#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <utility>

#include "core/base/hash.h"
#include "core/io/timer.h"
#include "core/message/delivery_id.h"
#include "core/trace/notes.h"
#include "rules/runner/sink_budget.h"
#include "rules/sink/public_reason.h"
#include "rules/sink/real_path.h"

namespace causeway::rules {
namespace {

// A name that no rule set has comes from an outbox of the replicated state; this bounds what a
// mistake there costs here.
constexpr std::size_t kSinksMax = 10'000;
constexpr MonoMs kOvertakingEveryMs = 250;

void note_attempt(const trace::Mark& mark, std::string_view sink, std::uint32_t attempt,
                  const DeliveryOutcome& outcome, trace::Notes& steps) {
    if (outcome.kind == OutcomeKind::kUntried) {
        return;
    }
    const bool delivered = outcome.kind == OutcomeKind::kDelivered;
    const std::string success =
        outcome.status == 0 ? "written" : "http " + std::to_string(outcome.status);
    steps.add(mark, trace::StepKind::kSinkAttempt, {trace::Branch::kSink, sink},
              "attempt " + std::to_string(attempt) + ": " +
                  (delivered ? success : public_reason(outcome.reason)),
              delivered ? trace::Outcome::kOk : trace::Outcome::kFailed);
}

}  // namespace

struct Runner::Impl : std::enable_shared_from_this<Runner::Impl> {
    struct One {
        One(Impl& of, std::uint64_t seed) : runner(of), dispatcher(seed, of.options.limits) {}
        Impl& runner;
        Dispatcher dispatcher;
        std::shared_ptr<Sink> sink;                   // null: not configured
        std::vector<std::shared_ptr<Sink>> replaced;  // until what is in flight on them has ended
        SecretText url;
        std::string written;  // the path of its file as configured,
        std::string place;    // and where that leads
        bool to_destination = false;
        SinkSettings settings;
        bool marked = false;
        std::optional<MonoMs> wake_at;
        MonoMs next_overtaking_at = 0;
        std::optional<MonoMs> removed_at;  // since then no rule file has named it
    };
    using Sinks = std::map<std::string, One, std::less<>>;

    Impl(io::Loop& on, Outbox& from, MakeSink make, const RunnerOptions& with)
        : loop(on),
          outbox(from),
          make_sink(std::move(make)),
          options(with),
          timer(on, [this] { wake(); }),
          turn_end(on.at_turn_end([this] { step(); })) {}

    One* find_or_add(std::string_view name);
    void mark(Sinks::value_type& entry);
    void step();
    void step(Sinks::value_type& entry);
    void log_ends(const std::string& name, std::span<const EndDelivery> ends);
    void start(Sinks::value_type& entry, StartDelivery what);
    void tell(const std::string& name, const One& one, const DeliveryOutcome& outcome);
    void read(const std::string& name, const ReadOutbox& what);
    void note_named(std::span<const SinkConfig> configs);
    void wake();
    void lead(bool leads);
    void arm();
    void replace(One& one, std::shared_ptr<Sink> sink);
    [[nodiscard]] std::string place_of(const SinkConfig& config, const SinkReach& reach) const;

    io::Loop& loop;
    Outbox& outbox;
    MakeSink make_sink;
    RunnerOptions options;
    trace::Notes steps;
    bool leading = true;
    std::set<std::string> paused;
    std::set<std::string, std::less<>> named;  // by the rules in force
    Sinks sinks;  // Entries stay: callbacks find theirs by name.
    std::vector<Sinks::value_type*> marked;
    std::vector<Sinks::value_type*> stepping;
    io::Timer timer;
    std::optional<MonoMs> timer_at;
    io::TurnHook turn_end;
};

Runner::Impl::One* Runner::Impl::find_or_add(std::string_view name) {
    auto at = sinks.find(name);
    if (at == sinks.end()) {
        if (sinks.size() >= kSinksMax) {
            return nullptr;
        }
        at = sinks.try_emplace(std::string(name), *this, hash64(name, options.seed)).first;
        at->second.removed_at = named.contains(name) ? std::nullopt : std::optional(loop.now_ms());
        at->second.dispatcher.lead(leading);
        at->second.dispatcher.suspend(paused.contains(at->first));
    }
    mark(*at);
    return &at->second;
}

void Runner::Impl::mark(Sinks::value_type& entry) {
    if (!std::exchange(entry.second.marked, true)) {
        marked.push_back(&entry);
        loop.again();
    }
}

void Runner::Impl::step() {
    if (marked.empty()) {
        return;
    }
    stepping.swap(marked);
    for (Sinks::value_type* entry : stepping) {
        entry->second.marked = false;
        step(*entry);
    }
    stepping.clear();
    arm();
}

void Runner::Impl::step(Sinks::value_type& entry) {
    auto& [name, one] = entry;
    std::erase_if(one.replaced, [](const auto& sink) { return sink->in_flight() == 0; });
    DispatchActions actions = one.dispatcher.poll(loop.now_ms());
    log_ends(name, actions.ended);
    for (StartDelivery& begin : actions.started) {
        start(entry, std::move(begin));
    }
    if (actions.read) {
        read(name, *actions.read);
    }
    one.wake_at = actions.wake_at;
    // The backlog of a removed sink may stay for ever, and other sets must not wait for it so long.
    if (leading && one.removed_at) {
        const MonoMs due = std::max(*one.removed_at + options.removed_ms, one.next_overtaking_at);
        if (loop.now_ms() < due) {
            one.wake_at = std::min(one.wake_at.value_or(due), due);
        } else {
            actions.may_overtake = std::numeric_limits<std::int64_t>::max();
        }
    }
    if (actions.may_overtake && loop.now_ms() >= one.next_overtaking_at) {
        outbox.let_overtake(name, *actions.may_overtake);
        one.next_overtaking_at = loop.now_ms() + kOvertakingEveryMs;
    }
}

void Runner::Impl::log_ends(const std::string& name, std::span<const EndDelivery> ends) {
    for (std::size_t i = 0; i < ends.size(); ++i) {
        const EndDelivery& end = ends[i];
        if (end.delivered) {
            while (i + 1 < ends.size() && ends[i + 1].delivered && ends[i + 1].n == ends[i].n + 1) {
                ++i;
            }
            outbox.delivered(name, end.n, ends[i].n);
            continue;
        }
        if (end.parked) {
            outbox.park(name, end.n, end.reason, end.dead_letter);
        } else {
            outbox.done(name, end.n, false, end.reason, end.dead_letter);
        }
        if (options.log != nullptr && !end.repeated) {
            options.log->gave_up(name, end);
        }
    }
}

// The runner closes its sinks before it ends, so no completion outlives it.
void Runner::Impl::start(Sinks::value_type& entry, StartDelivery what) {
    std::string id;  // One for a destination has its own.
    if (!entry.second.to_destination) {
        const std::string_view carried = carried_id(what.request.view());
        id = carried.empty() ? id_in_outbox(options.set.value(), entry.first, what.n)
                             : std::string(carried);
    }
    // So small a completion needs no allocation.
    Sink::Completion ended = [&entry, n = what.n](const DeliveryOutcome& outcome) {
        Impl& runner = entry.second.runner;
        entry.second.dispatcher.ended(n, outcome, runner.loop.now_ms());
        runner.tell(entry.first, entry.second, outcome);
        runner.mark(entry);
    };
    if (const auto traced = trace::mark_in(what.request.view())) {
        ended = [this, &entry, mark = *traced, attempt = what.attempt,
                 then = std::move(ended)](const DeliveryOutcome& outcome) mutable {
            then(outcome);
            note_attempt(mark, entry.first, attempt, outcome, steps);
            steps.give_to(options.recorder);
        };
    }
    entry.second.sink->deliver({std::move(id), std::move(what.request), std::move(what.key)},
                               std::move(ended));
}

void Runner::Impl::tell(const std::string& name, const One& one, const DeliveryOutcome& outcome) {
    if (options.log == nullptr || outcome.kind == OutcomeKind::kUntried) {
        return;
    }
    const Suspects& suspects = one.dispatcher.suspects();
    if (outcome.kind == OutcomeKind::kDelivered ||
        (outcome.kind == OutcomeKind::kPermanent && !suspects.any())) {
        options.log->works(name);
    } else if (one.dispatcher.breaker() != BreakerState::kClosed || suspects.rounds() != 0) {
        options.log->fails(name, outcome);
    }
}

void Runner::Impl::read(const std::string& name, const ReadOutbox& what) {
    outbox.read(name, what.after, what.bytes_max,
                [self = weak_from_this(), name, id = what.id](std::vector<OwedDelivery> owed,
                                                              SetMs now, std::uint64_t front) {
                    if (const auto impl = self.lock()) {
                        const auto at = impl->sinks.find(name);
                        at->second.dispatcher.taken(id, std::move(owed), now, impl->loop.now_ms());
                        at->second.dispatcher.passed(front);
                        impl->mark(*at);
                    }
                });
}

void Runner::Impl::note_named(std::span<const SinkConfig> configs) {
    named.clear();
    for (const SinkConfig& config : configs) {
        named.insert(config.id);
    }
    for (auto& entry : sinks) {
        std::optional<MonoMs>& removed_at = entry.second.removed_at;
        if (named.contains(entry.first)) {
            removed_at.reset();
        } else if (!removed_at) {
            removed_at = loop.now_ms();
            mark(entry);
        }
    }
}

void Runner::Impl::wake() {
    timer_at.reset();
    const MonoMs now = loop.now_ms();
    for (auto& entry : sinks) {
        if (entry.second.wake_at && *entry.second.wake_at <= now) {
            mark(entry);
        }
    }
    if (marked.empty()) {
        arm();
    }
}

void Runner::Impl::arm() {
    std::optional<MonoMs> first;
    for (const auto& [name, one] : sinks) {
        if (one.wake_at && (!first || *one.wake_at < *first)) {
            first = one.wake_at;
        }
    }
    if (first == timer_at) {
        return;
    }
    timer_at = first;
    if (!first) {
        timer.stop();
        return;
    }
    const MonoMs now = loop.now_ms();
    timer.start(*first > now ? *first - now : 0);
}

void Runner::Impl::replace(One& one, std::shared_ptr<Sink> sink) {
    if (one.sink != nullptr) {
        one.sink->retire();
        one.replaced.push_back(std::move(one.sink));
    }
    one.sink = std::move(sink);
}

// A relative path goes on leading where it did: a file that is being rotated is away for a moment.
std::string Runner::Impl::place_of(const SinkConfig& config, const SinkReach& reach) const {
    const auto at = sinks.find(config.id);
    const bool same =
        at != sinks.end() && at->second.sink != nullptr && at->second.written == config.file.path;
    return same ? at->second.place : path_from(reach.beside, config.file.path, true);
}

Runner::Runner(io::Loop& loop, Outbox& outbox, MakeSink make_sink, const RunnerOptions& options)
    : impl_(std::make_shared<Impl>(loop, outbox, std::move(make_sink), options)) {
    outbox.on_ready([self = std::weak_ptr(impl_)](std::string_view sink) {
        if (const auto impl = self.lock()) {
            if (Impl::One* one = impl->find_or_add(sink)) {
                one->dispatcher.ready();
            }
        }
    });
    outbox.on_role([self = std::weak_ptr(impl_)](bool leading) {
        if (const auto impl = self.lock()) {
            impl->lead(leading);
        }
    });
}

Runner::~Runner() {
    for (auto& [name, one] : impl_->sinks) {
        impl_->replace(one, nullptr);
        for (const auto& sink : one.replaced) {
            sink->close();
        }
    }
}

std::vector<SinkProblem> Runner::apply(std::span<const SinkConfig> sinks, const SinkReach& reach) {
    std::vector<SinkProblem> problems;
    std::vector<std::string_view> allowed;
    const MonoMs now = impl_->loop.now_ms();
    SinkBudget budget(reach);
    for (const SinkConfig& config : sinks) {
        if (const Result<> fits = budget.admit(config); !fits) {
            problems.push_back({config.id, fits.error().message});
            continue;
        }
        SinkConfig placed = config;
        placed.file.path = impl_->place_of(config, reach);
        const auto resolved = within(reach, placed);
        if (!resolved) {
            problems.push_back({config.id, resolved.error().message});
            if (resolved.error().away) {
                allowed.push_back(config.id);
            }
            continue;
        }
        allowed.push_back(config.id);
        auto sink = impl_->make_sink(*resolved);
        if (!sink) {
            problems.push_back({config.id, sink.error().message});
            const auto former = impl_->sinks.find(config.id);
            if (former != impl_->sinks.end() && former->second.settings != config.settings) {
                allowed.pop_back();  // Its rows would go into the former table.
            }
            continue;
        }
        if (Impl::One* one = impl_->find_or_add(config.id)) {
            impl_->replace(*one, std::move(*sink));
            one->dispatcher.configure(policy_of(config, impl_->options.parks), now,
                                      one->url != config.url || one->settings != config.settings);
            one->to_destination = kind_of(config.type) != nullptr;
            one->settings = config.settings;
            one->url = config.url;
            one->written = config.file.path;
            one->place = placed.file.path;
            if (impl_->options.log != nullptr) {
                impl_->options.log->changed(config.id);
            }
        } else {
            problems.push_back({config.id, "there are too many sinks"});
        }
    }
    impl_->note_named(sinks);
    for (auto& entry : impl_->sinks) {
        const bool stays = std::find(allowed.begin(), allowed.end(), entry.first) != allowed.end();
        if (!stays && entry.second.dispatcher.configured()) {
            impl_->replace(entry.second, nullptr);
            entry.second.dispatcher.configure(std::nullopt, now);
            impl_->mark(entry);
        }
    }
    return problems;
}

void Runner::Impl::lead(bool leads) {
    leading = leads;
    for (auto& entry : sinks) {
        entry.second.dispatcher.lead(leading);
        mark(entry);
    }
}

void Runner::lead(bool leading) { impl_->lead(leading); }

void Runner::pause(std::set<std::string> sinks) {
    impl_->paused = std::move(sinks);
    for (auto& entry : impl_->sinks) {
        Impl::One& one = entry.second;
        const bool paused = impl_->paused.contains(entry.first);
        one.dispatcher.suspend(paused);
        if (paused && one.to_destination && one.sink != nullptr) {
            one.sink->retire();  // A batch may else wait for an hour, and then be written.
        }
        impl_->mark(entry);
    }
}

void Runner::retry_now(std::string_view sink) {
    if (const auto at = impl_->sinks.find(sink); at != impl_->sinks.end()) {
        at->second.dispatcher.retry_now(impl_->loop.now_ms());
        impl_->mark(*at);
    }
}

void Runner::oldest_age(std::string_view sink, absl::AnyInvocable<void(std::uint64_t)> take) {
    impl_->outbox.read(sink, 0, 1,
                       [take = std::move(take)](const std::vector<OwedDelivery>& owed, SetMs now,
                                                std::uint64_t) mutable {
                           take(owed.empty() ? 0 : now - std::min(now, owed.front().sent_at));
                       });
}

std::vector<SinkStatus> Runner::status() const {
    std::vector<SinkStatus> all;
    for (const auto& [name, one] : impl_->sinks) {
        const Dispatcher& dispatcher = one.dispatcher;
        all.push_back({name, dispatcher.configured(), dispatcher.breaker(),
                       dispatcher.deliveries().in_flight(),
                       dispatcher.deliveries().count() - dispatcher.deliveries().in_flight(),
                       dispatcher.deliveries().bytes(), dispatcher.counters(), dispatcher.recent(),
                       impl_->leading, dispatcher.suspects().any(),
                       dispatcher.deliveries().delayed_after(3)});
    }
    return all;
}

}  // namespace causeway::rules
