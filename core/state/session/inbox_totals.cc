#include "core/state/session/inbox_totals.h"

#include <algorithm>
#include <utility>

#include "core/state/session/tenants.h"

namespace causeway::state {
namespace {

// The store takes about this many bytes for the key of a row.
constexpr std::uint64_t kRowKeyBytes = 16;

// The members of an audience share the charge for its log.
std::uint64_t charge_of(const LogRange& range) {
    return (range.bytes + range.sharer_count - 1) / range.sharer_count;
}

}  // namespace

void InboxTotals::set_charged_bytes(Session& session, std::uint64_t charged_bytes) {
    const std::uint64_t before = std::exchange(session.inbox->charged_bytes, charged_bytes);
    if (session.holder != nullptr) {
        charge_inbox_bytes(context_, session, {before, charged_bytes});
    }
    charged_bytes_ += charged_bytes - before;
    session_table_.inbox_ranks().on_size_changed(session);
}

void InboxTotals::add_bytes(Session& session, std::uint64_t bytes, std::uint64_t uncharged) {
    session.inbox->bytes += bytes;
    set_charged_bytes(session, session.inbox->charged_bytes + bytes - uncharged);
}

void InboxTotals::subtract_bytes(Session& session, std::uint64_t bytes, std::uint64_t uncharged) {
    Inbox& inbox = *session.inbox;
    inbox.bytes -= std::min(inbox.bytes, bytes);
    set_charged_bytes(session,
                      inbox.charged_bytes - std::min(inbox.charged_bytes, bytes - uncharged));
}

void InboxTotals::add_item(Session& session, const Item& item, std::uint64_t bytes) {
    if (item.qos == 0) {
        MessagesAndBytes& held = qos0_usage_by_session_id_[session.id];
        ++held.messages;
        held.bytes += bytes;
    }
    ++session.inbox->messages;
    ++messages_;
    add_bytes(session, bytes, uncharged_bytes(item));
}

void InboxTotals::remove_item(Session& session, std::uint64_t bytes, std::uint64_t uncharged,
                              bool at_qos0) {
    if (at_qos0) {
        MessagesAndBytes& held = qos0_usage_by_session_id_[session.id];
        held.bytes -= bytes;
        if (--held.messages == 0) {
            qos0_usage_by_session_id_.erase(session.id);
        }
    }
    --session.inbox->messages;
    --messages_;
    subtract_bytes(session, bytes, uncharged);
}

void InboxTotals::add_range(Session& session, const LogRange& range) {
    for (MessagesAndBytes* sum : {&range_usage_by_session_id_[session.id], &usage_of_all_ranges_}) {
        *sum = {sum->messages + range.count, sum->bytes + charge_of(range)};
    }
    session.inbox->messages += static_cast<std::uint32_t>(range.count);
    messages_ += range.count;
    add_bytes(session, range.bytes, range.bytes - charge_of(range));
}

void InboxTotals::remove_range(Session& session, const LogRange& range) {
    MessagesAndBytes& own = range_usage_by_session_id_.at(session.id);
    for (MessagesAndBytes* sum : {&own, &usage_of_all_ranges_}) {
        *sum = {sum->messages - range.count, sum->bytes - charge_of(range)};
    }
    if (own.messages == 0) {
        range_usage_by_session_id_.erase(session.id);
    }
    session.inbox->messages -= static_cast<std::uint32_t>(range.count);
    messages_ -= range.count;
    subtract_bytes(session, range.bytes, range.bytes - charge_of(range));
}

void InboxTotals::remove_inbox(Session& session) {
    qos0_usage_by_session_id_.erase(session.id);
    if (const auto own = range_usage_by_session_id_.extract(session.id)) {
        usage_of_all_ranges_.messages -= own.mapped().messages;
        usage_of_all_ranges_.bytes -= own.mapped().bytes;
    }
    const Inbox& inbox = *session.inbox;
    messages_ -= inbox.messages;
    subtract_bytes(session, inbox.bytes, inbox.bytes - inbox.charged_bytes);
}

MessagesAndBytes InboxTotals::qos0_usage_of(const Session& session) const {
    const auto found = qos0_usage_by_session_id_.find(session.id);
    return found == qos0_usage_by_session_id_.end() ? MessagesAndBytes{} : found->second;
}

std::uint64_t InboxTotals::disk_bytes() const {
    if (context_.below_level_22()) {
        return charged_bytes_;
    }
    // The sum is too low until the rows of ended sessions are purged.
    const auto rows = static_cast<std::int64_t>(
        charged_bytes_ - usage_of_all_ranges_.bytes +
        kRowKeyBytes * (messages_ - usage_of_all_ranges_.messages) + audience_logs_.stored_bytes());
    return static_cast<std::uint64_t>(
        std::max<std::int64_t>(rows + item_store_.unclaimed_bytes(), 0));
}

}  // namespace causeway::state
