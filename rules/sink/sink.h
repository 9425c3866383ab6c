// The Sink port: the one outside place that deliveries of a sink go to. Implemented here for HTTP,
// files and the console, and by rules/destination for the rest. Called by rules/runner, which
// decides when, how many at once and how often; a sink only tries once and says how that ended.
// Everything is on the sink loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include <absl/functional/any_invocable.h>

#include "core/base/bytes.h"

namespace causeway::rules {

struct Delivery {
    // The same for every attempt of one delivery, and for no other delivery: receivers deduplicate
    // by it. ASCII without blanks.
    std::string id;
    SharedBytes request;  // as the rule encoded it
    std::string key{};    // the action's
};

enum class OutcomeKind : std::uint8_t {
    kDelivered,
    kRetry,      // may succeed later
    kPermanent,  // is refused as it is, through its own fault or the receiver's
    kUntried,    // counts as no attempt: the sink was retired, or has held it back
};

struct DeliveryOutcome {
    OutcomeKind kind = OutcomeKind::kRetry;
    std::uint64_t after_ms =
        0;               // kRetry: the receiver wants nothing before that; 0: it did not say
    std::string reason;  // one printable line, at most kReasonBytesMax; empty: delivered
    // For the log, beside the reason, and as short: where it went, what was answered, what to do.
    // Without a secret or the receiver's words; may be empty.
    std::string detail{};
    std::uint32_t status = 0;  // of HTTP; 0: there was none
    bool certain = false;      // kPermanent: no change at the receiver can help
    bool over_quota = false;   // kRetry: the receiver takes less in a second
    bool doubtful = false;     // kPermanent: the answer does not say that the delivery is at fault
    // For operators, in the place of `detail`: with the URL's path and the receiver's words.
    std::string private_detail{};
};
inline constexpr std::size_t kReasonBytesMax = 200;

class Sink {
public:
    virtual ~Sink() = default;

    using Completion = absl::AnyInvocable<void(DeliveryOutcome)>;
    // Effect: begins one attempt. `completion` is called once, later, never from within deliver();
    // it may call deliver() and must not destroy the sink. The number in flight is the caller's to
    // bound.
    virtual void deliver(Delivery delivery, Completion completion) = 0;

    // Attempts begun whose completion has not been called.
    [[nodiscard]] virtual std::size_t in_flight() const = 0;

    // Effect: what has not been sent yet ends as kUntried, for the sink that replaces this one has
    // other secrets. What is under way ends as it would.
    virtual void retire() {}

    // Effect: cuts what is in flight. No completion is called any more: the outcome of those
    // attempts is unknown. deliver() is not called after it.
    virtual void close() = 0;
};

}  // namespace causeway::rules
