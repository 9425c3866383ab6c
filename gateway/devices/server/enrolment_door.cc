#include "gateway/devices/server/enrolment_door.h"

#include <string>
#include <utility>

#include "gateway/access/auth/issuing.h"
#include "gateway/devices/dialect/enrolment.h"
#include "gateway/devices/server/connections.h"

namespace causeway::net {
namespace {

identity::Memberships& memberships_of(Connection& connection) {
    return connection.channel().listener().services.authenticator.memberships();
}

}  // namespace

EnrolmentDoor::EnrolmentDoor(Connections& connections, io::Loop& loop, const AuthOptions& options)
    : connections_(connections),
      loop_(loop),
      options_(options),
      sweep_timer_(loop, [this] { sweep(); }) {}

void EnrolmentDoor::add(std::uint64_t nonce, auth::Applicant applicant) {
    applicants_.insert_or_assign(nonce, std::move(applicant));
}

std::shared_ptr<const auth::Product> EnrolmentDoor::product_of(Connection& connection) const {
    if (const identity::Membership* membership = connection.channel().membership()) {
        return membership->product;
    }
    const auto applicant = applicants_.find(connection.nonce());
    return applicant == applicants_.end()
               ? nullptr
               : memberships_of(connection).known_catalogue()->product(applicant->second.product);
}

bool EnrolmentDoor::serves(Connection& connection, std::string_view topic) const {
    const auto product = topic.starts_with('$') ? product_of(connection) : nullptr;
    return product != nullptr && dialect::is_enrolment_topic(*product, topic);
}

tl::expected<auth::Applicant, auth::EnrolmentRefusal> EnrolmentDoor::applicant_of(
    Connection& connection) const {
    if (!options_.enrol) {
        return tl::unexpected(auth::EnrolmentRefusal{
            503, "unavailable", "this node issues no certificates, because its API is turned off"});
    }
    if (const auto known = applicants_.find(connection.nonce()); known != applicants_.end()) {
        return known->second;
    }
    if (const auth::CertifiedDevice* certified = connection.channel().certified()) {
        return auth::device_applicant(certified->certificate(), certified->key());
    }
    const identity::Membership* membership = connection.channel().membership();
    const auto key = auth::parse_device_key(device_of(connection));
    if (membership == nullptr || !key || membership->proof.scheme != auth::Scheme::kX509) {
        return tl::unexpected(auth::EnrolmentRefusal{
            403, "needs_certificate",
            "only a login by certificate can renew; enrol with a one-time secret instead"});
    }
    const auth::Proof& proof = membership->proof;
    return auth::Applicant{auth::Applicant::Kind::kDevice,
                           std::string(key->product),
                           std::string(key->name),
                           proof.credential,
                           proof.subject,
                           {},
                           proof.certificate_names,
                           proof.enrolled};
}

void EnrolmentDoor::on_request(Connection& connection, Request published) {
    const auto product = product_of(connection);  // serves() has just found it.
    auto request = applicant_of(connection).and_then([&](auth::Applicant applicant) {
        auto read = dialect::read_enrolment(product->enrolment, published.topic, published.payload);
        if (read) {
            read->applicant = std::move(applicant);
            read->host = connection.session().host();
        }
        return read;
    });
    auto answer = [this, product,
                   asked = std::move(published)](const auth::EnrolmentOutcome& outcome) {
        const auto message = dialect::enrolment_answer(product->enrolment, asked.topic, outcome);
        send_to_one(connections_, asked.nonce, message.topic, message.payload);
        acknowledge(connections_, asked);
    };
    if (request) {
        options_.enrol(loop_, std::move(*request), std::move(answer));
    } else {
        answer(tl::unexpected(request.error()));
    }
}

void EnrolmentDoor::look_at(Connection& connection) {
    const identity::Membership* membership = connection.channel().membership();
    const bool may_be_enrolled = membership != nullptr
                                     ? membership->proof.enrolled
                                     : connection.channel().certified() != nullptr ||
                                           applicants_.contains(connection.nonce());
    if (!may_be_enrolled) {
        return;
    }
    // A device without a clock learns only by the notice that its certificate has ended.
    const auto applicant = applicant_of(connection);
    if (!applicant || !applicant->enrolled) {
        return;
    }
    if (!sweep_timer_.active()) {
        sweep_timer_.start(kSweepEveryMs, kSweepEveryMs);
    }
    memberships_of(connection)
        .look_up(applicant->key(), [this, nonce = connection.nonce(), applicant,
                                    host = connection.session().host()](
                                       const auth::DeviceLookup& found) {
            if (found.device == nullptr) {
                return;
            }
            const auth::IssuedCertificate* issued =
                found.device->enrolled.find(applicant->credential);
            if (issued == nullptr) {
                return;
            }
            if (issued->state == auth::IssuedCertificate::State::kPending) {
                options_.enrol(loop_, {auth::EnrolmentRequest::Kind::kConnected, *applicant, host},
                               [](const auth::EnrolmentOutcome&) {});
            }
            tell_if_due(nonce, *issued);
        });
}

void EnrolmentDoor::tell_if_due(std::uint64_t nonce, const auth::IssuedCertificate& certificate) {
    Connection* connection = connections_.find_open(nonce);
    const auto product = connection == nullptr ? nullptr : product_of(*connection);
    if (product == nullptr || !product->enrolment.enabled ||
        !connection->channel().listener().options.translated.empty()) {
        return;
    }
    const identity::Memberships& memberships = memberships_of(*connection);
    const std::uint64_t due_s =
        auth::renewal_due_s(certificate, memberships.known_catalogue()->issuer);
    if (due_s <= memberships.now_s()) {
        const dialect::Spoken notice = dialect::renewal_notice(certificate, due_s);
        send_to_one(connections_, nonce, notice.topic, notice.payload);
    }
}

// The first slots fill first, and their devices were just looked at, so the parts go downwards.
void EnrolmentDoor::sweep() {
    sweep_part_ = (sweep_part_ + kSweepParts - 1) % kSweepParts;
    const auto& slots = connections_.slots();
    for (std::size_t slot = sweep_part_; slot < slots.slot_count(); slot += kSweepParts) {
        Connection* connection = slots.at(slot);
        if (connection != nullptr && connection->open() && connection->session().online()) {
            look_at(*connection);
        }
    }
}

}  // namespace causeway::net
