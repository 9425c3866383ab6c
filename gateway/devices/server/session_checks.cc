#include "gateway/devices/server/session_checks.h"

#include <utility>

#include "core/base/check.h"
#include "core/message/device_facts.h"

namespace causeway::net {
namespace {

history::Cause cause_of_change(auth::Denial denial) {
    return denial == auth::Denial::kBadCredentials ? history::Cause::kCredentialsChanged
                                                   : history::cause_of(denial);
}

}  // namespace

std::optional<transport::Recheck::Client> SessionChecks::client_at(std::size_t slot) const {
    Connection* connection = connections_.slots().at(slot);
    if (connection == nullptr || !connection->open()) {
        return std::nullopt;
    }
    const auth::CertifiedDevice* certified = connection->channel().certified();
    return transport::Recheck::Client{connection->nonce(), certified != nullptr
                                                               ? std::string_view{certified->key()}
                                                               : device_of(*connection)};
}

void SessionChecks::look_up(std::string_view device_key, auth::Registry::Found found) {
    memberships_.look_up(device_key, std::move(found));
}

void SessionChecks::check_trust(std::uint64_t nonce) {
    connections_.find_open(nonce)->channel().check_trust();
}

void SessionChecks::check_catalogue(std::uint64_t nonce) {
    Connection& connection = *connections_.find_open(nonce);
    if (const identity::Membership* membership = connection.channel().membership()) {
        // One that is not read may be waiting for a quota that has changed.
        const bool waits = connection.session().online() && !connection.session().takes_packets();
        if (waits || memberships_.stale(*membership, device_of(connection))) {
            apply_rights(connection, nullptr);
        }
    } else if (connection.channel().identified()) {
        check_nobody(connection);
    }
}

// A client that is no device: it came before the ban, or before it was known whose name it has.
void SessionChecks::check_nobody(Connection& connection) {
    const session::Session& session = connection.session();
    std::string_view client_id = session.client_id();
    if (connection.channel().standing() == transport::Standing::kQueued) {
        client_id = connection.queued_connect().client_id;
    }
    const bool banned = memberships_.is_banned(session.host(), client_id);
    bool welcome = !banned;
    if (welcome && memberships_.is_device_client_id(client_id)) {
        const transport::KeptCertificate* certificate = connection.channel().certificate();
        welcome = certificate != nullptr && certificate->names_device &&
                  auth::is_client_id_of(client_id, certificate->name);
    }
    if (!welcome) {
        memberships_.count_closed();
        net::dismiss(connections_, connection,
                     banned ? history::Cause::kBanned : history::Cause::kClientId);
    } else if (const auth::CertifiedDevice* certified = connection.channel().certified()) {
        const auto rights = memberships_.recheck(*certified);
        if (rights.denial != auth::Denial::kNone) {
            net::dismiss(connections_, connection, cause_of_change(rights.denial));
            return;
        }
        connections_.step(connection,
                          [&](auto& own, auto& out) { own.set_expiry(rights.expires_at, out); });
    }
}

void SessionChecks::check_device(std::uint64_t nonce, std::shared_ptr<const auth::Device> device) {
    Connection* connection = connections_.find_open(nonce);
    if (connection == nullptr) {
        return;
    }
    if (auth::CertifiedDevice* certified = connection->channel().certified()) {
        certified->set_record(device.get(), memberships_.now_s());
        check_nobody(*connection);
        return;
    }
    if (identity::Membership* membership = connection->channel().membership()) {
        device = identity::Memberships::device_for(*membership, device_of(*connection),
                                                   std::move(device));
    }
    if (device == nullptr) {
        memberships_.count_closed();
        net::dismiss(connections_, *connection, history::Cause::kUnknownDevice);
    } else {
        apply_rights(*connection, std::move(device));
    }
}

void SessionChecks::apply_rights(Connection& connection,
                                 std::shared_ptr<const auth::Device> device) {
    identity::Membership* membership = connection.channel().membership();
    CW_CHECK(membership != nullptr, "only a device has rights to check again");
    std::string facts =
        device ? encode_device_facts(device->product, device->name, device->tags) : std::string();
    auto rights = memberships_.recheck(*membership, device_of(connection), std::move(device));
    if (rights.policy == nullptr) {
        net::dismiss(connections_, connection, cause_of_change(rights.denial));
        return;
    }
    follow_product(connection);
    connections_.step(connection, [&](auto& session, auto& out) {
        session.set_rates(rights.limits.publish_rate_max, rights.limits.publish_bytes_rate_max,
                          out);
        if (!facts.empty()) {
            session.devices().set_own_facts(std::move(facts));
        }
        session.set_expiry(rights.expires_at, out);
        session.on_policy(std::move(rights.policy), out);
    });
}

}  // namespace causeway::net
