#include "gateway/program/serve/tls/listeners_tls.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <spdlog/spdlog.h>

#include "certs/watch.h"
#include "core/io/dtls.h"
#include "core/io/tls_hand_over.h"
#include "core/io/tls_psk.h"
#include "core/io/tls_record_limit.h"
#include "gateway/devices/server/translators.h"

namespace causeway::root {
namespace {

certs::ServerTlsConfig tls_config(const ListenerConfig& config) {
    certs::ServerTlsConfig tls;
    tls.certificate = config.certificate;
    tls.private_key = config.private_key;
    for (const CertificateConfig& one : config.certificates) {
        tls.more.push_back({one.certificate, one.private_key});
    }
    tls.client_ca = config.client_ca;
    tls.verify = static_cast<certs::Verify>(config.verify);
    tls.min_version = config.datagrams              ? certs::TlsVersion::kDtls12
                      : config.handshake.tls13_only ? certs::TlsVersion::kTls13
                                                    : certs::TlsVersion::kTls12;
    if (!config.handshake.crl.empty()) {
        tls.crls.push_back(config.handshake.crl);
    }
    tls.crl_required = config.handshake.crl_required;
    tls.ciphers = config.handshake.ciphers;
    tls.ciphersuites = config.handshake.ciphersuites;
    tls.psk = config.takes_psk();
    tls.for_tencent = config.handshake.for_tencent;
    tls.ticket_secret = config.handshake.ticket_secret;
    tls.for_devices = !config.kafka;  // Kafka holds no certificate against a record.
    tls.admits_ended_enrolled = !config.kafka && config.policy.schemes.has(auth::Scheme::kX509);
    tls.admits_unknown_cas = config.policy.pinned_certificates;
    return tls;
}

template <certs::ServerTls::Prepare... Steps>
void prepare_for_devices(certs::SslContext* context) {
    io::honour_record_size_limit(context);
    (Steps(context), ...);
}

template <certs::ServerTls::Prepare... Steps>
void prepare_for_datagrams(certs::SslContext* context) {
    io::accept_datagrams(context);
    (Steps(context), ...);
}

certs::ServerTls::Prepare preparation(const ListenerConfig& config) {
    if (config.datagrams) {
        return config.takes_psk() ? &prepare_for_datagrams<io::accept_psk>
                                  : &prepare_for_datagrams<>;
    }
    if (!config.takes_psk()) {
        return config.handshake.hand_over ? &prepare_for_devices<io::allow_hand_over>
                                          : &prepare_for_devices<>;
    }
    return config.handshake.hand_over ? &prepare_for_devices<io::accept_psk, io::allow_hand_over>
                                      : &prepare_for_devices<io::accept_psk>;
}

}  // namespace

Result<> ListenersTls::open_psks(Listener& listener) {
    if (listener.psk_file.empty()) {
        return {};
    }
    listener.psk_stamp = certs::stamps_of({&listener.psk_file, 1});
    auto psks = certs::PskTable::read(listener.psk_file);
    if (!psks) {
        const auto copies = kept_->copies_of({listener.psk_file});
        auto old = copies ? certs::PskTable::read(copies->front()) : psks;
        if (!old) {
            return tl::unexpected(psks.error());
        }
        listener.psk_fault = psks.error().message;
        listener.psk_stamp.clear();  // tried again
        psks = std::move(old);
    } else {
        warn_unless_kept(kept_->keep({listener.psk_file}));
    }
    listener.psks = std::move(*psks);
    return {};
}

Result<> ListenersTls::open(const std::vector<ListenerConfig>& listeners, std::int64_t now_s,
                            KeptFiles& kept) {
    kept_ = &kept;
    const std::string& folder = kept.revocations()->folder();
    std::vector<std::vector<std::string>> fetched;
    fetched.reserve(listeners.size());
    for (const ListenerConfig& config : listeners) {
        fetched.push_back(fetcher_.add(fetched.size(), config, folder));
    }
    if (!folder.empty()) {  // A check of the configuration has none, and fetches nothing.
        fetcher_.start(now_s);
    }
    for (const ListenerConfig& config : listeners) {
        Listener& listener = listeners_.emplace_back();
        if (!config.tls) {
            continue;
        }
        certs::ServerTlsConfig files = tls_config(config);
        std::ranges::move(fetched[listeners_.size() - 1], std::back_inserter(files.crls));
        auto tls = ServedTls::open(files, preparation(config), now_s, kept);
        if (!tls) {
            return tl::unexpected(tls.error());
        }
        listener.tls.emplace(std::move(*tls));
        listener.psk_file = config.psk_file;
        if (auto opened = open_psks(listener); !opened) {
            return opened;
        }
        tell(listener, listeners_.size() - 1);
    }
    return {};
}

net::ListenerTls ListenersTls::of(std::size_t listener) const {
    const Listener& one = listeners_[listener];
    return {one.tls ? one.tls->context() : nullptr, one.psks};
}

bool ListenersTls::refresh_psks(Listener& listener, bool always) {
    const std::string stamp = certs::stamps_of({&listener.psk_file, 1});
    if (listener.psk_file.empty() || (!always && stamp == listener.psk_stamp)) {
        return false;
    }
    auto psks = certs::PskTable::read(listener.psk_file);
    listener.psk_fault = psks ? "" : psks.error().message;
    if (!psks) {
        return false;
    }
    listener.psks = std::move(*psks);
    listener.psk_stamp = stamp;
    warn_unless_kept(kept_->keep({listener.psk_file}));
    return true;
}

void ListenersTls::refresh_one(net::Gateway& gateway, std::size_t at, std::int64_t now_s,
                               bool always) {
    using Change = ServedTls::Change;
    Listener& listener = listeners_[at];
    const bool new_psks = refresh_psks(listener, always);
    const Change change = listener.tls->refresh(now_s, always);
    const bool new_trust = change == Change::kTrust;
    if (new_psks || change != Change::kNone) {
        gateway.set_tls(at, of(at), new_psks || new_trust);
        spdlog::info("listener {}: its {} were read again", at,
                     new_trust  ? "certificates, CAs and revocation lists"
                     : new_psks ? "pre-shared keys"
                                : "certificates");
    }
}

void ListenersTls::tell(Listener& listener, std::size_t at) {
    const std::string& fault = listener.fault();
    if (fault != listener.told && !fault.empty()) {
        spdlog::error("listener {}: {}; it goes on with what it has", at, fault);
    }
    listener.told = fault;
}

void ListenersTls::refresh(net::Gateway& gateway, std::int64_t now_s, bool always) {
    fetcher_.poll(now_s, always);
    for (std::size_t at = 0; at < listeners_.size(); ++at) {
        if (listeners_[at].tls) {
            refresh_one(gateway, at, now_s, always);
            tell(listeners_[at], at);
        }
    }
}

std::vector<Standing> ListenersTls::standings() const {
    std::vector<Standing> all;
    if (std::string fault = kept_ != nullptr ? kept_->revocations()->fault() : ""; !fault.empty()) {
        all.push_back({"revocations", fault,
                       "the lists are in force, but cannot be stored in the data directory"});
    }
    for (std::size_t at = 0; at < listeners_.size(); ++at) {
        if (listeners_[at].tls) {
            listeners_[at].tls->append_standings("listener " + std::to_string(at),
                                                 listeners_[at].fault(), all);
            fetcher_.append_standing(at, all);
        }
    }
    return all;
}

std::vector<std::string> ListenersTls::warnings(std::size_t listener, std::int64_t now_s) const {
    const std::optional<ServedTls>& tls = listeners_[listener].tls;
    return tls ? tls->warnings(now_s) : std::vector<std::string>{};
}

void ListenersTls::warn(std::int64_t now_s) const {
    for (std::size_t at = 0; at < listeners_.size(); ++at) {
        for (const std::string& line : warnings(at, now_s)) {
            spdlog::warn("listener {}: {}", at, line);
        }
    }
}

std::vector<net::ListenerOptions> listener_options(const Config& config,
                                                   const ListenersTls& contexts) {
    std::vector<net::ListenerOptions> all;
    std::uint32_t for_kafka = 0;
    for (const ListenerConfig& listener : config.listeners) {
        net::ListenerOptions made;
        made.host = listener.bind.host;
        made.port = listener.bind.port;
        made.backlog = static_cast<int>(config.gateway.listen_backlog);
        made.policy = listener.policy;
        made.websocket = listener.websocket;
        made.origins = listener.origins;
        made.proxy_protocol = listener.proxy_protocol;
        made.output = listener.output;
        if (listener.kafka) {
            made.of_driver = for_kafka++;
        }
        const net::ListenerTls tls = contexts.of(all.size());
        made.tls = tls.context;
        made.psks = tls.psks;
        net::set_protocol(listener.translated, listener.prove_addresses, made);
        all.push_back(std::move(made));
    }
    return all;
}

}  // namespace causeway::root
