// What to send to one sink, and when: the decisions of rules/runner as a pure machine. Events go
// in, poll() says what to do; Runner does it. Source: docs/formats/rule-file.md, "Sink".
//
// Every delivery that the outbox owes is tried until it ends in exactly one of: delivered; refused
// by the receiver; attempts exceeded; too old. Its end goes to the outbox (EndDelivery) and is
// settled when the outbox no longer has it. The argument that nothing is lost or stuck:
//   - numbers ascend and reading goes upwards, so what is behind `cursor_` is known: held (waiting
//     or in flight) or settled, until the outbox does not have it any more;
//   - a sweep reads again from the front, at most every sweep_ms while there is anything to know.
//     It finds what was owed but is not known (a term of another leader lies between), forgets what
//     is gone (settled, evicted, or ended by another leader), and ends again what was settled
//     resend_ms ago and is still there (the log lost the end).
// Attempts are counted in memory: a new leader begins at one.
//
// Refusals: with by_evidence, a refused delivery is one of the Suspects, which are known too. It
// ends only when it is shown to be at fault, and those behind it overtake it meanwhile. Without
// by_evidence that holds for a doubtful refusal, unless attempts are limited: it is then retried.
//
// An answer of 500 is retried, but it may be about the delivery too. It does not count for the
// breaker while later deliveries go in, and an open breaker probes with one that is untried. With
// by_evidence, a delivery is given up after Strikes.
//
// Order: with ordered_by_key, deliveries of one key are a line; only its head may be tried, and the
// next becomes the head when the head has ended. Deliveries with an empty key are in no line.
//
// With in_order, deliveries begin by their numbers, and many are in flight. The sink keeps that
// order. After a retriable failure nothing begins until all have come back and one back-off is
// over.
//
// Breaker: closed -> (breaker_failures retriable failures in a row) -> open: nothing is tried ->
// (after a time that doubles, unless a Retry-After came) -> half open: one probe -> closed, or open
// again. Any answer that is not a retriable failure closes it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/container/btree_map.h>

#include "core/base/bytes.h"
#include "core/base/random.h"
#include "core/base/time.h"
#include "core/message/outbox.h"
#include "rules/engine/recent_failures.h"
#include "rules/runner/breaker.h"
#include "rules/runner/held_deliveries.h"
#include "rules/runner/suspects.h"
#include "rules/sink/sink.h"

namespace causeway::rules {

struct SinkPolicy {
    std::uint32_t max_in_flight = 32;
    bool ordered_by_key = false;
    bool in_order = false;
    std::uint64_t bytes_in_flight_max = 0;  // and one delivery more; 0: no limit
    std::uint64_t backoff_initial_ms = 1'000;
    std::uint64_t backoff_max_ms = 60'000;
    std::uint32_t attempts_max = 0;         // 0: no limit
    std::uint64_t age_max_ms = 86'400'000;  // 0: no limit
    std::string dead_letter;                // a queue; empty: none
    bool by_evidence = false;               // else what is refused is given up at once
    bool parks = false;                     // what is given up, unless a written age has ended it
    bool age_is_written = false;
    BreakerPolicy breaker;

    [[nodiscard]] bool too_old(std::int64_t age_ms) const {
        return age_max_ms != 0 && age_ms >= static_cast<std::int64_t>(age_max_ms);
    }
};

// The bounds of what is held in memory: the window's deliveries, and ahead_bytes and one delivery
// more that wait (as long as the window, when all of it comes back to be tried again).
struct DispatchLimits {
    std::uint64_t read_bytes = 256U << 10;
    // Reading stops at these, and goes on below half of them.
    std::uint64_t ahead_bytes = 1U << 20;
    std::size_t ahead_items = 4'096;
    std::size_t settled_soft = 4'096;   // from here on sweeps come quickly,
    std::size_t settled_hard = 16'384;  // and from here on nothing is begun
    std::uint64_t sweep_ms = 10'000;
    std::uint64_t quick_sweep_ms = 250;
    std::uint64_t resend_ms = 5'000;
};

struct StartDelivery {
    std::uint64_t n = 0;
    std::uint32_t attempt = 1;
    SharedBytes request;
    std::string key{};
};
struct EndDelivery {
    std::uint64_t n = 0;
    bool delivered = false;
    std::string reason;
    std::string dead_letter;
    std::string detail{};   // for the log: DeliveryOutcome::detail of the last attempt
    bool repeated = false;  // the log lost it the first time
    bool parked = false;    // unless dead_letter takes it
};
struct ReadOutbox {
    std::uint64_t id = 0;  // to be given back to taken()
    std::uint64_t after = 0;
    std::uint64_t bytes_max = 0;
};
struct DispatchActions {
    std::vector<EndDelivery> ended;
    std::vector<StartDelivery> started;
    std::optional<ReadOutbox> read;
    std::optional<MonoMs> wake_at;  // poll again then, if no event comes before
    // Some deliveries fail, and the children of a split need not wait for those up to this number.
    std::optional<std::uint64_t> may_overtake;
};

// sent = delivered + retried + refused + attempts_exceeded + in flight.
struct DispatchCounters {
    std::uint64_t sent = 0;     // attempts begun
    std::uint64_t retried = 0;  // attempts that failed so that another is owed
    std::uint64_t delivered = 0;
    // Dead-lettered, by reason.
    std::uint64_t refused = 0;
    std::uint64_t attempts_exceeded = 0;
    std::uint64_t too_old = 0;
    // Not this leader's doing: evicted, or ended by another.
    std::uint64_t gone = 0;
    std::uint64_t ends_repeated = 0;
};

// How the attempts went lately.
struct RecentAttempts {
    std::uint64_t failed = 0;
    std::string last_error;
    std::string last_public_error;
    MonoMs last_error_at = 0;
    MonoMs last_delivery_at = 0;
    std::optional<MonoMs> failing_since;  // nothing was delivered after that failure
    RecentFailures given_up{};            // of the deliveries that have ended
    std::uint64_t highest_delivered = 0;  // its number
    bool server_error = false;            // The last failure was answered with 500.

    void note(const DeliveryOutcome& outcome, MonoMs now);
};

class Dispatcher {
public:
    // Leads, and has no policy: nothing is read or tried before configure().
    explicit Dispatcher(std::uint64_t seed, DispatchLimits limits = {});

    // Effect: what comes is decided by `policy`. Without one (the active rule set does not name the
    // sink) what waits goes back to being owed, and what is in flight ends by the policy before. An
    // open breaker tries a probe at once. `elsewhere`: the receiver is another, and what the one
    // before asked for by Retry-After does not hold.
    void configure(std::optional<SinkPolicy> policy, MonoMs now, bool elsewhere = false);
    // Effect: false: nothing is begun or read and what waits is forgotten; it is the next leader's.
    // True: begins from the front of the outbox.
    void lead(bool leading);
    // Effect: nothing waits for its back-off, a Retry-After or an open breaker any longer.
    void retry_now(MonoMs now);
    // Effect: while it is suspended nothing begins, and nothing is given up for its age.
    void suspend(bool suspended) { suspended_ = suspended; }
    // Effect: forgets the settled deliveries up to `front`, which the outbox no longer has.
    void passed(std::uint64_t front);
    // The outbox has something.
    void ready();
    // The answer to read `id`; an answer to a read given up since is ignored.
    void taken(std::uint64_t id, std::vector<OwedDelivery> owed, SetMs set_now, MonoMs now);
    // A started delivery ended. Precondition: in flight.
    void ended(std::uint64_t n, const DeliveryOutcome& outcome, MonoMs now);

    // What to do now, in the order of the fields; each is returned once.
    [[nodiscard]] DispatchActions poll(MonoMs now);

    [[nodiscard]] const DispatchCounters& counters() const { return counters_; }
    [[nodiscard]] const RecentAttempts& recent() const { return recent_; }
    [[nodiscard]] const Suspects& suspects() const { return suspects_; }
    [[nodiscard]] BreakerState breaker() const { return breaker_.state(); }
    [[nodiscard]] bool configured() const { return policy_.has_value(); }
    [[nodiscard]] const HeldDeliveries& deliveries() const { return held_; }
    [[nodiscard]] std::size_t settled() const { return settled_.size(); }

private:
    struct Settled {
        std::unique_ptr<EndDelivery> given_up;  // null: it was delivered
        MonoMs at = 0;
    };
    using At = HeldDeliveries::At;
    enum class Reading : std::uint8_t { kNothing, kAtCursor, kSuspects };
    // With in_order, nothing begins while it drains, which is until nothing is in flight.
    enum class Drain : std::uint8_t { kNone, kDraining, kAfterFailure };

    // dispatcher.cc: outcomes, starting
    void start(MonoMs now, std::vector<StartDelivery>& out);
    [[nodiscard]] bool may_start(MonoMs now) const;
    void give_back(At at, MonoMs now);
    void retry(At at, const DeliveryOutcome& outcome, MonoMs now);
    enum class Ending : std::uint8_t { kDelivered, kGivenUp, kTooOld };
    void end(At at, Ending how, std::string reason, MonoMs now, const std::string& detail = {});
    [[nodiscard]] std::optional<MonoMs> wake_at(MonoMs now) const;
    [[nodiscard]] bool active() const { return leading_ && policy_.has_value(); }

    // dispatcher_read.cc: reading, sweeping
    std::optional<ReadOutbox> plan_read(MonoMs now);
    void plan_sweep(MonoMs now);
    void take_recalled(std::vector<OwedDelivery> owed, SetMs set_now, MonoMs now);
    void reconcile(const std::vector<OwedDelivery>& owed, MonoMs now);
    [[nodiscard]] std::size_t settled_beyond_batches() const;
    void read_from_front();

    DispatchLimits limits_;
    Random random_;
    std::optional<SinkPolicy> policy_;
    std::string dead_letter_;  // of the last policy
    bool leading_ = true;
    bool suspended_ = false;
    Drain drain_ = Drain::kNone;

    HeldDeliveries held_;
    Suspects suspects_;
    absl::btree_map<std::uint64_t, Settled> settled_;
    std::vector<EndDelivery> ends_;  // for the next poll

    Breaker breaker_;
    MonoMs paused_until_ = 0;  // by Retry-After, or the back-off of in_order

    struct {
        std::uint64_t cursor = 0;  // read up to here
        std::uint64_t high = 0;    // ... and once before up to here
        bool more = false;         // there may be more behind cursor_
        bool ready_again = false;  // ... said while a read was under way
        Reading kind = Reading::kNothing;
        std::uint64_t id = 0;
    } read_{};
    MonoMs last_sweep_ = 0;
    std::optional<MonoMs> sweep_at_;

    DispatchCounters counters_;
    RecentAttempts recent_;
};

}  // namespace causeway::rules
