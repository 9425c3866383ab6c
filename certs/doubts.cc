// What a context takes and cannot do; see the header.
#include "certs/doubts.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <string_view>

#include "certs/watch.h"

namespace causeway::certs {
namespace {

using Lines = std::vector<std::string>;
using Suites = std::vector<const SSL_CIPHER*>;
using SslPtr = std::unique_ptr<SSL, Freer<SSL_free>>;

constexpr std::size_t kListsBesideMax = 16;

bool is_of_tls13(const SSL_CIPHER* suite) { return SSL_CIPHER_get_kx_nid(suite) == NID_kx_any; }
bool needs_no_certificate(const SSL_CIPHER* suite) {
    return SSL_CIPHER_get_auth_nid(suite) == NID_auth_psk;
}

Suites suites_of(const STACK_OF(SSL_CIPHER) * list, bool tls13) {
    Suites found;
    for (int i = 0; i < sk_SSL_CIPHER_num(list); ++i) {
        if (const SSL_CIPHER* suite = sk_SSL_CIPHER_value(list, i); is_of_tls13(suite) == tls13) {
            found.push_back(suite);
        }
    }
    return found;
}

// The words of a list in OpenSSL's notation that add suites; the others remove or sort them.
Lines adding_words(std::string_view list) {
    Lines words;
    while (!list.empty()) {
        const std::string_view word = list.substr(0, list.find_first_of(":,; "));
        if (word.find_first_of("!-+@") != 0 && !word.empty()) {
            words.emplace_back(word.substr(0, word.find('@')));
        }
        list.remove_prefix(std::min(list.size(), word.size() + 1));
    }
    return words;
}

Suites selected_by(SSL_CTX* context, const std::string& word, bool tls13) {
    const SslPtr trial(SSL_new(context));
    const auto select = tls13 ? SSL_set_ciphersuites : SSL_set_cipher_list;
    const bool known = trial != nullptr && select(trial.get(), word.c_str()) == 1;
    ERR_clear_error();
    return known ? suites_of(SSL_get_ciphers(trial.get()), tls13) : Suites{};
}

// Judges the settings of one listener.
class ListenerDoubts {
public:
    ListenerDoubts(SSL_CTX* context, const ServerTlsConfig& config, const Shown& shown,
                   Lines& lines)
        : context_(context),
          config_(config),
          shown_(shown),
          files_(own_files(config)),
          lines_(lines) {}

    void check_tls12() {
        if (config_.ciphers.empty()) {
            return;
        }
        if (config_.min_version == TlsVersion::kTls13) {
            lines_.emplace_back(
                "`ciphers` has no effect, because `tls_min` is 1.3; `ciphersuites` chooses the "
                "suites of TLS 1.3");
            return;
        }
        check_words();
        Suites usable = suites_of(SSL_CTX_get_ciphers(context_), false);
        std::erase_if(usable, [&](const SSL_CIPHER* suite) { return !obstacle(suite).empty(); });
        if (usable.empty()) {
            lines_.emplace_back(
                "no TLS 1.2 handshake can succeed, because no suite of `ciphers` can be used");
            return;
        }
        check_psk_suites(usable);
        check_certificates_against(usable);
    }

    void check_tls13() {
        for (const std::string& word : adding_words(config_.ciphersuites)) {
            if (selected_by(context_, word, true).empty()) {
                lines_.push_back("`ciphersuites` names " + word +
                                 ", which is no suite of TLS 1.3 in this OpenSSL; those of TLS 1.2 "
                                 "belong into `ciphers`");
            }
        }
        const Suites suites = suites_of(SSL_CTX_get_ciphers(context_), true);
        if (config_.psk && std::none_of(suites.begin(), suites.end(), [](const SSL_CIPHER* suite) {
                return std::string_view(SSL_CIPHER_get_name(suite)).ends_with("SHA256");
            })) {
            lines_.emplace_back(
                "no pre-shared key works under TLS 1.3, because `ciphersuites` has no suite with "
                "SHA-256; add TLS_AES_128_GCM_SHA256");
        }
    }

    void check_certificates() {
        std::set<std::pair<int, std::string>> taken;  // kinds of key, for a name or for anybody
        for (std::size_t i = 0; i < shown_.all.size(); ++i) {
            const Identity& identity = *shown_.all[i];
            const std::string which = "certificate " + files_[i].certificate;
            bool first = taken.emplace(identity.kind(), "").second;
            for (const std::string& name : dns_names_of(identity.certificate.get())) {
                first = taken.emplace(identity.kind(), name).second || first;
            }
            const SslPtr trial(SSL_new(context_));
            if (trial != nullptr && !show(trial.get(), identity)) {
                lines_.push_back(which + " cannot be used: " + openssl_reason() + "; replace it");
            } else if (X509_check_purpose(identity.certificate.get(), X509_PURPOSE_SSL_SERVER, 0) !=
                       1) {
                lines_.push_back(which +
                                 " is not for a server, so clients refuse it; make one with: "
                                 "causeway cert issue-server");
            } else if (!first) {
                lines_.push_back(which +
                                 " is not shown, because earlier ones have its kind of key and all "
                                 "its DNS names; put it first, or take it out");
            }
        }
    }

    void check_clients() {
        if (config_.verify == Verify::kNone && !config_.client_ca.empty()) {
            lines_.emplace_back(
                "`client_ca` has no effect, because no client is asked for a certificate; set "
                "`verify` to optional or required");
        }
        if (config_.crl_required && config_.crls.empty()) {
            lines_.emplace_back(
                "no client's certificate is taken, because `crl_required` is set and `crl` names "
                "no list; causeway cert crl makes one");
        }
    }

private:
    [[nodiscard]] bool has_key_for(const SSL_CIPHER* suite) const {
        return std::any_of(shown_.all.begin(), shown_.all.end(),
                           [&](const auto& identity) { return identity->serves(suite); });
    }

    // Why no handshake can end with this suite of TLS 1.2; empty: one can.
    [[nodiscard]] std::string_view obstacle(const SSL_CIPHER* suite) const {
        const std::string_view name = SSL_CIPHER_get_name(suite);
        const int proof = SSL_CIPHER_get_auth_nid(suite);
        if (SSL_CIPHER_get_kx_nid(suite) == NID_kx_srp) {
            return "the hub has no SRP; take it out";
        }
        if (SSL_CTX_get_security_callback(context_)(
                nullptr, context_, SSL_SECOP_CIPHER_SHARED, SSL_CIPHER_get_bits(suite, nullptr), 0,
                const_cast<SSL_CIPHER*>(suite), SSL_CTX_get0_security_ex_data(context_)) != 1) {
            return "OpenSSL's security level forbids it; take it out";
        }
        if (name.find("PSK") != std::string_view::npos && !config_.psk) {
            return "there are no pre-shared keys; add `psk_file`, or psk to `auth`";
        }
        if (proof == NID_auth_psk || proof == NID_auth_null || has_key_for(suite)) {
            return {};
        }
        return proof == NID_auth_rsa ? "no certificate has an RSA key; add one to `certificates`"
               : proof == NID_auth_ecdsa ? "no certificate has an EC key; add one to `certificates`"
                                         : "no certificate has its kind of key; take it out";
    }

    // A word such as HIGH stands for many suites, and is good if one of them is.
    void check_words() {
        std::map<std::string_view, std::string> words_by_obstacle;
        for (const std::string& word : adding_words(config_.ciphers)) {
            const Suites suites = selected_by(context_, word, false);
            if (std::any_of(suites.begin(), suites.end(),
                            [&](const SSL_CIPHER* suite) { return obstacle(suite).empty(); })) {
                continue;
            }
            std::string& words = words_by_obstacle
                [suites.empty() ? "this OpenSSL has no such suite of TLS 1.2; `openssl ciphers -v "
                                  "ALL` lists its names, and TLS 1.3 has `ciphersuites`"
                                : obstacle(suites.front())];
            words.append(words.empty() ? "" : ", ").append(word);
        }
        for (const auto& [why, words] : words_by_obstacle) {
            lines_.push_back("`ciphers` names " + words + " in vain: " + std::string(why));
        }
    }

    void check_psk_suites(const Suites& usable) {
        if (!config_.psk) {
            return;
        }
        if (std::none_of(usable.begin(), usable.end(), needs_no_certificate)) {
            lines_.emplace_back(
                "`ciphers` has no suite of TLS 1.2 for a pre-shared key alone; put one first, "
                "such as PSK-AES128-GCM-SHA256");
        } else if (!needs_no_certificate(usable.front())) {
            lines_.push_back("`ciphers` prefers " +
                             std::string(SSL_CIPHER_get_name(usable.front())) +
                             " to pre-shared keys, so a device that offers both is not asked for "
                             "its key; put the PSK suites first");
        }
    }

    void check_certificates_against(const Suites& usable) {
        const bool key_transport = std::any_of(usable.begin(), usable.end(), encrypts_to_the_key);
        for (std::size_t i = 0; i < shown_.all.size(); ++i) {
            const Identity& identity = *shown_.all[i];
            const std::string which = "certificate " + files_[i].certificate;
            if (std::none_of(usable.begin(), usable.end(),
                             [&](const SSL_CIPHER* suite) { return identity.serves(suite); })) {
                lines_.push_back(which +
                                 " is not shown under TLS 1.2; add a suite for its kind of key to "
                                 "`ciphers`");
            } else if (key_transport && identity.kind() == EVP_PKEY_RSA &&
                       (X509_get_key_usage(identity.certificate.get()) & KU_KEY_ENCIPHERMENT) ==
                           0) {
                lines_.push_back(which +
                                 " lacks keyEncipherment, which clients demand for the suites of "
                                 "`ciphers` with RSA key exchange; causeway cert renew adds it");
            }
        }
    }

    SSL_CTX* context_;
    const ServerTlsConfig& config_;
    const Shown& shown_;
    std::vector<CertificateFiles> files_;  // of shown_
    Lines& lines_;
};

// Those that are called like a list, such as ca.crl, crl.pem and plant.crl.pem.
Lines lists_in_folder_of(const std::string& ca) {
    namespace fs = std::filesystem;
    std::error_code error;
    std::error_code ignored;
    std::set<std::string> found;
    for (fs::directory_iterator at(fs::absolute(ca, ignored).parent_path(), error);
         !error && at != fs::directory_iterator(); at.increment(error)) {
        const std::string name = at->path().filename();
        if (!name.starts_with('.') && (name.ends_with(".crl") || name.ends_with("crl.pem")) &&
            at->is_regular_file(ignored)) {
            found.insert(fs::path(ca).replace_filename(name));
        }
        if (found.size() > kListsBesideMax) {
            found.erase(std::prev(found.end()));
        }
    }
    if (fs::is_regular_file(list_beside(ca), ignored)) {
        found.insert(list_beside(ca));
    }
    return {found.begin(), found.end()};
}

// Whether a trusted CA has signed the list, and no list in force is newer or names all that it
// does.
bool is_missed(std::string der, const ContextExtra& extra) {
    const auto is_it = [&](const ListInForce& one) { return one.list->der() == der; };
    const auto list =
        std::ranges::any_of(extra.lists, is_it) ? nullptr : RevocationList::parse(std::move(der));
    const auto signed_it = [&](const Trusted& one) {
        return list->is_signed_by(one.certificate.get());
    };
    const auto covers_it = [&](const ListInForce& one) {
        return X509_NAME_cmp(one.list->issuer(), list->issuer()) == 0 &&
               ((!one.list->is_delta() && one.list->made_s() > list->made_s()) ||
                one.list->includes(*list));
    };
    return list != nullptr && std::ranges::any_of(extra.trusted, signed_it) &&
           std::ranges::none_of(extra.lists, covers_it);
}

void append_early(const Shown& shown, const std::vector<CertificateFiles>& files, Lines& lines) {
    for (std::size_t i = 0; i < shown.all.size(); ++i) {
        const X509* certificate = shown.all[i]->certificate.get();
        if (X509_cmp_current_time(X509_get0_notBefore(certificate)) > 0) {
            lines.push_back("certificate " + files[i].certificate + " is valid only from " +
                            date_text(X509_get0_notBefore(certificate)) +
                            "; check this machine's clock");
        }
    }
}

}  // namespace

void append_doubts(SSL_CTX* context, const ServerTlsConfig& config, const Shown& shown,
                   Lines& lines) {
    ListenerDoubts doubts(context, config, shown, lines);
    doubts.check_tls12();
    doubts.check_tls13();
    doubts.check_certificates();
    doubts.check_clients();
    append_early(shown, own_files(config), lines);
}

void append_doubts(SSL_CTX* context, const PeerTlsConfig& config, const Shown& shown,
                   Lines& lines) {
    append_early(shown, {{config.certificate, config.private_key}}, lines);
    const Identity& own = *shown.all.front();
    const std::unique_ptr<X509_STORE_CTX, Freer<X509_STORE_CTX_free>> trial(X509_STORE_CTX_new());
    if (trial == nullptr || X509_STORE_CTX_init(trial.get(), SSL_CTX_get_cert_store(context),
                                                own.certificate.get(), own.chain) != 1) {
        return;
    }
    // Dates and late lists have warnings of their own.
    X509_VERIFY_PARAM* rules = X509_STORE_CTX_get0_param(trial.get());
    X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_NO_CHECK_TIME);
    X509_VERIFY_PARAM_set_purpose(rules, X509_PURPOSE_SSL_SERVER);
    if (X509_verify_cert(trial.get()) != 1) {
        lines.push_back("nodes that trust " + config.ca + " refuse certificate " +
                        config.certificate + " (" +
                        X509_verify_cert_error_string(X509_STORE_CTX_get_error(trial.get())) +
                        "); make one of that CA with: causeway cert issue-node");
    }
    ERR_clear_error();
}

void append_unnamed_lists(SSL_CTX* context, const std::string& ca, const Lines& named,
                          Lines& lines) {
    const ContextExtra* extra = extra_of(context);
    if (extra == nullptr) {
        return;
    }
    for (const std::string& path : lists_in_folder_of(ca)) {
        if (std::any_of(named.begin(), named.end(), [&](const std::string& one) {
                std::error_code ignored;
                return std::filesystem::equivalent(one, path, ignored);
            })) {
            continue;
        }
        auto lists = read_objects(path, "revocation list", ObjectKind::kRevocationList);
        // Only its name tells whose list it is, if the hub cannot read it.
        const auto misses = [&](EncodedObject& one) {
            return is_missed(std::move(one.der), *extra);
        };
        const bool missed =
            lists ? std::ranges::any_of(*lists, misses) : named.empty() && path == list_beside(ca);
        if (missed) {
            std::string& line = lines.emplace_back("the revocation list ");
            line.append(path).append(" lies beside ").append(ca);
            line += ", but `crl` does not name it, so what it revokes still gets in; ";
            line +=
                named.empty() ? "name it as `crl`, and restart" : "copy it into " + named.front();
        }
    }
}

}  // namespace causeway::certs
