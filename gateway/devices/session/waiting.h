// The deliveries that wait for one client, as the driver sees them when it divides its memory.
//
// A delivery that the core still has, in an inbox or as a retained message, need not wait in
// memory. When memory is short, it is *deferred*: only a placeholder is held, which consecutive
// numbers of an inbox share. When the placeholder is first and the driver has memory, the messages
// are read again (core/message/reread.h). Pure; a view of one session.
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

    // Returns the bytes that are held in memory, as if no body were shared.
    [[nodiscard]] std::size_t held_bytes() const {
        return held_ == nullptr ? 0 : held_->bytes - held_->deferred_bytes;
    }
    // Returns the part of held_bytes() that SharedBodies does not count.
    [[nodiscard]] std::size_t own_bytes() const {
        return held_ == nullptr ? 0 : held_bytes() - held_->shared_bytes;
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
    // Returns the size of the deferred messages that could be sent now if they were read again.
    [[nodiscard]] std::optional<Wanted> wanted_reread() const;
    // Asks the core for up to `bytes` of wanted_reread(), which must have a value.
    void reread(std::size_t bytes, Effects& out);
    [[nodiscard]] bool is_rereading() const {
        return held_ != nullptr && held_->reread_state == HeldBack::RereadState::kAsked;
    }
    // Copies the held messages, so that they keep no log entry alive, and lets a failed Reread be
    // retried. Call it a few times a second.
    void copy_held_messages();
    // Ends the connection to free its memory. `flush`: DISCONNECT may still be written.
    void close_for_memory(bool flush, Effects& out);

private:
    Context& c_;
    HeldBack* held_;
};

}  // namespace causeway::session
