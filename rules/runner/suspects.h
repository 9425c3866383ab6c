// The deliveries of one outbox that the receiver has refused, while nothing shows whether they or
// the receiver are at fault. Pure; part of Dispatcher. Source:
// docs/decisions/0065-blame-by-evidence.md.
//
// A suspect is passed over: it stays in the outbox and leaves memory, so there can be any number. A
// recall reads suspects back. While nothing is delivered, a few are recalled after each back-off,
// as probes. Once an attempt that began after their refusals is delivered, they are recalled for a
// trial, and one that is refused again is at fault. But if a suspect on trial is delivered, the
// receiver was at fault before, and that trial blames no more.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/time.h"

namespace causeway::rules {

struct Attempt {
    std::uint64_t serial = 0;  // ascends with the attempts that begin
    std::uint64_t trial = 0;   // 0: none
    std::uint64_t probe = 0;   // Recall::probe
};

class Suspects {
public:
    static constexpr std::size_t kProbes = 32;

    // Reads back the suspects with numbers above `after` and up to `until`.
    struct Recall {
        std::uint64_t after = 0;
        std::uint64_t until = 0;
        std::size_t left = SIZE_MAX;
        std::uint64_t trial = 0;
        std::uint64_t probe = 0;  // for probes: contrasts_ + 1 when the recall began
        bool asked = false;       // the read in progress is for this recall
    };

    // Whether a refusal of this attempt shows that its delivery is at fault.
    [[nodiscard]] bool blames(const Attempt& attempt) const { return attempt.trial > void_upto_; }
    // Effect: delivery `n` is passed over. The attempts up to `serial` may have reached the
    // receiver before the one that it has refused. A probe keeps the evidence that came while it
    // was in flight.
    void add(std::uint64_t n, std::uint64_t serial, std::uint64_t probe = 0);
    void delivered(const Attempt& attempt);

    // Effect: begins the recall that is due, if none is in progress.
    void plan(MonoMs now);
    // Whether the next probes still need a time, which probe_at() gives them.
    [[nodiscard]] bool unscheduled() const { return any() && !recall_ && !probe_at_; }
    void probe_at(MonoMs at) { probe_at_ = at; }
    // Effect: all suspects are tried again, and none is blamed if that fails.
    void recall_all();
    // The recall in progress, or null. Its reader moves `after` on, and counts `left` down.
    [[nodiscard]] Recall* recall() { return recall_ ? &*recall_ : nullptr; }
    // Effect: what the recall has not reached is passed over again.
    void end_recall();
    // Effect: forgets all suspects, and no trial that has begun blames a delivery.
    void forget();

    [[nodiscard]] bool any() const { return all_.upto != 0; }
    // What is owed up to this number, and is not in memory, is a suspect.
    [[nodiscard]] std::uint64_t upto() const { return all_.upto; }
    // How often probes were recalled since the last delivery.
    [[nodiscard]] std::uint32_t rounds() const { return rounds_; }
    [[nodiscard]] std::optional<MonoMs> wake_at() const {
        return any() && !recall_ ? probe_at_ : std::nullopt;
    }

private:
    // The suspects up to a number. An attempt above `serial` began after their refusals.
    struct Group {
        std::uint64_t upto = 0;
        std::uint64_t serial = 0;
    };

    void begin(Recall recall);
    void wait_from(std::uint64_t n);

    Group all_;
    Group older_;  // Does not grow, so that quick refusals cannot outrun slow deliveries.
    std::uint64_t first_ = 0;            // the first suspect that no recall will reach; 0: none
    std::uint64_t contrasted_upto_ = 0;  // a delivery succeeded after the refusals up to here
    std::uint64_t contrasts_ = 0;        // how often a delivery succeeded after refusals
    std::uint64_t evidence_upto_ = 0;    // as contrasted_upto_, but outlasts the trial
    std::uint64_t highest_ = 0;          // the highest suspect ever, even if in flight now
    std::uint64_t probed_upto_ = 0;
    std::uint64_t trials_ = 0;
    std::uint64_t void_upto_ = 0;  // trials up to this number blame no delivery
    std::optional<Recall> recall_;
    std::optional<MonoMs> probe_at_;
    std::uint32_t rounds_ = 0;
};

}  // namespace causeway::rules
