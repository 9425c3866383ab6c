#include "gateway/admin/api/certificates/est.h"

#include <memory>
#include <string>
#include <utility>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/io/address.h"
#include "core/io/tls_peer.h"
#include "gateway/admin/api/certificates/descriptions.h"
#include "gateway/http/system.h"

namespace causeway::api {
namespace {

using auth::EnrolmentRefusal;

constexpr MonoMs kPublicListAgeMs = 5'000;

// «RFC 7030» §4.2.3 asks for an error in plain text.
io::HttpResponse est_refusal(const EnrolmentRefusal& refusal) {
    io::HttpResponse response{refusal.status, "text/plain", refusal.text + "\n", {}, false, {}};
    if (refusal.status == 401) {
        response.headers.emplace_back("WWW-Authenticate", R"(Basic realm="enrolment")");
    } else if (refusal.is_temporary()) {
        response.headers.emplace_back("Retry-After", "1");
    }
    return response;
}

// The base64 is one line, because strongSwan's pki takes a line break for data.
io::HttpResponse est_certificates(std::string_view pem) {
    const auto der = certs::certs_only_message(pem);
    if (!der) {
        return est_refusal({500, "not_encoded", der.error().message});
    }
    io::HttpResponse response;
    response.content_type = "application/pkcs7-mime; smime-type=certs-only";
    response.headers.emplace_back("Content-Transfer-Encoding", "base64");
    response.body = to_base64(*der);
    return response;
}

std::optional<auth::Applicant> applicant_by_secret(const io::HttpRequest& request) {
    constexpr std::string_view kBasic = "Basic ";
    const std::string_view header = request.header("Authorization").value_or("");
    if (!io::equals_ignoring_case(header.substr(0, kBasic.size()), kBasic)) {
        return std::nullopt;
    }
    const std::string text = from_base64(header.substr(kBasic.size())).value_or("");
    std::string_view login = text;
    if (login.starts_with(auth::kEnrolUserPrefix)) {
        login.remove_prefix(auth::kEnrolUserPrefix.size());
    }
    // A product's name may have a colon. One in the device's name is written %3A.
    const std::size_t colon = login.find(':', std::min(login.find('/'), login.size()));
    if (colon == std::string_view::npos) {
        return auth::secret_applicant({}, {});
    }
    return auth::secret_applicant(io::percent_decode(login.substr(0, colon)).value_or(""),
                                  login.substr(colon + 1));
}

// A certificate of AWS's provisioning names no device, so it renews over MQTT.
std::optional<auth::Applicant> applicant_by_certificate(const Call& call,
                                                        const auth::Catalogue& catalogue) {
    if (call.request.peer == nullptr) {
        return std::nullopt;
    }
    const io::TlsPeer& peer = *call.request.peer;
    const auth::Certificate certificate{
        peer.common_name, peer.subject,
        peer.fingerprint, peer.uris,
        peer.ends_s,      std::make_shared<std::vector<std::string>>(peer.authorities)};
    if (auto claim = auth::claim_applicant(certificate, catalogue)) {
        return claim;
    }
    const std::string_view label = call.names.empty() ? std::string_view() : call.names[0];
    if (auto factory = auth::factory_applicant(certificate, catalogue, label)) {
        return factory;
    }
    const std::string key = auth::named_device(certificate);
    return key.empty() ? std::nullopt : std::optional(auth::device_applicant(certificate, key));
}

void enrol_by_est(Call& call, const auth::Catalogue& catalogue, Enroller& enroller) {
    auto applicant = applicant_by_secret(call.request);
    auto by_certificate = applicant_by_certificate(call, catalogue);
    // A client may keep sending its used secret when it renews.
    if (by_certificate && (!applicant || call.request.path.ends_with("/simplereenroll"))) {
        applicant = std::move(by_certificate);
    }
    const std::string host = call.peer.substr(0, call.peer.rfind(':'));
    auth::EnrolmentRequest request{
        auth::EnrolmentRequest::Kind::kSign, applicant.value_or(auth::Applicant()),
        io::normal_address(host).value_or(host), std::move(call.request.body)};
    if (request.signing_request.size() > certs::kSigningRequestBytesMax) {
        const EnrolmentRefusal refusal{413, "too_large",
                                       "the request is too large: it may have 16 KiB"};
        enroller.note_refusal(request, refusal);
        call.responder.respond(est_refusal(refusal));
        return;
    }
    if (!applicant) {
        const EnrolmentRefusal refusal{
            401, "no_credentials",
            "log in as PRODUCT/NAME with the one-time secret, or show the device's certificate, a "
            "claim, or a certificate of a CA in enrolment.factory_cas"};
        enroller.note_refusal(request, refusal);
        call.responder.respond(est_refusal(refusal));
        return;
    }
    enroller.submit(std::move(request), [to = std::move(call.responder)](
                                            const auth::EnrolmentOutcome& outcome) mutable {
        if (!outcome) {
            to.respond(est_refusal(outcome.error()));
            return;
        }
        io::HttpResponse response = est_certificates(outcome->certificate_pem);
        response.headers.emplace_back("Causeway-Renew-At", std::to_string(outcome->renewal_due_s));
        to.respond(std::move(response));
    });
}

io::HttpResponse authorities_of(const registry::IssuerBook& book) {
    std::string pem;
    for (const registry::IssuerBook::Entry& one : book.issuers) {
        if (!one.retired) {
            pem.insert(one.facts.id == book.current.id ? 0 : pem.size(), one.facts.chain_pem);
        }
    }
    return pem.empty() ? est_refusal({503, "no_issuer", "no node has an issuer in its issuer_dir"})
                       : est_certificates(pem);
}

}  // namespace

void add_est_routes(RegisterApi& listener, const registry::Directory& directory, Issuers& issuers,
                    Enroller& enroller) {
    const auto admitted = [&listener, &directory, &enroller](const Handler& handler) -> Handler {
        return [&listener, &directory, &enroller, handler](Call& call) {
            if (!listener.admit(call.peer)) {
                const EnrolmentRefusal refusal{
                    429, "too_many", "this address is above registration.address_rate_max"};
                enroller.note_refusal({{}, {}, counted_for(call.peer)}, refusal);
                call.responder.respond(est_refusal(refusal));
            } else if (directory.catalogue() == nullptr || directory.is_provisional()) {
                call.responder.respond(est_refusal({503, "unavailable", "the node is starting"}));
            } else {
                handler(call);
            }
        };
    };
    const Handler authorities = admitted(
        [&issuers](Call& call) { call.responder.respond(authorities_of(issuers.book())); });
    const Handler enrol = admitted([&directory, &enroller](Call& call) {
        enrol_by_est(call, *directory.catalogue(), enroller);
    });
    const Handler no_attributes =
        admitted([](Call& call) { call.responder.respond({204, {}, {}, {}, false, {}}); });
    const Handler list = admitted([&issuers](Call& call) {
        const std::string& file = call.names[0];
        issuers.answer_list(file.substr(0, file.rfind(".crl")), kPublicListAgeMs,
                            std::move(call.responder));
    });
    // clang-format off
    listener.routes().describe(kEstDescriptions);
    listener.routes().add("reference/device-api.md", {
        {"GET /.well-known/est/cacerts", kAnybody, authorities, "Get the issuers by EST",
         "application/pkcs7-mime"},
        {"POST /.well-known/est/simpleenroll", kAnybody, enrol, "Enrol by EST",
         "application/pkcs7-mime", "application/pkcs10"},
        {"POST /.well-known/est/simplereenroll", kAnybody, enrol, "Renew by EST",
         "application/pkcs7-mime", "application/pkcs10"},
        {"GET /crl/{file}", kAnybody, list, "Get a published revocation list",
         "application/pkix-crl"},
        {"GET /.well-known/est/csrattrs", kAnybody, no_attributes},
        {"GET /.well-known/est/{label}/csrattrs", kAnybody, no_attributes},
        {"GET /.well-known/est/{label}/cacerts", kAnybody, authorities},
        {"POST /.well-known/est/{label}/simpleenroll", kAnybody, enrol},
        {"POST /.well-known/est/{label}/simplereenroll", kAnybody, enrol},
    });
    // clang-format on
}

}  // namespace causeway::api
