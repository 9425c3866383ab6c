// The sections "api", "registration" and "audit" of the configuration.
#include "gateway/access/tokens/sign_in.h"
#include "gateway/program/config/config_section.h"

namespace causeway::root {
namespace {

void read_api_access(Section& section, ApiAccessConfig& access) {
    section.text("certificate", access.certificate, "A PEM file with the certificate for HTTPS.");
    section.text("private_key", access.private_key,
                 "A PEM file with the private key of `api.certificate`.");
    section.text("client_ca", access.client_ca,
                 "The CA of operators' certificates, in PEM or DER. It needs `api.certificate` "
                 "and `api.operators`.");
    section.text("crl", access.crl,
                 "A file of revocation lists, in PEM or DER. It needs `api.client_ca`.");
    if (const Json* operators = section.take(
            "operators", "object",
            "The role of each operator who has a certificate, such as `{\"ann\": \"admin\", "
            "\"*\": \"read-only\"}`. A role is `read-only`, `operator` or `admin`, and `*` "
            "stands for all other operators. The name in a variable "
            "`CAUSEWAY__API__OPERATORS__NAME` is converted to lower case, unless it already has "
            "a lower-case letter.")) {
        section.adopt(read_roles(*operators, "api.operators", access.operators));
    }
    if (const Json* oidc = section.take(
            "oidc", "object",
            "The section for [OpenID Connect](#openid-connect), by which operators [sign in at "
            "an identity provider](../devices/identity-providers.md#operators). Give every node "
            "the same values.")) {
        section.adopt(read_oidc(*oidc, access));
    }
}

}  // namespace

std::string read_api(const Json& json, Config& out) {
    Section section(json, "api");
    ApiAccessConfig& access = out.api.access;
    bool plaintext = false;
    section.flag("enabled", out.api.enabled, "Whether the node serves the [HTTP API](api.md).");
    section.flag("plaintext", plaintext,
                 "Must be true to bind the API to an address that is not loopback without a "
                 "certificate.");
    section.endpoint("bind", out.api.bind,
                     "The address on which the API listens. Port 0 means any free port. "
                     "Commands that call the API use the address in `CAUSEWAY__API__BIND` "
                     "unless `--api` or `CAUSEWAY_API` gives one. They use HTTPS there if "
                     "`CAUSEWAY__API__CERTIFICATE` or `CAUSEWAY_API_CA` is set.");
    section.number("connections_max", out.api.connections_max, 1, 1'000'000,
                   "How many connections the API holds. At the limit, those that have been idle "
                   "longest are closed. If none has been idle for a second, the app with the "
                   "most connections gets 503. [Other apps](limits.md#shares-of-a-node) may use "
                   "1/32 more, and probes and operators another 512. Each long poll needs one "
                   "connection and one [open file](limits.md#open-files).");
    section.text("public_url", out.api.public_url,
                 "The URL at which browsers reach this node, such as "
                 "`https://hub1.example.com:8080`. A console [fails over to "
                 "it](../operate/live.md#when-the-node-dies) when its own node dies. By default it "
                 "is made from `api.bind`, with the node's cluster address instead of 0.0.0.0.");
    if (!out.api.public_url.empty() && !access::is_origin(out.api.public_url)) {
        section.fault("public_url",
                      "must be like https://hub1.example.com:8080, with no / at its end");
    }
    read_api_access(section, access);
    std::size_t auth = out.api.bind.is_loopback() ? 0 : 1;
    section.word("auth", auth, {"loopback", "required"},
                 "With `loopback`, root and the hub's own user are admins without a token, unless "
                 "they come through a proxy. With `required`, everybody [presents a token or a "
                 "certificate](api.md#who-may). If `api.bind` is not loopback, `required` is the "
                 "default and the only valid value.");
    access.required = auth == 1;
    if (!out.api.bind.is_loopback() && !plaintext && access.certificate.empty()) {
        section.fault("bind",
                      "tokens would cross the network in the clear: bind it to loopback, give it a "
                      "certificate, or say \"plaintext\": true");
    }
    if (!out.api.bind.is_loopback() && !access.required) {
        section.fault("auth", "must be required: others than this machine reach the API");
    }
    if (access.certificate.empty() != access.private_key.empty()) {
        section.fault("private_key", "certificate and private_key: both or neither");
    }
    if (access.client_ca.empty() != access.operators.empty() ||
        (!access.client_ca.empty() && access.certificate.empty())) {
        section.fault("client_ca",
                      "operators' certificates need certificate, client_ca and operators (who has "
                      "which role)");
    }
    if (!access.crl.empty() && access.client_ca.empty()) {
        section.fault("crl", "no client certificate is asked for: set client_ca");
    }
    return section.done();
}

std::string read_registration(const Json& json, RegistrationConfig& out) {
    Section section(json, "registration");
    out.enabled = true;
    section.endpoint(
        "bind", out.bind,
        "The address at which devices [enrol by EST](../devices/certificates.md) or [fetch their "
        "secrets](device-api.md#register-a-device). "
        "Without the section `registration`, they cannot. If the section lacks "
        "this key, the hub takes any free port on 127.0.0.1.");
    section.text("certificate", out.certificate,
                 "A PEM file with the certificate for `registration.bind`. It is required "
                 "unless that address is loopback, or `registration.plaintext` is set.");
    section.flag("plaintext", out.plaintext,
                 "If true, this address has no TLS, and serves only [Tencent's "
                 "registration](../start/from-tencent.md#registration), whose answers are "
                 "encrypted with the product's secret.");
    section.text("private_key", out.private_key,
                 "A PEM file with the private key of `registration.certificate`.");
    section.text("client_ca", out.client_ca,
                 "A file with the CAs of the certificates that devices may show to EST: the one "
                 "above the issuer, and those of factory and claim certificates. Without it, "
                 "devices can enrol there only with a secret, and cannot renew.");
    section.text("crl", out.crl, "A file with the revocation lists of `registration.client_ca`.");
    if (!out.client_ca.empty() && out.certificate.empty()) {
        section.fault("client_ca", "client certificates need TLS: set certificate");
    }
    if (!out.crl.empty() && out.client_ca.empty()) {
        section.fault("crl", "no client certificate is asked for: set client_ca");
    }
    section.number("address_rate_max", out.address_rate_max, 0, 1'000'000,
                   "How many registration requests one address may make per second. More get "
                   "429. 0 means no limit.");
    if (out.certificate.empty() != out.private_key.empty()) {
        section.fault("private_key", "certificate and private_key: both or neither");
    }
    if (out.plaintext && !out.certificate.empty()) {
        section.fault("plaintext", "means that there is no TLS: leave this or certificate out");
    }
    if (out.certificate.empty() && !out.bind.is_loopback() && !out.plaintext) {
        section.fault("certificate", "devices are told their secrets here: needs a certificate");
    }
    return section.done();
}

std::string read_audit(const Json& json, audit::LogOptions& out) {
    Section section(json, "audit");
    section.number("file_bytes_max", out.file_bytes_max, 64 << 10, 1024 * kMiB,
                   "The size at which the audit log in `DATA/audit` starts a new file.");
    section.number("files_max", out.files_max, 2, 10'000,
                   "How many files of the audit log are kept. The oldest are deleted.");
    return section.done();
}

}  // namespace causeway::root
