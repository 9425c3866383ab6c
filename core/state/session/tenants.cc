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
               ? owner_in(member_in(session.client_id))  // without a further connection's tail
               : std::string_view{session.client_id}.substr(0, kRecordKeyBytesMax);
}

}  // namespace

std::string device_of(const Session& session) {
    return session.holder == nullptr
               ? std::string()
               : concat(session.holder->account->owner, "/",
                        device_name_of(session).substr(0, kRecordKeyBytesMax));
}

Claim inbox_claim(const Context& context, const Session& session, std::uint64_t total) {
    const SessionTenant* tenant = session.holder;
    return {Budget::kInboxBytes, total,
            tenant == nullptr ? context.ledger.find({}) : *tenant->account,
            tenant != nullptr && tenant->is_member ? tenant->inbox_bytes
                                                   : session.inbox->charged_bytes};
}

void charge_inbox_bytes(Context& context, const Session& session, Change bytes) {
    const SessionTenant& tenant = *session.holder;
    if (tenant.is_member) {
        bytes = {tenant.inbox_bytes, tenant.inbox_bytes - bytes.before + bytes.after};
        tenant.inbox_bytes = bytes.after;
    }
    // The ledger names only the largest member, so the costly name is looked up only for that.
    const std::uint64_t largest = (*tenant.account)[Budget::kInboxBytes].largest_held;
    const bool named = bytes.after > largest || bytes.before == largest;
    context.ledger.enter(*tenant.account, Budget::kInboxBytes,
                         named ? device_name_of(session) : std::string_view(), bytes);
}

bool SessionTenants::load_rows() {
    bool ok = true;
    const std::string prefix = key_of(Table::kHolder);
    context_.kv.scan(prefix, after_prefix(prefix),
                     [&](std::string_view key, std::string_view name) {
                         Session* session = table_.stored(ByteReader(key.substr(1)).key_u64());
                         ok = session != nullptr;
                         if (ok) {
                             session->rows.has_holder = true;
                             assign(*session, name);
                         }
                         return ok;
                     });
    return ok;
}

void SessionTenants::load(Session& session, std::string_view user) {
    if (!session.rows.has_holder) {
        assign(session, implied_tenant(session, user));
    }
}

std::string_view SessionTenants::implied_tenant(const Session& session,
                                                std::string_view user) const {
    const std::uint64_t first = context_.meta.first_owned_epoch;
    const bool by_id = user.empty() && session.login.of_device && first != 0 &&
                       session.epoch >= first && !member_in(session.client_id).empty();
    return by_id ? owner_in(session.client_id) : user;
}

Claim SessionTenants::claim_for(std::string_view device) const {
    return {Budget::kSessions, table_.size(), context_.ledger.find(device), sessions_of(device)};
}

std::uint32_t SessionTenants::sessions_of(std::string_view device) const {
    const auto found = device.empty() ? tenants_.end() : tenants_.find(device);
    return found == tenants_.end() ? 0 : found->sessions;
}

void SessionTenants::on_opened(Session& session, const Open& command, std::string_view user) {
    const std::string_view implied = implied_tenant(session, user);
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
        assign(session, name);
    }
}

void SessionTenants::forget(Session& session) {
    if (session.rows.has_holder) {
        context_.kv.erase(key_of(Table::kHolder, session.id));
    }
    assign(session, {});
}

// Moves the session to the tenant or member `name`. Precondition: it is not there already.
void SessionTenants::assign(Session& session, std::string_view name) {
    table_.ranks().remove(session);
    const absl::Cleanup rank_again = [&] {
        if (session.inbox) {
            table_.ranks().update(session);
        }
    };
    if (session.holder != nullptr) {
        update_ledger(session, false);
        if (session.holder->sessions == 0) {
            tenants_.erase(tenants_.find(std::string_view{session.holder->name}));
        }
        session.holder = nullptr;
    }
    if (name.empty()) {
        return;
    }
    auto at = tenants_.find(name);
    if (at == tenants_.end()) {
        at = tenants_
                 .insert(SessionTenant{.name = std::string(name),
                                       .account = &context_.ledger.open(name),
                                       .is_member = !member_in(name).empty()})
                 .first;
    }
    session.holder = &*at;
    update_ledger(session, true);
}

void SessionTenants::update_ledger(Session& session, bool joins) {
    const SessionTenant& tenant = *session.holder;
    if (const std::uint64_t bytes = session.inbox ? session.inbox->charged_bytes : 0; bytes != 0) {
        charge_inbox_bytes(context_, session, joins ? Change{0, bytes} : Change{bytes, 0});
    }
    const Change sessions{tenant.sessions, joins ? ++tenant.sessions : --tenant.sessions};
    if (tenant.is_member) {
        context_.ledger.enter(*tenant.account, Budget::kSessions, member_in(tenant.name), sessions);
    } else {
        context_.ledger.enter(*tenant.account, Budget::kSessions, sessions);
    }
}

}  // namespace causeway::state
