#include "gateway/admin/api/certificates/enrolment.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "certs/cluster_trust.h"
#include "core/base/digits.h"
#include "gateway/admin/api/certificates/record_jobs.h"
#include "gateway/admin/api/devices/revoked_records.h"
#include "gateway/admin/api/nodes/questions.h"
#include "gateway/http/system.h"

namespace causeway::api {
namespace {

using auth::EnrolmentRefusal;
using EnrolmentKind = auth::EnrolmentRequest::Kind;

static_assert(auth::kDeviceUrn == certs::kDeviceUri && auth::kEnrolledUrn == certs::kEnrolledUri &&
              auth::kClaimUrn == certs::kClaimUri);

constexpr int kEnrolmentReadingsMax = 8;  // while others change the device too
constexpr std::size_t kOwnershipTokenBytes = 32;

EnrolmentRefusal ask_again(std::string_view why) {
    return {503, "unavailable", concat(why, "; send the same request again")};
}

EnrolmentRefusal wrong_token() {
    return {400, "wrong_token",
            "certificateOwnershipToken is not one of this product's, is older than an hour, or "
            "was used for another device; ask for a new certificate"};
}

// Only a reason that says nothing against the key spares it. A deletion gives the second of them.
bool is_revoked_key(std::string_view key_hash, const auth::Enrolled& enrolled,
                    const RevokedOfDevice& side) {
    const auto condemns = [&](const RevokedOfDevice::Entry& one) {
        return one.certificate.key_hash == key_hash && one.reason != "superseded" &&
               one.reason != "cessationOfOperation";
    };
    // The side record is written second, so the reason may not be known.
    const auto lacks_reason = [&](const auth::IssuedCertificate& one) {
        return one.state == auth::IssuedCertificate::State::kRevoked && one.key_hash == key_hash &&
               std::ranges::none_of(side.entries, [&](const RevokedOfDevice::Entry& listed) {
                   return listed.certificate.serial == one.serial;
               });
    };
    return !key_hash.empty() && (std::ranges::any_of(side.entries, condemns) ||
                                 std::ranges::any_of(enrolled.certificates, lacks_reason));
}

}  // namespace

Enrolment::Enrolment(const CertificateParts& parts, Issuers& issuers,
                     auth::EnrolmentRequest request, Done done)
    : parts_(parts),
      issuers_(issuers),
      request_(std::move(request)),
      done_(std::move(done)),
      product_(parts.directory.catalogue()->product(request_.applicant.product)) {}

void Enrolment::begin() {
    if (product_ == nullptr) {
        refuse({404, "unknown_product", "there is no such product"});
    } else if (request_.kind == EnrolmentKind::kConnected) {
        change_device(
            parts_.records, request_.applicant.key(),
            [fingerprint = request_.applicant.credential](auth::Device& device) {
                auth::note_connected(device.enrolled, fingerprint);
            },
            [self = shared_from_this()](const RecordClient::Outcome&) {
                self->done_(self->request_, {}, false);  // The next connection reports it again.
            });
    } else if (request_.kind == EnrolmentKind::kRegister) {
        read_device();
    } else if (request_.kind == EnrolmentKind::kBind) {
        read_unbound();
    } else {
        read_key();
    }
}

void Enrolment::read_key() {
    auto key = std::make_shared<Result<certs::DeviceKey>>();
    const auto work = [key, makes = request_.kind == EnrolmentKind::kMakeUnbound,
                       bytes = std::exchange(request_.signing_request, {})] {
        *key = makes ? certs::make_device_key()
                     : certs::read_signing_request(bytes).map([](certs::SigningRequest request) {
                           return certs::DeviceKey{std::move(request), {}};
                       });
    };
    const auto then = [key, self = shared_from_this()] {
        if (!*key) {
            self->refuse({400, "bad_request", key->error().message});
            return;
        }
        self->key_ = std::move(**key);
        if (self->request_.kind == EnrolmentKind::kSign) {
            self->name_device(self->key_.request.common_name);
        } else if (self->request_.applicant.kind == auth::Applicant::Kind::kClaim) {
            self->sign(&Enrolment::store_unbound);
        } else {
            self->read_device();
        }
    };
    if (!parts_.offload(false, work, then)) {
        refuse(ask_again("too many requests wait to be signed"));
    }
}

void Enrolment::read_unbound() {
    parts_.records.find(unbound_key(request_.ownership_token),
                        [self = shared_from_this()](const RecordsFound* found) {
                            if (found == nullptr) {
                                self->refuse(ask_again("a set does not answer"));
                                return;
                            }
                            const Record held =
                                found->records.empty() ? Record() : found->records.front();
                            const auto unbound = decode_unbound(held.value);
                            if (!unbound || unbound->product != self->product_->name ||
                                unbound->made_s + kOwnershipTokenS < now_s()) {
                                self->refuse(wrong_token());
                                return;
                            }
                            self->unbound_ = *unbound;
                            self->unbound_revision_ = held.revision;
                            self->certificate_ = unbound->certificate;
                            self->key_.request.key_hash = unbound->certificate.key_hash;
                            self->name_device(self->request_.name);
                        });
}

void Enrolment::name_device(std::string_view asked) {
    auth::Applicant& applicant = request_.applicant;
    if (applicant.kind == auth::Applicant::Kind::kClaim) {
        const auto key = auth::parse_device_key(asked);
        applicant.name = key && key->product == applicant.product ? key->name : asked;
    }
    if (!auth::is_name(applicant.name)) {
        const std::string place = request_.kind == EnrolmentKind::kBind
                                      ? "the parameter " + product_->enrolment.name_parameter
                                      : "the request's CN";
        const bool chooses = applicant.kind == auth::Applicant::Kind::kClaim;
        applicant.name.clear();
        refuse({400, "bad_name",
                concat(chooses ? place + " must be the name of a device of the claim's product, "
                               : "a certificate can only have the name of a device with ",
                       "1 to 64 of A-Z a-z 0-9 _ . : -")});
    } else if (!unbound_.device_key.empty() && unbound_.device_key != applicant.key()) {
        refuse(wrong_token());
    } else if (auto refusal = auth::check_applicant(applicant, *parts_.directory.catalogue(),
                                                    request_.host, now_s())) {
        refuse(std::move(*refusal));
    } else if (applicant.kind == auth::Applicant::Kind::kClaim && parts_.questions != nullptr) {
        ask_gateways();
    } else {
        read_device();
    }
}

// A gateway holds its note of a login until the set has stored it. So a login that no gateway
// reports here is in the record that is read afterwards. A node that is down stops no claim.
void Enrolment::ask_gateways() {
    const std::string key = request_.applicant.key();
    const auto has_seen = [key](const NodeSays& says) {
        const Json json = parse_json(says.text.value_or("{}"));
        return json.contains("devices") && json.at("devices").contains(key);
    };
    const Json asked{{"ids", Json::array_t(1, to_base64(key))}};
    parts_.questions->ask_all(
        "device-just-seen", asked.dump(),
        [has_seen, self = shared_from_this()](const std::vector<NodeSays>& all) {
            self->is_just_seen_ = std::ranges::any_of(all, has_seen);
            self->read_device();
        });
}

// A deletion writes its bar first, so whoever finds no device finds the bar.
void Enrolment::read_device() {
    if (++readings_ > kEnrolmentReadingsMax) {
        refuse(ask_again("the device is being changed"));
        return;
    }
    const std::string key = request_.applicant.key();
    parts_.records.examine(
        key, [self = shared_from_this(), key](Called<shadow::SearchSlice> slice) {
            if (!slice) {
                self->refuse(ask_again("the device's set does not answer"));
                return;
            }
            if (slice->devices.empty()) {
                self->device_ = {};
                self->device_revision_ = kNoRecord;
                self->read_side_record({nullptr, false, false});
                return;
            }
            const shadow::ExaminedDevice& found = slice->devices.front();
            auto device = auth::decode_device(key, found.record.value);
            if (!device) {
                self->refuse(ask_again("this node cannot read the device's record"));
                return;
            }
            self->device_ = std::move(*device);
            self->device_revision_ = found.record.revision;
            self->read_side_record(
                {&self->device_, self->is_just_seen_ || found.last_seen_s != 0, false});
        });
}

void Enrolment::read_side_record(const auth::DeviceStanding& standing) {
    read_revoked(parts_.records, request_.applicant.key(),
                 [standing, self = shared_from_this()](std::optional<RevokedOfDevice> side) {
                     if (!side) {
                         self->refuse(ask_again("a set does not answer"));
                         return;
                     }
                     const bool deleted = standing.device == nullptr && side->barred;
                     self->decide({standing.device, standing.has_connected, deleted},
                                  is_revoked_key(self->key_.request.key_hash,
                                                 self->device_.enrolled, *side));
                 });
}

void Enrolment::decide(const auth::DeviceStanding& standing, bool has_revoked_key) {
    const auth::Applicant& applicant = request_.applicant;
    if (request_.kind == EnrolmentKind::kRegister) {
        if (standing.deleted) {
            refuse({404, "barred", "the device was deleted; causeway device allow lets it return"});
        } else if (standing.device != nullptr) {
            done_(request_, {}, false);
        } else {
            store_device();
        }
        return;
    }
    const std::string& key_hash = key_.request.key_hash;
    // A device that has connected since still gets the answer to its provisioning again.
    const auth::IssuedCertificate* bound =
        request_.kind == EnrolmentKind::kBind
            ? device_.enrolled.find(unbound_.certificate.fingerprint)
            : nullptr;
    if (bound != nullptr) {
        bound->is_live() ? answer(unbound_.certificate, false) : refuse(wrong_token());
        return;
    }
    if (auto refusal = auth::check_standing(applicant, *product_, standing, key_hash, now_s())) {
        refuse(std::move(*refusal));
        return;
    }
    if (has_revoked_key) {
        refuse({403, "revoked_key",
                "a certificate for this key was revoked; make a new key, and a request for it"});
        return;
    }
    if (applicant.enrolled) {
        auth::note_connected(device_.enrolled, applicant.credential);
    }
    if (request_.kind == EnrolmentKind::kBind) {
        reserve_unbound();
        return;
    }
    if (request_.kind != EnrolmentKind::kSign) {
        sign(&Enrolment::store_unbound);
        return;
    }
    const auth::IssuedCertificate* pending = auth::find_pending(device_.enrolled, key_hash);
    const auto* issuer = pending == nullptr ? nullptr : issuers_.book().find(pending->issuer);
    // A new one-time secret must be used up, and so gets a new certificate.
    const bool is_new_secret =
        applicant.kind == auth::Applicant::Kind::kSecret && !device_.enrolled.secret_used;
    if (issuer != nullptr && !issuer->retired && pending->begins_s <= now_s() &&
        now_s() < pending->ends_s && !is_new_secret) {
        answer(*pending, false);
    } else if (certificate_) {
        store_device();
    } else {
        sign(&Enrolment::store_device);
    }
}

void Enrolment::sign(void (Enrolment::*then)()) {
    const certs::Issuer* issuer = issuers_.own(issuers_.book().current.id);
    if (issuer == nullptr) {
        refuse({503, "no_issuer",
                "this node has no key of the current issuer in its issuer_dir; causeway cert "
                "init-issuer makes one"});
        return;
    }
    certs::DeviceProfile profile{"Causeway device",
                                 {concat(auth::kEnrolledUrn, product_->name)},
                                 static_cast<int>(product_->enrolment.days)};
    if (request_.kind == EnrolmentKind::kSign) {
        profile.common_name = request_.applicant.key();
        profile.uris.insert(profile.uris.begin(), concat(auth::kDeviceUrn, profile.common_name));
    }
    auto made = std::make_shared<Result<certs::SignedCertificate>>();
    const auto work = [made, profile, signer = *issuer, request = key_.request] {
        *made = signer.sign(request, profile);
    };
    const auto done = [made, then, id = issuer->facts().id, self = shared_from_this()] {
        if (!*made) {
            self->refuse({500, "not_signed", made->error().message});
            return;
        }
        const certs::SignedCertificate& it = **made;
        self->certificate_ = {it.serial,
                              it.fingerprint,
                              id,
                              static_cast<std::uint64_t>(it.begins_s),
                              static_cast<std::uint64_t>(it.ends_s),
                              auth::IssuedCertificate::State::kPending,
                              self->key_.request.key_hash,
                              it.der};
        (*self.*then)();
    };
    if (!parts_.offload(false, work, done)) {
        refuse(ask_again("too many requests wait to be signed"));
    }
}

void Enrolment::store_unbound() {
    request_.ownership_token = to_base64url(crypto::random_bytes(kOwnershipTokenBytes));
    unbound_ = {certificate_.value_or(auth::IssuedCertificate()), product_->name, now_s(), {}};
    const std::string key = unbound_key(request_.ownership_token);
    const std::string value = encode_unbound(unbound_);
    parts_.records.put_unsealed(
        {key, kNoRecord, value}, [self = shared_from_this()](const RecordClient::Outcome& outcome) {
            outcome.code == ResultCode::kOk ? self->answer(self->unbound_.certificate, true)
                                            : self->refuse(outcome);
        });
}

// Of two requests that name different devices with one token, only one gets past this.
void Enrolment::reserve_unbound() {
    if (!unbound_.device_key.empty()) {
        store_device();
        return;
    }
    unbound_.device_key = request_.applicant.key();
    const std::string key = unbound_key(request_.ownership_token);
    const std::string value = encode_unbound(unbound_);
    parts_.records.put_unsealed({key, unbound_revision_, value},
                                [self = shared_from_this()](const RecordClient::Outcome& outcome) {
                                    if (outcome.code == ResultCode::kOk) {
                                        self->store_device();
                                    } else {
                                        outcome.code == ResultCode::kConflict
                                            ? self->refuse(wrong_token())
                                            : self->refuse(outcome);
                                    }
                                });
}

void Enrolment::store_device() {
    const auth::Applicant& applicant = request_.applicant;
    if (device_revision_ == kNoRecord) {
        device_.product = applicant.product;
        device_.name = applicant.name;
        device_.incarnation = new_device_incarnation();
    }
    if (certificate_) {
        auth::add_issued(device_.enrolled, *certificate_,
                         applicant.kind == auth::Applicant::Kind::kSecret, now_s());
    }
    const std::string key = device_.key();
    const std::string value = auth::encode(device_);
    parts_.records.put({key, device_revision_, value},
                       [self = shared_from_this()](const RecordClient::Outcome& outcome) {
                           if (outcome.code == ResultCode::kConflict) {
                               self->read_device();
                           } else if (outcome.code != ResultCode::kOk) {
                               self->refuse(outcome);
                           } else if (self->certificate_) {
                               self->answer(*self->certificate_, true);
                           } else {
                               self->done_(self->request_, {}, true);
                           }
                       });
}

void Enrolment::refuse(const RecordClient::Outcome& outcome) {
    if (outcome.code == ResultCode::kQuotaExceeded || outcome.code == ResultCode::kInvalid) {
        refuse({507, "no_room",
                "there is no room for the device's record; causeway usage shows the limits"});
    } else {
        refuse(ask_again("the device's set has no leader"));
    }
}

void Enrolment::refuse(EnrolmentRefusal refusal) {
    done_(request_, tl::unexpected(std::move(refusal)), false);
}

void Enrolment::answer(const auth::IssuedCertificate& certificate, bool is_new) {
    registry::IssuerBook& book = issuers_.book();
    const registry::IssuerBook::Entry* issuer = book.find(certificate.issuer);
    auth::EnrolmentAnswer answer{{},
                                 certificate,
                                 certs::certificate_pem(certificate.der),
                                 issuer == nullptr ? "" : issuer->facts.chain_pem,
                                 auth::renewal_due_s(certificate, book.current)};
    if (request_.kind == EnrolmentKind::kSign || request_.kind == EnrolmentKind::kBind) {
        answer.device_key = request_.applicant.key();
    } else {
        answer.ownership_token = request_.ownership_token;
        answer.private_key_pem = std::move(key_.private_key_pem);
    }
    done_(request_, std::move(answer), is_new);
}

}  // namespace causeway::api
