#include "core/state/session/tenants.h"

#include <absl/cleanup/cleanup.h>

#include "core/base/concat.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// A device's own client ids are few, so those sessions need no count of their own.
std::string_view tenant_for(const Open& command) {
    const std::string_view device = command.opener.device;
    const bool further = command.client_id.starts_with(device) &&
                         command.client_id.substr(device.size()).starts_with('/');
    const bool counted = command.opener.user || command.opener.sessions_max != 0;
    return !counted && (command.opener.own_id || further) ? owner_in(device) : device;
}

std::string_view device_name_of(const Session& session) {
    const std::string_view name = session.holder->name;
    if (session.holder->is_member) {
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
               : concat(session.holder->account->tenant, "/",
                        device_name_of(session).substr(0, kRecordKeyBytesMax));
}

BudgetClaim inbox_claim(const Context& context, const Session& session, std::uint64_t total) {
    const SessionTenant* tenant = session.holder;
    return {Budget::kInboxBytes, total,
            tenant == nullptr ? context.ledger.find_account({}) : *tenant->account,
            tenant != nullptr && tenant->is_member ? tenant->inbox_bytes
                                                   : session.inbox->charged_bytes};
}

void charge_inbox_bytes(Context& context, const Session& session, UsageChange bytes) {
    const SessionTenant& tenant = *session.holder;
    if (tenant.is_member) {
        bytes = {tenant.inbox_bytes, tenant.inbox_bytes - bytes.before + bytes.after};
        tenant.inbox_bytes = bytes.after;
    }
    // The ledger names only the device or user with the most usage, so the costly name is looked up
    // only for that.
    const std::uint64_t largest = (*tenant.account)[Budget::kInboxBytes].largest_member_usage;
    const bool named = bytes.after > largest || bytes.before == largest;
    context.ledger.record_change(*tenant.account, Budget::kInboxBytes,
                                 named ? device_name_of(session) : std::string_view(), bytes);
}

bool SessionTenants::load_rows() {
    bool ok = true;
    const std::string prefix = key_of(Table::kHolder);
    context_.kv.scan(
        prefix, after_prefix(prefix), [&](std::string_view key, std::string_view name) {
            Session* session =
                session_table_.find_including_moved_by_split(ByteReader(key.substr(1)).key_u64());
            ok = session != nullptr;
            if (ok) {
                session->rows.has_holder = true;
                assign_tenant(*session, name);
            }
            return ok;
        });
    return ok;
}

void SessionTenants::assign_loaded_session(Session& session, std::string_view user) {
    if (!session.rows.has_holder) {
        assign_tenant(session, default_tenant_of(session, user));
    }
}

std::string_view SessionTenants::default_tenant_of(const Session& session,
                                                   std::string_view user) const {
    const std::uint64_t first = context_.meta.first_owned_epoch;
    const bool by_id = user.empty() && session.login.of_device && first != 0 &&
                       session.epoch >= first && !member_in(session.client_id).empty();
    return by_id ? owner_in(session.client_id) : user;
}

BudgetClaim SessionTenants::claim_for_new_session(std::string_view device) const {
    return {Budget::kSessions, session_table_.size(), context_.ledger.find_account(device),
            session_count_of(device)};
}

std::uint32_t SessionTenants::session_count_of(std::string_view device) const {
    const auto found = device.empty() ? tenants_by_name_.end() : tenants_by_name_.find(device);
    return found == tenants_by_name_.end() ? 0 : found->session_count;
}

void SessionTenants::on_opened(Session& session, const Open& command, std::string_view user) {
    const std::string_view implied = default_tenant_of(session, user);
    const SessionTenant* const before = session.holder;
    std::string_view name = implied;
    if (user.empty() && !context_.below_level_21()) {
        const std::string_view kept =
            before == nullptr ? std::string_view() : std::string_view{before->name};
        name = command.opener.device.empty() ? kept : tenant_for(command);
    }
    const bool stays = before == nullptr ? name.empty() : name == before->name;
    if (name != implied && !(stays && session.rows.has_holder)) {
        context_.kv.put(key_of(Table::kHolder, session.id), name);
    } else if (name == implied && session.rows.has_holder) {
        context_.kv.erase(key_of(Table::kHolder, session.id));
    }
    session.rows.has_holder = name != implied;
    if (!stays) {
        assign_tenant(session, name);
    }
}

void SessionTenants::remove_session(Session& session) {
    if (session.rows.has_holder) {
        context_.kv.erase(key_of(Table::kHolder, session.id));
    }
    assign_tenant(session, {});
}

// Charges the session to `name`, a tenant, device or user. Precondition: it is not there already.
void SessionTenants::assign_tenant(Session& session, std::string_view name) {
    session_table_.inbox_ranks().remove_inbox(session);
    const absl::Cleanup rank_again = [&] {
        if (session.inbox) {
            session_table_.inbox_ranks().on_size_changed(session);
        }
    };
    if (session.holder != nullptr) {
        update_ledger(session, false);
        if (session.holder->session_count == 0) {
            tenants_by_name_.erase(tenants_by_name_.find(std::string_view{session.holder->name}));
        }
        session.holder = nullptr;
    }
    if (name.empty()) {
        return;
    }
    auto at = tenants_by_name_.find(name);
    if (at == tenants_by_name_.end()) {
        at = tenants_by_name_
                 .insert(SessionTenant{.name = std::string(name),
                                       .account = &context_.ledger.open_account(name),
                                       .is_member = !member_in(name).empty()})
                 .first;
    }
    session.holder = &*at;
    update_ledger(session, true);
}

void SessionTenants::update_ledger(Session& session, bool joins) {
    const SessionTenant& tenant = *session.holder;
    if (const std::uint64_t bytes = session.inbox ? session.inbox->charged_bytes : 0; bytes != 0) {
        charge_inbox_bytes(context_, session,
                           joins ? UsageChange{0, bytes} : UsageChange{bytes, 0});
    }
    const UsageChange session_count{tenant.session_count,
                                    joins ? ++tenant.session_count : --tenant.session_count};
    if (tenant.is_member) {
        context_.ledger.record_change(*tenant.account, Budget::kSessions, member_in(tenant.name),
                                      session_count);
    } else {
        context_.ledger.record_change(*tenant.account, Budget::kSessions, session_count);
    }
}

}  // namespace causeway::state
