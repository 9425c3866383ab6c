// The deliveries that wait for one client, as the driver sees them when it divides its memory.
//
// A delivery that the core still has, in an inbox or as a retained message, need not wait in
// memory. When there is none, it is *deferred*: only its place in the order is held, and
// consecutive numbers of an inbox share one place. When the place comes up and the driver has
// memory, the messages are read again (core/message/reread.h). Pure; a view of one session.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "gateway/devices/session/context.h"

namespace causeway::session {

class Waiting {
public:
    explicit Waiting(Context& context)
        : c_(context), held_(context.rare ? context.rare->held.get() : nullptr) {}

    // The bytes that are held in memory, as if no body were shared.
    [[nodiscard]] std::size_t held_bytes() const {
        return held_ == nullptr ? 0 : held_->bytes - held_->deferred_bytes;
    }
    // Those of them that KeptBodies does not count.
    [[nodiscard]] std::size_t own_bytes() const {
        return held_ == nullptr ? 0 : held_bytes() - held_->kept_bytes;
    }
    [[nodiscard]] std::size_t deferred_bytes() const {
        return held_ == nullptr ? 0 : held_->deferred_bytes;
    }
    [[nodiscard]] std::uint64_t unacknowledged_bytes() const {
        return c_.outbound.unacknowledged_bytes();
    }

    struct Wanted {
        std::size_t bytes_min = 0;  // Any one of the messages fits into this.
        std::size_t bytes_max = 0;
        std::string_view key;  // The set that owns this is asked.
    };
    // What could be sent now if it were read again.
    [[nodiscard]] std::optional<Wanted> wanted() const;
    // Effect: asks the core for up to `bytes` of wanted(), which must have a value.
    void reread(std::size_t bytes, Effects& out);
    [[nodiscard]] bool rereads() const {
        return held_ != nullptr && held_->question == HeldBack::Question::kAsked;
    }
    // Effect: what is held keeps no entry of the log alive any more, and a question that has failed
    // may be asked again. Call it a few times a second.
    void settle();
    // Effect: ends the connection to free its memory. `flush`: DISCONNECT may still be written.
    void give_up(bool flush, Effects& out);

private:
    Context& c_;
    HeldBack* held_;
};

}  // namespace causeway::session
