#include "certs/server_tls.h"

#include <ctime>
#include <utility>

#include "certs/doubts.h"
#include "certs/tickets.h"
#include "certs/trust.h"
#include "certs/watch.h"

namespace causeway::certs {
namespace {

constexpr std::int64_t kTicketKeysLifetimeS = 12L * 3600;

}  // namespace

ServerTls::ServerTls(ServerTlsConfig config, Prepare prepare,
                     std::shared_ptr<Revocations> revocations)
    : config_(std::move(config)),
      prepare_(prepare),
      revocations_(revocations ? std::move(revocations) : std::make_shared<Revocations>()) {}

Result<ServerTls> ServerTls::open_with(ServerTls made, bool of_copies, std::int64_t now_s) {
    made.stamps_ = made.stamps();
    auto shown = read_shown(own_files(made.config_), made.config_.ended_too, {});
    if (!shown) {
        return tl::unexpected(shown.error());
    }
    const auto load = of_copies ? &Revocations::load_or_recall : &Revocations::load;
    const auto opened =
        (*made.revocations_.*load)(list_files_of(made.config_), made.config_.client_ca)
            .and_then([&] { return made.make(std::move(*shown), made.trust_hash(), now_s); });
    return opened.map([&] { return std::move(made); });
}

Result<ServerTls> ServerTls::open(ServerTlsConfig config, Prepare prepare, std::int64_t now_s,
                                  std::shared_ptr<Revocations> revocations) {
    return open_with({std::move(config), prepare, std::move(revocations)}, false, now_s);
}

Result<ServerTls> ServerTls::open_copies(ServerTlsConfig copies, ServerTlsConfig config,
                                         Prepare prepare, std::int64_t now_s,
                                         std::shared_ptr<Revocations> revocations) {
    copies.ended_too = true;
    auto made = open_with({std::move(copies), prepare, std::move(revocations)}, true, now_s);
    if (made) {
        made->config_ = std::move(config);
        made->stamps_.clear();
    }
    return made;
}

// All but the revocation lists.
std::vector<std::string> ServerTls::files() const {
    std::vector<std::string> all{config_.certificate, config_.private_key, config_.client_ca};
    for (const CertificateFiles& one : config_.more) {
        all.push_back(one.certificate);
        all.push_back(one.private_key);
    }
    std::erase(all, "");
    return all;
}

std::string ServerTls::stamps() const {
    std::vector<std::string> all = files();
    all.insert(all.end(), config_.crls.begin(), config_.crls.end());
    all.push_back(config_.ticket_secret);
    return stamps_of(all);
}

std::uint64_t ServerTls::trust_hash() const {
    return hash_of({&config_.client_ca, 1}) ^ revocations_->hash_of(list_files_of(config_));
}

bool ServerTls::has_new_lists() const {
    return config_.verify != Verify::kNone && lists_version_ != revocations_->version();
}

bool ServerTls::is_reading() {
    return revocations_->is_reading(list_files_of(config_), config_.client_ca);
}

bool ServerTls::is_early() const { return shown_->is_early(); }

Result<> ServerTls::choose_ticket_keys(SslContext* context, std::uint64_t trust,
                                       std::int64_t now_s) {
    if (config_.ticket_secret.empty()) {
        if (trust != trust_ || now_s - ticket_keys_at_s_ >= kTicketKeysLifetimeS) {
            ticket_keys_ = random_ticket_keys();
            ticket_keys_at_s_ = now_s;
        }
        use_ticket_keys(context, {ticket_keys_});
        return {};
    }
    const auto secret = read_ticket_secret(config_.ticket_secret);
    if (!secret) {
        return tl::unexpected(secret.error());
    }
    // A ticket says what its client has shown, so listeners that ask for something else have other
    // keys.
    const std::string rules = "causeway ticket 1," + std::to_string(trust) + "," +
                              std::to_string(static_cast<int>(config_.verify)) +
                              (config_.crl_required ? ",lists" : "") +
                              (config_.psk ? ",psk," : ",");
    const std::int64_t period = now_s / kTicketKeysLifetimeS;
    std::vector<TicketKeys> keys;
    for (const std::int64_t of : {period, period - 1, period + 1}) {  // a clock may be ahead
        keys.push_back(derive_ticket_keys(*secret, rules + std::to_string(of)));
    }
    use_ticket_keys(context, std::move(keys));
    ticket_keys_at_s_ = period * kTicketKeysLifetimeS;
    return {};
}

// The files behind `trust` are read twice: a change in between shows up at the next refresh, as
// another trust.
Result<> ServerTls::make(Shown shown, std::uint64_t trust, std::int64_t now_s) {
    auto context = make_server_context(config_, shown, *revocations_);
    if (!context) {
        return tl::unexpected(context.error());
    }
    if (auto chosen = choose_ticket_keys(context->get(), trust, now_s); !chosen) {
        return chosen;
    }
    extra_of(context->get())->ahead_s = now_s - std::time(nullptr);
    trust_ = trust;
    lists_version_ = revocations_->version();
    if (prepare_ != nullptr) {
        prepare_(context->get());
    }
    context_ = std::move(*context);
    fault_ = shown.fault;
    shown_ = std::make_shared<const Shown>(std::move(shown));
    return {};
}

Result<ServerTls::Change> ServerTls::refresh(std::int64_t now_s, bool always) {
    std::string stamps = this->stamps();
    const bool asked = always || now_s - ticket_keys_at_s_ >= kTicketKeysLifetimeS;
    const bool same = !asked && stamps == stamps_ && !has_new_lists();
    if (same && fault_.empty()) {
        return Change::kNone;
    }
    // What was at fault may be good by now though no file has changed: a clock, a limit of ours.
    auto shown = read_shown(own_files(config_), config_.ended_too, *shown_);
    if (!shown) {
        return tl::unexpected(shown.error());
    }
    if (same && shown->fault == fault_) {
        return fail(fault_);
    }
    if (auto loaded = revocations_->load(list_files_of(config_), config_.client_ca); !loaded) {
        return tl::unexpected(loaded.error());
    }
    const std::uint64_t trust = trust_hash();
    const bool new_trust = trust != trust_ || has_new_lists();
    const bool anything_new = asked || shown->fresh || new_trust || !config_.ticket_secret.empty();
    if (!shown->fault.empty() && !anything_new) {
        fault_ = shown->fault;
        stamps_ = std::move(stamps);
        return fail(fault_);
    }
    if (auto made = make(std::move(*shown), trust, now_s); !made) {
        return tl::unexpected(made.error());
    }
    stamps_ = std::move(stamps);
    return new_trust ? Change::kTrust : Change::kContext;
}

std::vector<std::string> ServerTls::warnings(std::int64_t now_s, int days) const {
    std::vector<std::string> lines = ending_within(files(), now_s, days);
    if (!config_.crls.empty()) {
        append_lists_due(context_.get(), now_s, lines);
    }
    if (config_.verify != Verify::kNone) {
        append_unnamed_lists(context_.get(), config_.client_ca, config_.crls, lines);
    }
    append_doubts(context_.get(), config_, *shown_, lines);
    return lines;
}

}  // namespace causeway::certs
