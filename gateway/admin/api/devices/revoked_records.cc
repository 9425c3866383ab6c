#include "gateway/admin/api/devices/revoked_records.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "core/message/level.h"
#include "gateway/access/auth/issuing.h"
#include "gateway/admin/api/devices/bindings.h"
#include "gateway/admin/api/devices/client_ids.h"
#include "gateway/http/system.h"

namespace causeway::api {
namespace {

constexpr std::size_t kRevokedOfDeviceMax = 256;
constexpr int kRevokedTries = 4;

// A device's key may be too long, and its slash would make the record that of an owner.
std::string revoked_key(const std::string& device_key) {
    return concat(kRevokedRecordPrefix, to_base64url(crypto::sha256(device_key)));
}

std::string encode_revoked(const RevokedOfDevice& revoked) {
    std::string value;
    ByteWriter out(value);
    out.u8(revoked.barred ? 1 : 0);
    for (const RevokedOfDevice::Entry& entry : revoked.entries) {
        auth::write_issued(out, entry.certificate);
        out.varint(entry.revoked_s);
        out.string(entry.reason);
    }
    return value;
}

struct RevokedChange {
    RecordClient& records;
    std::string key;
    std::function<void(RevokedOfDevice&)> change;
    RecordClient::Done done;
    int tries = 0;
};

void try_to_change(const std::shared_ptr<RevokedChange>& job) {
    job->records.find(job->key, [job](const RecordsFound* found) {
        if (found == nullptr || ++job->tries > kRevokedTries) {
            job->done({std::nullopt, 0, false});
            return;
        }
        const Record held = found->records.empty() ? Record() : found->records.front();
        RevokedOfDevice revoked = decode_revoked(held.value);
        job->change(revoked);
        auto stored = [job](const RecordClient::Outcome& outcome) {
            if (outcome.code == ResultCode::kConflict || outcome.code == ResultCode::kNotFound) {
                try_to_change(job);
            } else {
                job->done(outcome);
            }
        };
        if (!revoked.empty()) {
            const std::string value = encode_revoked(revoked);
            job->records.put_unsealed({job->key, held.revision, value}, std::move(stored));
        } else if (held.revision != kNoRecord) {
            job->records.erase({job->key, held.revision}, std::move(stored));
        } else {
            job->done({ResultCode::kOk});
        }
    });
}

// Whether a deleted device could come back without an operator. A registration in Tencent's form
// never expires, so for that it would be enough to replay one.
bool can_return(const auth::Catalogue& catalogue, std::string_view device_key) {
    const auto product = catalogue.product(device_key.substr(0, device_key.find('/')));
    if (product == nullptr) {
        return false;
    }
    const bool takes_replays = product->registration.enabled && product->registration.create &&
                               product->features.dialect == shadow::Dialect::kTencent &&
                               catalogue.level >= kLevelOfEnrolment;
    return takes_replays || product->enrolment != auth::EnrolmentRules() ||
           product->register_on_connect;
}

class DeviceDeletion : public std::enable_shared_from_this<DeviceDeletion> {
public:
    DeviceDeletion(RecordClient& records, const Record& record,
                   absl::AnyInvocable<void(const Deletion&)> done)
        : records_(records),
          key_(record.key),
          revision_(record.revision),
          device_(auth::decode_device(record.key, record.value).value_or(auth::Device())),
          done_(std::move(done)) {}

    void begin(bool needs_bar) {
        if (device_.enrolled.certificates.empty()) {
            needs_bar ? note_and_erase() : erase(false);
            return;
        }
        // No list may name a certificate that the hub still accepts, whichever step fails.
        revoked_ = auth::revoke_issued(device_.enrolled, {});
        const std::string value = auth::encode(device_);
        records_.put({key_, revision_, value},
                     [self = shared_from_this()](const RecordClient::Outcome& outcome) {
                         if (outcome.code == ResultCode::kOk) {
                             self->revision_ =
                                 outcome.revision != 0 ? outcome.revision : kAnyRevision;
                             self->note_and_erase();
                         } else {
                             self->done_({outcome});
                         }
                     });
    }

private:
    void note_and_erase() {
        note([self = shared_from_this()](const RecordClient::Outcome& outcome) {
            // Where the sets are full, it is the deletion that makes room for the side record.
            if (outcome.code == ResultCode::kOk || outcome.code == ResultCode::kQuotaExceeded) {
                self->erase(outcome.code != ResultCode::kOk);
            } else {
                self->done_({{outcome.code, 0, !self->revoked_.empty()}});
            }
        });
    }

    void note(RecordClient::Done then) {
        change_revoked(
            records_, key_,
            [revoked = revoked_](RevokedOfDevice& side) {
                side.barred = true;
                side.add(revoked, "cessationOfOperation", now_s());
            },
            [self = shared_from_this(),
             next = std::move(then)](const RecordClient::Outcome& outcome) mutable {
                self->result_.barred = outcome.code == ResultCode::kOk;
                self->result_.lacks_bar = !self->result_.barred;
                self->result_.revoked = self->revoked_.size();
                next(outcome);
            });
    }

    void erase(bool notes_afterwards) {
        records_.erase({key_, revision_}, [self = shared_from_this(),
                                           notes_afterwards](const RecordClient::Outcome& outcome) {
            self->result_.outcome = outcome;
            if (notes_afterwards && outcome.code == ResultCode::kOk) {
                self->note([self](const RecordClient::Outcome&) { self->finish(); });
            } else {
                self->finish();
            }
        });
    }

    void finish() {
        const bool is_gone = result_.outcome.code == ResultCode::kOk;
        record_binding(records_, {key_, is_gone ? device_.gateway : "", {}}, [](const auto&) {});
        release_client_id(records_, {key_, is_gone ? device_.client_id : ""},
                          [self = shared_from_this()] { self->done_(self->result_); });
    }

    RecordClient& records_;
    std::string key_;
    std::uint64_t revision_;
    auth::Device device_;
    std::vector<auth::IssuedCertificate> revoked_;
    absl::AnyInvocable<void(const Deletion&)> done_;
    Deletion result_;
};

}  // namespace

void RevokedOfDevice::add(std::span<const auth::IssuedCertificate> certificates,
                          std::string_view reason, std::uint64_t now_s) {
    for (const auth::IssuedCertificate& certificate : certificates) {
        const auto is_it = [&](const Entry& one) {
            return one.certificate.serial == certificate.serial;
        };
        if (const auto known = std::ranges::find_if(entries, is_it); known == entries.end()) {
            entries.push_back({certificate, now_s, std::string(reason)});
        } else if (reason == "keyCompromise") {
            known->reason = reason;  // The earlier reason may have spared the key.
        }
    }
    // None goes because of its date, since this node's clock may be ahead.
    while (entries.size() > kRevokedOfDeviceMax) {
        entries.erase(entries.begin());
    }
}

RevokedOfDevice decode_revoked(std::string_view value) {
    ByteReader in(value);
    RevokedOfDevice revoked;
    revoked.barred = in.u8() == 1;
    while (!in.failed() && !in.at_end()) {
        RevokedOfDevice::Entry entry{auth::read_issued(in), 0, {}};
        entry.revoked_s = in.varint();
        entry.reason = in.string();
        if (!in.failed()) {
            revoked.entries.push_back(std::move(entry));
        }
    }
    return revoked;
}

void read_revoked(RecordClient& records, const std::string& device_key,
                  absl::AnyInvocable<void(std::optional<RevokedOfDevice>)> take) {
    records.find(
        revoked_key(device_key), [told = std::move(take)](const RecordsFound* found) mutable {
            if (found == nullptr) {
                told(std::nullopt);
            } else {
                told(decode_revoked(found->records.empty() ? "" : found->records.front().value));
            }
        });
}

void change_revoked(RecordClient& records, const std::string& device_key,
                    std::function<void(RevokedOfDevice&)> change, RecordClient::Done done) {
    try_to_change(std::make_shared<RevokedChange>(
        RevokedChange{records, revoked_key(device_key), std::move(change), std::move(done)}));
}

void delete_device(RecordClient& records, const auth::Catalogue& catalogue, const Record& record,
                   absl::AnyInvocable<void(const Deletion&)> done) {
    std::make_shared<DeviceDeletion>(records, record, std::move(done))
        ->begin(can_return(catalogue, record.key));
}

}  // namespace causeway::api
