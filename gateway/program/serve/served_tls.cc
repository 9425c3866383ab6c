#include "gateway/program/serve/served_tls.h"

#include <algorithm>
#include <utility>

#include "certs/watch.h"

namespace causeway::root {
namespace {

// Those that have copies. Not the secret of the tickets: who has it can come as any device.
std::vector<std::string*> files_of(certs::ServerTlsConfig& config) {
    std::vector<std::string*> all{&config.certificate, &config.private_key, &config.client_ca};
    for (certs::CertificateFiles& one : config.more) {
        all.push_back(&one.certificate);
        all.push_back(&one.private_key);
    }
    for (std::string& crl : config.crls) {
        all.push_back(&crl);
    }
    std::erase_if(all, [](const std::string* file) { return file->empty(); });
    return all;
}

std::vector<std::string> certificates_of(const certs::ServerTlsConfig& config) {
    std::vector<std::string> all{config.certificate};
    for (const certs::CertificateFiles& one : config.more) {
        all.push_back(one.certificate);
    }
    std::erase(all, "");
    return all;
}

std::string first_to_end(const std::vector<std::string>& files) {
    return *std::min_element(files.begin(), files.end(), [](const auto& one, const auto& other) {
        return certs::first_end_s({&one, 1}) < certs::first_end_s({&other, 1});
    });
}

}  // namespace

std::string stamps_of_unnamed_lists(const Config& config) {
    std::vector<std::string> lists;
    const auto add = [&](const std::string& ca, const std::string& crl) {
        if (!ca.empty() && certs::list_beside(ca) != crl) {
            lists.push_back(certs::list_beside(ca));
        }
    };
    for (const ListenerConfig& listener : config.listeners) {
        add(listener.client_ca, listener.handshake.crl);
    }
    add(config.api.access.client_ca, config.api.access.crl);
    add(config.tls.link.ca, config.tls.link.crl);
    add(config.tls.campus.ca, config.tls.campus.crl);
    return certs::stamps_of(lists);
}

Result<ServedTls> ServedTls::open(const certs::ServerTlsConfig& config,
                                  certs::ServerTls::Prepare prepare, std::int64_t now_s,
                                  KeptFiles& kept) {
    auto tls = certs::ServerTls::open(config, prepare, now_s);
    if (tls) {
        ServedTls served(std::move(*tls), config, kept);
        served.keep();
        return served;
    }
    certs::ServerTlsConfig before = config;
    if (!kept.take_copies(files_of(before))) {
        return tl::unexpected(tls.error());
    }
    auto old = certs::ServerTls::open_copies(before, config, prepare, now_s);
    if (!old && !before.ticket_secret.empty()) {
        before.ticket_secret.clear();  // if it is that: tickets count at this node only until then
        old = certs::ServerTls::open_copies(before, config, prepare, now_s);
    }
    if (!old) {
        return tl::unexpected(tls.error());
    }
    ServedTls served(std::move(*old), config, kept);
    served.ends_s_ = certs::first_end_s(certificates_of(before));
    // Of the files what is good counts all the same: above all who was revoked since.
    served.refresh(now_s, false);
    served.fault_ = tls.error().message;
    return served;
}

void ServedTls::keep() {
    ends_s_ = certs::first_end_s(certificates_of(config_));
    warn_unless_kept(kept_->keep_named(files_of(config_)));
}

ServedTls::Change ServedTls::refresh(std::int64_t now_s, bool always) {
    const auto change = tls_.refresh(now_s, always);
    if (!change) {
        fault_ = change.error().message;
        return Change::kNone;
    }
    if (*change != Change::kNone && tls_.fault().empty()) {
        keep();
    }
    fault_ = tls_.fault();
    if (fault_.empty() && now_s >= ends_s_) {
        fault_ = "certificate " + first_to_end(certificates_of(config_)) + " has expired";
    }
    return *change;
}

}  // namespace causeway::root
