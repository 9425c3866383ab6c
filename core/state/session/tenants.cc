#include "core/state/session/tenants.h"

#include <absl/cleanup/cleanup.h>

#include "core/base/concat.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// A device's own client ids are few, so those sessions need no count of their own.
std::string_view quota_owner_for(const Open& command) {
    const std::string_view device = command.opener.device;
    const bool further = command.client_id.starts_with(device) &&
                         command.client_id.substr(device.size()).starts_with('/');
    const bool counted = command.opener.user || command.opener.sessions_max != 0;
    return !counted && (command.opener.own_id || further) ? owner_in(device) : device;
}

std::string_view device_name_of(const Session& session) {
    const std::string_view name = session.holder->name;
    if (session.holder->is_device_or_user) {
        return member_in(name);
    }
    return owner_in(session.client_id) == name && !member_in(session.client_id).empty()
               ? owner_in(member_in(session.client_id))  // This drops a connection's suffix.
               : std::string_view{session.client_id}.substr(0, kRecordKeyBytesMax);
}

}  // namespace

std::string device_key_of(const Session& session) {
    return session.holder == nullptr
               ? std::string()
               : concat(session.holder->account->owner, "/",
                        device_name_of(session).substr(0, kRecordKeyBytesMax));
}

BudgetClaim inbox_claim(const Context& context, const Session& session, std::uint64_t total) {
    const SessionQuotaOwner* owner = session.holder;
    return {Budget::kInboxBytes, total,
            owner == nullptr ? context.ledger.find_account({}) : *owner->account,
            owner != nullptr && owner->is_device_or_user ? owner->inbox_bytes
                                                         : session.inbox->charged_bytes};
}

void charge_inbox_bytes(Context& context, const Session& session, UsageChange bytes) {
    const SessionQuotaOwner& owner = *session.holder;
    if (owner.is_device_or_user) {
        bytes = {owner.inbox_bytes, owner.inbox_bytes - bytes.before + bytes.after};
        owner.inbox_bytes = bytes.after;
    }
    // The ledger names only the device or user with the most usage, so the costly name is looked up
    // only for that.
    const std::uint64_t largest = (*owner.account)[Budget::kInboxBytes].largest_member_usage;
    const bool named = bytes.after > largest || bytes.before == largest;
    context.ledger.record_change(*owner.account, Budget::kInboxBytes,
                                 named ? device_name_of(session) : std::string_view(), bytes);
}

bool SessionQuotaOwners::load_stored_owners() {
    bool ok = true;
    const std::string prefix = key_of(Table::kHolder);
    context_.kv.scan(
        prefix, after_prefix(prefix), [&](std::string_view key, std::string_view name) {
            Session* session =
                session_table_.find_including_moved_by_split(ByteReader(key.substr(1)).key_u64());
            ok = session != nullptr;
            if (ok) {
                session->rows.has_holder = true;
                assign_quota_owner(*session, name);
            }
            return ok;
        });
    return ok;
}

void SessionQuotaOwners::assign_loaded_session(Session& session, std::string_view user) {
    if (!session.rows.has_holder) {
        assign_quota_owner(session, default_quota_owner_of(session, user));
    }
}

std::string_view SessionQuotaOwners::default_quota_owner_of(const Session& session,
                                                            std::string_view user) const {
    const std::uint64_t first = context_.meta.first_owned_epoch;
    const bool by_id = user.empty() && session.login.of_device && first != 0 &&
                       session.epoch >= first && !member_in(session.client_id).empty();
    return by_id ? owner_in(session.client_id) : user;
}

BudgetClaim SessionQuotaOwners::claim_for_new_session(std::string_view device) const {
    return {Budget::kSessions, session_table_.size(), context_.ledger.find_account(device),
            session_count_of(device)};
}

std::uint32_t SessionQuotaOwners::session_count_of(std::string_view device) const {
    const auto found = device.empty() ? owners_by_name_.end() : owners_by_name_.find(device);
    return found == owners_by_name_.end() ? 0 : found->session_count;
}

void SessionQuotaOwners::on_opened(Session& session, const Open& command, std::string_view user) {
    const std::string_view implied = default_quota_owner_of(session, user);
    const SessionQuotaOwner* const before = session.holder;
    std::string_view name = implied;
    if (user.empty() && !context_.below_level_21()) {
        const std::string_view kept =
            before == nullptr ? std::string_view() : std::string_view{before->name};
        name = command.opener.device.empty() ? kept : quota_owner_for(command);
    }
    const bool stays = before == nullptr ? name.empty() : name == before->name;
    if (name != implied && !(stays && session.rows.has_holder)) {
        context_.kv.put(key_of(Table::kHolder, session.id), name);
    } else if (name == implied && session.rows.has_holder) {
        context_.kv.erase(key_of(Table::kHolder, session.id));
    }
    session.rows.has_holder = name != implied;
    if (!stays) {
        assign_quota_owner(session, name);
    }
}

void SessionQuotaOwners::remove_session(Session& session) {
    if (session.rows.has_holder) {
        context_.kv.erase(key_of(Table::kHolder, session.id));
    }
    assign_quota_owner(session, {});
}

// `name` is an owner, device or user. Precondition: the session does not count for it already.
void SessionQuotaOwners::assign_quota_owner(Session& session, std::string_view name) {
    session_table_.inbox_ranks().remove_inbox(session);
    const absl::Cleanup rank_again = [&] {
        if (session.inbox) {
            session_table_.inbox_ranks().on_size_changed(session);
        }
    };
    if (session.holder != nullptr) {
        charge_or_refund_owner(session, false);
        if (session.holder->session_count == 0) {
            owners_by_name_.erase(owners_by_name_.find(std::string_view{session.holder->name}));
        }
        session.holder = nullptr;
    }
    if (name.empty()) {
        return;
    }
    auto at = owners_by_name_.find(name);
    if (at == owners_by_name_.end()) {
        at = owners_by_name_
                 .insert(SessionQuotaOwner{.name = std::string(name),
                                           .account = &context_.ledger.open_account(name),
                                           .is_device_or_user = !member_in(name).empty()})
                 .first;
    }
    session.holder = &*at;
    charge_or_refund_owner(session, true);
}

void SessionQuotaOwners::charge_or_refund_owner(Session& session, bool joins) {
    const SessionQuotaOwner& owner = *session.holder;
    if (const std::uint64_t bytes = session.inbox ? session.inbox->charged_bytes : 0; bytes != 0) {
        charge_inbox_bytes(context_, session,
                           joins ? UsageChange{0, bytes} : UsageChange{bytes, 0});
    }
    const UsageChange session_count{owner.session_count,
                                    joins ? ++owner.session_count : --owner.session_count};
    if (owner.is_device_or_user) {
        context_.ledger.record_change(*owner.account, Budget::kSessions, member_in(owner.name),
                                      session_count);
    } else {
        context_.ledger.record_change(*owner.account, Budget::kSessions, session_count);
    }
}

}  // namespace causeway::state
