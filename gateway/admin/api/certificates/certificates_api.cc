#include "gateway/admin/api/certificates/certificates_api.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include <absl/strings/ascii.h>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "gateway/access/auth/certificate.h"
#include "gateway/access/auth/issuing.h"
#include "gateway/admin/api/certificates/descriptions.h"
#include "gateway/admin/api/certificates/record_jobs.h"
#include "gateway/admin/api/devices/devices_api.h"
#include "gateway/admin/api/devices/revoked_records.h"
#include "gateway/admin/api/documents/documents_api.h"
#include "gateway/admin/api/documents/secrets.h"
#include "gateway/http/system.h"

namespace causeway::api {
namespace {

constexpr std::uint32_t kSecretDaysDefault = 30;
constexpr std::uint32_t kSecretDaysMax = 3'650;
constexpr std::size_t kSingleRevocationsMax = 2'000;
constexpr std::size_t kFingerprintBytes = 32;
constexpr std::size_t kRevokedSubjectBytesMax = 256;

// People copy serial numbers and fingerprints from OpenSSL, in upper case and with colons.
std::string plain_hex(std::string_view text) {
    std::string digits = absl::AsciiStrToLower(std::string(text));
    std::erase(digits, ':');
    return digits;
}

// What stands for the subject of a certificate that was revoked with its device.
std::string subject_shown_by(const std::string& key) { return "last shown by " + key; }

std::string read_reason(JsonFields& body) {
    std::string reason(body.names("reason") ? body.text("reason") : "unspecified");
    if (!certs::is_revocation_reason(reason)) {
        body.refuse("reason", "must be a reason of RFC 5280, such as keyCompromise or superseded");
    }
    return reason;
}

Json issued_json(const auth::IssuedCertificate& certificate, const auth::CurrentIssuer& issuer) {
    constexpr std::array kStates = {"pending", "current", "replaced", "revoked"};
    Json json{{"serial", certificate.serial},
              {"fingerprint", certificate.fingerprint},
              {"issuer", certificate.issuer},
              {"begins_s", certificate.begins_s},
              {"ends_s", certificate.ends_s},
              {"state", kStates.at(static_cast<std::size_t>(certificate.state))}};
    if (certificate.is_live()) {
        json["renew_at_s"] = auth::renewal_due_s(certificate, issuer);
    }
    return json;
}

bool is_armed(const auth::Enrolled& enrolled) {
    return !enrolled.secret.value.empty() && !enrolled.secret_used && enrolled.secret.live(now_s());
}

// Effect: the device's record refuses this certificate of another CA. Returns whether that is new.
// A record with any pin, even one that has ended, takes no certificate by its name.
bool end_pin(auth::Device& device, const std::string& fingerprint) {
    constexpr std::uint64_t kEndedS = 1;
    if (device.certificates.empty()) {
        device.certificates.push_back({fingerprint});
    }
    bool was_taken = false;
    for (auth::Credential& pin : device.certificates) {
        if (pin.value == fingerprint) {
            was_taken = was_taken || pin.live(now_s());
            pin.until_s = kEndedS;
        }
    }
    return was_taken;
}

Json enrolled_json(const auth::Enrolled& enrolled, const auth::CurrentIssuer& issuer) {
    Json certificates = Json::array();
    for (const auth::IssuedCertificate& one : enrolled.certificates) {
        certificates.push_back(issued_json(one, issuer));
    }
    const char* secret = enrolled.secret.value.empty()   ? "none"
                         : enrolled.secret_used          ? "used"
                         : enrolled.secret.live(now_s()) ? "armed"
                                                         : "expired";
    return {{"barred", enrolled.barred},
            {"enrolment_secret", secret},
            {"certificates", std::move(certificates)}};
}

void show_deleted(RecordClient& records, const std::string& key, io::HttpResponder responder) {
    read_revoked(records, key,
                 [key, to = std::move(responder)](std::optional<RevokedOfDevice> side) mutable {
                     if (!side || side->empty()) {
                         to.respond(side ? error(404, "no such device") : unavailable());
                         return;
                     }
                     auth::Enrolled left;
                     left.barred = side->barred;
                     for (const RevokedOfDevice::Entry& one : side->entries) {
                         left.certificates.push_back(one.certificate);
                     }
                     Json answer = enrolled_json(left, {});
                     answer.update({{"key", key}, {"deleted", true}});
                     to.respond(ok(answer));
                 });
}

template <typename Visit>
void for_each_revocation(const registry::Directory& directory, Visit visit) {
    for (const auto& [key, document] : *directory.documents()) {
        if (key.first == registry::kRevocationDocuments) {
            visit(document, parse_json(document.text));
        }
    }
}

}  // namespace

CertificatesApi::CertificatesApi(CertificateParts parts, Routes& routes)
    : parts_(std::move(parts)) {
    const auto at_level = [this](const Handler& handler) {
        return with_documents(parts_.directory, [this, handler](Call& call) {
            if (call.route->row.right.change && parts_.directory.level() < kLevelOfEnrolment) {
                call.responder.respond(error(409, needs_level("enrolment and revocation")));
            } else {
                handler(call);
            }
        });
    };
    const auto of_device = [this, at_level](auto method) {
        return at_level([this, method](Call& call) {
            const auto key = io::percent_decode(concat(call.names[0], "/", call.names[1]));
            if (key && auth::parse_device_key(*key)) {
                (this->*method)(*key, call);
            } else {
                call.responder.respond(error(404, "no such device"));
            }
        });
    };
    constexpr Right kEdit = changes(Area::kDevices);
    // clang-format off
    routes.describe(kCertificateDescriptions);
    routes.add("reference/device-api.md", {
        {"GET /v1/devices/{product}/{device}/certificates?limit", kReader,
         of_device(&CertificatesApi::show), "List a device's certificates",
         "{key! deleted!:bool barred!:bool enrolment_secret!:none|armed|used|expired "
         "certificates!:[{serial! fingerprint! issuer! begins_s!:int ends_s!:int renew_at_s:int "
         "state!:pending|current|replaced|revoked}]}"},
        {"POST /v1/devices/{product}/{device}/enrolment-secret", kEdit,
         of_device(&CertificatesApi::make_secret), "Make a one-time secret",
         "{key! secret! until_s!:int warning}", "{days:1..3650}"},
        {"POST /v1/devices/{product}/{device}/revoke", kEdit,
         of_device(&CertificatesApi::revoke_of_device), "Revoke a device's certificates",
         "{key! revoked!:[text] revoked_before!:[text] other other_before barred!:bool "
         "secret_ended:bool}",
         "{serial reason}"},
        {"POST /v1/devices/{product}/{device}/allow", kEdit, of_device(&CertificatesApi::allow),
         "Allow a device to enrol again",
         "{key! was_barred!:bool deleted:bool still_revoked:[text]}", "{}"},
        {"GET /v1/revocations?limit", kReader,
         at_level(by(this, &CertificatesApi::list_revocations)), "List revoked certificates",
         "{revocations!:[{fingerprint! subject serial ends_s:int revoked_s!:int reason!}]}"},
        {"POST /v1/revocations", changes(Area::kProducts),
         at_level(with_body(std::bind_front(&CertificatesApi::add_revocation, this))),
         "Revoke a certificate", "{fingerprint! device barred:bool}",
         "{certificate fingerprint reason}"},
        {"DELETE /v1/revocations/{fingerprint}", changes(Area::kProducts),
         at_level(by(this, &CertificatesApi::remove_revocation)), "Take a revocation back",
         "{removed!}"},
    });
    // clang-format on
}

void CertificatesApi::show(const std::string& key, Call& call) {
    parts_.records.find(
        key, [this, key, to = std::move(call.responder)](const RecordsFound* found) mutable {
            if (found != nullptr && found->records.empty()) {
                show_deleted(parts_.records, key, std::move(to));
                return;
            }
            const auto device = found == nullptr
                                    ? std::nullopt
                                    : auth::decode_device(key, found->records.front().value);
            if (!device) {
                to.respond(found == nullptr ? unavailable()
                                            : error(409, "of a version this program cannot read"));
                return;
            }
            Json answer = enrolled_json(device->enrolled, parts_.directory.catalogue()->issuer);
            answer.update({{"key", key}, {"deleted", false}});
            to.respond(ok(answer));
        });
}

void CertificatesApi::make_secret(const std::string& key, Call& call) {
    JsonBody body(call);
    const std::uint32_t days =
        body.fields().number("days", 1, kSecretDaysMax).value_or(kSecretDaysDefault);
    if (refuse_problem(body.fields(), call.responder)) {
        return;
    }
    const std::string secret = new_secret();
    const auth::Credential held{auth::hash_of_enrolment_secret(secret),
                                now_s() + days * auth::kSecondsOfDay};
    Json told{{"key", key}, {"secret", secret}, {"until_s", held.until_s}};
    const auto product = parts_.directory.catalogue()->product(key.substr(0, key.find('/')));
    if (product != nullptr && !product->enrolment.enabled) {
        told["warning"] = "its product lets no device enrol yet: causeway product enrolment";
    }
    change_device(
        parts_.records, key,
        [held](auth::Device& device) {
            device.enrolled.secret = held;
            device.enrolled.secret_used = false;
        },
        [told, to = std::move(call.responder)](const RecordClient::Outcome& outcome) mutable {
            io::HttpResponse answer = ok(told);
            answer.notes.emplace_back("secret", "a one-time secret was told");
            to.respond(outcome.code == ResultCode::kOk ? answer : refusal_of(outcome));
        });
}

void CertificatesApi::allow(const std::string& key, Call& call) {
    if (JsonBody body(call); refuse_problem(body.fields(), call.responder)) {
        return;
    }
    // The bar of the device's record counts while it has one, and else that of its side record.
    auto answer = std::make_shared<Json>(Json{{"key", key}});
    for_each_revocation(parts_.directory, [&](const control::Document&, const Json& json) {
        if (json.value("subject", "") == subject_shown_by(key)) {
            (*answer)["still_revoked"].push_back(json.value("fingerprint", ""));
        }
    });
    auto respond = [answer,
                    to = std::move(call.responder)](const RecordClient::Outcome& outcome) mutable {
        if (outcome.code != ResultCode::kOk) {
            to.respond(refusal_of(outcome));
        } else {
            to.respond(answer->contains("was_barred") ? ok(*answer) : error(404, "no such device"));
        }
    };
    const auto lift = [answer](bool& barred) {
        (*answer)["was_barred"] = std::exchange(barred, false);
    };
    const auto lift_of_deleted = [answer, lift](RevokedOfDevice& side) {
        if (!side.empty()) {
            (*answer)["deleted"] = true;
            lift(side.barred);
        }
    };
    change_device(
        parts_.records, key, [lift](auth::Device& device) { lift(device.enrolled.barred); },
        [this, key, lift_of_deleted,
         done = std::move(respond)](const RecordClient::Outcome& outcome) mutable {
            if (outcome.code != ResultCode::kNotFound) {
                done(outcome);
                return;
            }
            change_revoked(parts_.records, key, lift_of_deleted, std::move(done));
        });
}

void CertificatesApi::revoke_of_device(const std::string& key, Call& call) {
    JsonBody body(call);
    JsonFields& fields = body.fields();
    Revocation revocation{key, plain_hex(fields.text("serial")), read_reason(fields)};
    revocation.only_at_device = !call.who.scope.empty();
    if (fields.names("serial") && revocation.serial.empty()) {
        fields.refuse("serial", "is empty: leave it out to revoke all");
    }
    if (!refuse_problem(fields, call.responder)) {
        revoke(std::move(revocation), std::move(call.responder));
    }
}

void CertificatesApi::revoke(Revocation revocation, io::HttpResponder responder) {
    const std::string key = revocation.key;
    parts_.records.examine(key, [this, asked = std::move(revocation), to = std::move(responder)](
                                    Called<shadow::SearchSlice> slice) mutable {
        if (!slice || slice->devices.empty()) {
            to.respond(slice ? error(404, "no such device") : unavailable());
            return;
        }
        const shadow::ExaminedDevice& found = slice->devices.front();
        auth::Device device =
            auth::decode_device(asked.key, found.record.value).value_or(auth::Device());
        certs::CertificateFacts other;
        other.fingerprint = to_hex(found.certificate_fingerprint);
        other.subject = subject_shown_by(asked.key);
        other.ends_s = static_cast<std::int64_t>(found.certificate_ends_s);
        const bool has_other = asked.serial.empty() && !other.fingerprint.empty() &&
                               device.enrolled.find(other.fingerprint) == nullptr;
        if (!has_other || asked.only_at_device) {
            asked.other = has_other ? other.fingerprint : "";
            revoke_in_records(std::move(asked), std::move(device), std::move(to));
            return;
        }
        // It is stored again all the same, since this node may not have heard of a removal yet.
        const control::Documents::key_type document{registry::kRevocationDocuments,
                                                    other.fingerprint};
        const bool was_revoked = parts_.directory.documents()->contains(document);
        asked.answer[was_revoked ? "other_before" : "other"] = other.fingerprint;
        revoke_single(other, asked.reason,
                      [this, asked, device, told = std::move(to)](auto refusal) mutable {
                          refusal ? told.respond(std::move(*refusal))
                                  : revoke_in_records(asked, device, std::move(told));
                      });
    });
}

// The hub shuts the certificates out first. If their list then cannot be written, the operator is
// told, and the same request completes it.
void CertificatesApi::revoke_in_records(Revocation revocation, auth::Device device,
                                        io::HttpResponder responder) {
    if (auth::revoke_issued(device.enrolled, revocation.serial).empty() &&
        !revocation.serial.empty()) {
        responder.respond(error(404, "the device has no certificate with this serial number"));
        return;
    }
    auto revoked = std::make_shared<std::vector<auth::IssuedCertificate>>();
    auto asked = std::make_shared<Revocation>(std::move(revocation));
    auto listed = [asked, to = std::move(responder)](const RecordClient::Outcome& outcome) mutable {
        io::HttpResponse answer = ok(asked->answer);
        answer.notes.emplace_back("revoked", compact_json(asked->answer));
        to.respond(outcome.code == ResultCode::kOk ? answer : refusal_of(outcome));
    };
    const auto change = [revoked, asked](auth::Device& held) {
        const auth::Enrolled before = held.enrolled;
        *revoked = auth::revoke_issued(held.enrolled, asked->serial);
        asked->answer.update({{"key", asked->key},
                              {"revoked", Json::array()},
                              {"revoked_before", Json::array()},
                              {"barred", held.enrolled.barred}});
        if (!asked->other.empty()) {
            asked->answer.erase("other");  // It may be left from an attempt that met a conflict.
            asked->answer.erase("other_before");
            asked->answer[end_pin(held, asked->other) ? "other" : "other_before"] = asked->other;
        }
        if (is_armed(before) && !is_armed(held.enrolled)) {
            asked->answer["secret_ended"] = true;
        }
        for (const auth::IssuedCertificate& one : *revoked) {
            const bool is_old = std::ranges::count(before.certificates, one) != 0;
            asked->answer[is_old ? "revoked_before" : "revoked"].push_back(one.serial);
        }
    };
    change_device(
        parts_.records, asked->key, change,
        [this, revoked, asked, done = std::move(listed)](RecordClient::Outcome outcome) mutable {
            if (outcome.code != ResultCode::kOk || revoked->empty()) {
                done(outcome);
                return;
            }
            change_revoked(
                parts_.records, asked->key,
                [revoked, asked](RevokedOfDevice& side) {
                    side.add(*revoked, asked->reason, now_s());
                },
                [told = std::move(done)](RecordClient::Outcome of_list) mutable {
                    of_list.sent = true;  // It is not true that nothing was done.
                    told(of_list);
                });
        });
}

void CertificatesApi::list_revocations(io::HttpResponder responder) {
    Json all = Json::array();
    for_each_revocation(parts_.directory, [&all](const control::Document&, Json revocation) {
        all.push_back(std::move(revocation));
    });
    responder.respond(ok({{"revocations", all}}));
}

void CertificatesApi::revoke_single(
    const certs::CertificateFacts& certificate, const std::string& reason,
    absl::AnyInvocable<void(std::optional<io::HttpResponse>)> done) {
    std::size_t count = 0;
    std::vector<control::DeleteDocument> ended;
    for_each_revocation(parts_.directory, [&](const control::Document& document, const Json& json) {
        if (document.name != certificate.fingerprint) {
            ++count;
            if (json.value("ends_s", now_s()) < now_s()) {
                ended.push_back({document.kind, document.name, document.revision});
            }
        }
    });
    // One that has ended goes only to make room, since this node's clock may be ahead.
    if (count >= kSingleRevocationsMax && !ended.empty()) {
        parts_.node.propose(parts_.loop, std::move(ended.front()), [](const node::Answer&) {});
    } else if (count >= kSingleRevocationsMax) {
        done(error(507,
                   "2000 single certificates are revoked: put them on their CA's revocation list, "
                   "and take them back here"));
        return;
    }
    Json json{{"fingerprint", certificate.fingerprint}, {"revoked_s", now_s()}, {"reason", reason}};
    if (certificate.ends_s != 0) {
        json.update({{"subject", certificate.subject.substr(0, kRevokedSubjectBytesMax)},
                     {"ends_s", certificate.ends_s}});
    }
    if (!certificate.serial.empty()) {
        json["serial"] = certificate.serial;
    }
    parts_.node.propose(
        parts_.loop,
        control::PutDocument{std::string(registry::kRevocationDocuments), certificate.fingerprint,
                             control::kAnyDocument, compact_json(json)},
        [told = std::move(done)](const node::Answer& answer) mutable {
            told(answer.ok ? std::nullopt : std::optional(refusal_of(answer)));
        });
}

void CertificatesApi::add_revocation(Call& call, JsonFields& body) {
    const std::string reason = read_reason(body);
    certs::CertificateFacts certificate;
    certificate.fingerprint = plain_hex(body.text("fingerprint"));
    if (body.names("certificate") == body.names("fingerprint")) {
        body.refuse("certificate", "or else fingerprint must be given, and not both");
    } else if (!body.names("certificate")) {
        if (from_hex(certificate.fingerprint).value_or("").size() != kFingerprintBytes) {
            body.refuse("fingerprint", "must be a SHA-256 fingerprint, 64 hexadecimal digits");
        }
    } else if (auto described = certs::describe_certificate(body.text("certificate")); !described) {
        body.refuse("certificate", described.error().message);
    } else if (certificate = std::move(*described); certificate.is_authority) {
        body.refuse("certificate",
                    "is a CA's: take it out of client_ca, or use causeway issuer retire");
    }
    if (refuse_problem(body, call.responder)) {
        return;
    }
    const auth::Certificate shown{certificate.common_name, {}, {}, certificate.uris};
    Json answer{{"fingerprint", certificate.fingerprint}};
    if (const std::string key = auth::named_device(shown);
        auth::is_enrolled(shown) && !key.empty()) {
        answer["device"] = key;
        revoke({key, certificate.serial, reason, answer}, std::move(call.responder));
        return;
    }
    // A certificate of the hub may renew after its end, so its revocation must outlast that.
    certificate.ends_s = auth::is_enrolled(shown) ? 0 : certificate.ends_s;
    revoke_single(certificate, reason,
                  [answer, to = std::move(call.responder)](const auto& refusal) mutable {
                      io::HttpResponse done = ok(answer);
                      done.notes.emplace_back("revoked", compact_json(answer));
                      to.respond(refusal.value_or(done));
                  });
}

void CertificatesApi::remove_revocation(Call& call) {
    const control::Documents::key_type key{registry::kRevocationDocuments,
                                           plain_hex(call.names[0])};
    if (!parts_.directory.documents()->contains(key)) {
        call.responder.respond(error(404, "no such revocation"));
        return;
    }
    parts_.node.propose(
        parts_.loop, control::DeleteDocument{key.first, key.second, control::kAnyDocument},
        respond_if_agreed(std::move(call.responder), ok({{"removed", key.second}})));
}

}  // namespace causeway::api
