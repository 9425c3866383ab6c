// Shows the driver the deliveries that wait for one client, so that it can divide its memory.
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

class HeldDeliveriesView {
public:
    explicit HeldDeliveriesView(Context& context)
        : context_(context),
          held_deliveries_(context.lazy_state ? context.lazy_state->held_deliveries.get()
                                              : nullptr) {}

    // Returns the bytes that are held in memory, as if no body were shared.
    [[nodiscard]] std::size_t held_bytes() const {
        return held_deliveries_ == nullptr
                   ? 0
                   : held_deliveries_->bytes - held_deliveries_->deferred_bytes;
    }
    // Returns the part of held_bytes() that SharedBodies does not count.
    [[nodiscard]] std::size_t unshared_bytes() const {
        return held_deliveries_ == nullptr ? 0 : held_bytes() - held_deliveries_->shared_bytes;
    }
    [[nodiscard]] std::size_t deferred_bytes() const {
        return held_deliveries_ == nullptr ? 0 : held_deliveries_->deferred_bytes;
    }
    [[nodiscard]] std::uint64_t unacknowledged_bytes() const {
        return context_.outbound.unacknowledged_bytes();
    }

    struct PendingReread {
        std::size_t bytes_min = 0;  // Any one of the messages fits into this.
        std::size_t bytes_max = 0;
        std::string_view routing_key;  // The set that owns this is asked.
    };
    // Returns the size of the deferred messages that could be sent now if they were read again.
    [[nodiscard]] std::optional<PendingReread> deferred_messages_to_reread() const;
    // Asks the core for up to `bytes` of deferred_messages_to_reread(), which must have a value.
    void request_reread(std::size_t bytes, Effects& out);
    [[nodiscard]] bool is_rereading() const {
        return held_deliveries_ != nullptr &&
               held_deliveries_->reread_state == HeldDeliveries::RereadState::kAsked;
    }
    // Copies the held messages, so that they keep no log entry alive, and lets a failed Reread be
    // retried. Call it a few times a second.
    void copy_held_messages();
    // Ends the connection to free its memory. With `flush`, DISCONNECT may still be written.
    void disconnect_to_free_memory(bool flush, Effects& out);

private:
    Context& context_;
    HeldDeliveries* held_deliveries_;
};

}  // namespace causeway::session
