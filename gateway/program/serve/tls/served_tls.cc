#include "gateway/program/serve/tls/served_tls.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include "certs/client_certificate.h"
#include "certs/watch.h"
#include "core/io/tls_trust.h"

namespace causeway::root {
namespace {

// Those that have copies. Not the secret of the tickets: who has it can come as any device.
std::vector<std::string*> files_of(certs::ServerTlsConfig& config) {
    std::vector<std::string*> all{&config.certificate, &config.private_key, &config.client_ca};
    for (certs::CertificateFiles& one : config.more) {
        all.push_back(&one.certificate);
        all.push_back(&one.private_key);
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

// Effect: calls `take` with each file of CAs by which peers are verified, and its file of lists.
template <typename Take>
void for_each_authority(const Config& config, Take take) {
    const auto add = [&](const std::string& ca, const std::string& crl) {
        if (!ca.empty()) {
            take(ca, crl);
        }
    };
    for (const ListenerConfig& listener : config.listeners) {
        add(listener.client_ca, listener.handshake.crl);
    }
    add(config.api.access.client_ca, config.api.access.crl);
    add(config.registration.client_ca, config.registration.crl);
    add(config.tls.link.ca, config.tls.link.crl);
    add(config.tls.campus.ca, config.tls.campus.crl);
}

}  // namespace

std::string stamps_of_unnamed_lists(const Config& config) {
    std::vector<std::string> lists;
    for_each_authority(config, [&](const std::string& ca, const std::string& crl) {
        if (certs::list_beside(ca) != crl) {
            lists.push_back(certs::list_beside(ca));
        }
    });
    return certs::stamps_of(lists);
}

void load_all_lists(const Config& config, certs::Revocations& revocations) {
    for_each_authority(config, [&](const std::string& ca, const std::string& crl) {
        static_cast<void>(revocations.load({&crl, crl.empty() ? 0U : 1U}, ca));
    });
}

void allow_trust_checks(certs::SslContext* context) {
    io::allow_trust_checks(context, [](const io::TlsSession::Shown& shown) -> io::TrustCheck {
        return [kept = std::make_shared<const certs::ClientCertificate>(
                    shown.certificate, shown.chain, shown.context)](certs::SslContext* newer) {
            return kept->trusted_by(newer);
        };
    });
}

void append_list_standing(const std::string& part, certs::SslContext* context,
                          std::vector<Standing>& out) {
    const std::int64_t now_s = std::time(nullptr);
    if (auto ends = certs::ends_of_lists(context, now_s); !ends.empty()) {
        const auto late = std::ranges::find_if(
            ends, [now_s](const certs::TrustEnd& one) { return now_s >= one.late_from_s; });
        const std::int64_t first_s = late == ends.end() ? Standing::kNoEnd : late->ends_s;
        out.push_back({.part = part + " crl",
                       .fault = "",
                       .ends_s = first_s,
                       .only_ends = true,
                       .lists = std::move(ends)});
    }
}

Result<ServedTls> ServedTls::open(const certs::ServerTlsConfig& config,
                                  certs::ServerTls::Prepare prepare, std::int64_t now_s,
                                  KeptFiles& kept) {
    auto tls = certs::ServerTls::open(config, prepare, now_s, kept.revocations());
    const auto open_copies = [&](const certs::ServerTlsConfig& copies) {
        return certs::ServerTls::open_copies(copies, config, prepare, now_s, kept.revocations());
    };
    // A certificate that has not begun is better than none, and worse than one that is valid.
    certs::ServerTlsConfig before = config;
    const bool has_copies = (!tls || tls->is_early()) && kept.take_copies(files_of(before));
    auto old = has_copies ? open_copies(before) : fail("no copies");
    if (has_copies && !old && !before.ticket_secret.empty()) {
        before.ticket_secret.clear();  // if it is that: tickets count at this node only until then
        old = open_copies(before);
    }
    if (!old && !tls) {
        return tl::unexpected(tls.error());
    }
    if (!old) {
        ServedTls served(std::move(*tls), config, prepare, kept);
        served.keep();
        return served;
    }
    ServedTls served(std::move(*old), config, prepare, kept);
    served.ends_s_ = certs::first_end_s(certificates_of(before));
    // Of the files what is good counts all the same: above all who was revoked since.
    served.refresh(now_s, false);
    if (!tls) {
        served.fault_ = tls.error().message;
    }
    return served;
}

void ServedTls::keep() {
    ends_s_ = certs::first_end_s(certificates_of(config_));
    warn_unless_kept(kept_->keep_named(files_of(config_)));
}

bool ServedTls::reopen_despite_fault(std::int64_t now_s) {
    std::vector<certs::ServerTlsConfig> choices{config_};
    if (certs::ServerTlsConfig copies = config_; kept_->take_copies(files_of(copies))) {
        choices.push_back(copies);
        choices.back().client_ca = config_.client_ca;
        choices.push_back(copies);
    }
    for (certs::ServerTlsConfig& files : choices) {
        files.ticket_secret.clear();  // It may be the bad one.
        if (auto made = certs::ServerTls::open_copies(files, config_, prepare_, now_s,
                                                      kept_->revocations())) {
            tls_ = std::move(*made);
            return true;
        }
    }
    return false;
}

ServedTls::Change ServedTls::refresh(std::int64_t now_s, bool always) {
    if (tls_.is_reading()) {
        return Change::kNone;
    }
    const auto change = tls_.refresh(now_s, always);
    if (!change) {
        fault_ = change.error().message;
        // A bad file must not hold up the cluster's revocations, nor hide its issuers.
        return tls_.has_new_lists() && reopen_despite_fault(now_s) ? Change::kTrust : Change::kNone;
    }
    if (*change != Change::kNone && tls_.fault().empty()) {
        keep();
    }
    fault_ = tls_.fault();
    if (fault_.empty() && now_s >= ends_s_) {  // It may have been a cross-certificate.
        ends_s_ = certs::first_end_s(certificates_of(config_));
    }
    if (fault_.empty() && now_s >= ends_s_) {
        fault_ = "certificate " + first_to_end(certificates_of(config_)) + " has expired";
    }
    return *change;
}

void ServedTls::append_standings(const std::string& part, const std::string& fault,
                                 std::vector<Standing>& out) const {
    out.push_back({.part = part, .fault = fault, .ends_s = ends_s_});
    const std::int64_t now_s = std::time(nullptr);
    if (auto ends = certs::ends_of_authorities(context().get(), now_s); !ends.empty()) {
        const std::int64_t first_s = ends.front().ends_s;
        out.push_back({.part = part + " client_ca",
                       .fault = "",
                       .ends_s = first_s,
                       .only_ends = true,
                       .authorities = std::move(ends)});
    }
    append_list_standing(part, context().get(), out);
}

}  // namespace causeway::root
