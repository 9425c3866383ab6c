// The MQTT door of enrolment on one loop (docs/devices/certificates.md). It hands a connection's
// requests to the node's enroller, and writes each answer to that connection alone. It also reports
// a pending certificate that has connected, and tells a device when its certificate is due.
// Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include <absl/container/flat_hash_map.h>

#include "core/io/timer.h"
#include "gateway/access/auth/enrolment_request.h"
#include "gateway/devices/server/options.h"
#include "gateway/devices/server/responders.h"

namespace causeway::net {

class EnrolmentDoor final : public Responder {
public:
    // All arguments must outlive this object.
    EnrolmentDoor(Connections& connections, io::Loop& loop, const AuthOptions& options);

    // Effect: until remove(), the connection's requests are this applicant's.
    void add(std::uint64_t nonce, auth::Applicant applicant);
    void remove(std::uint64_t nonce) override { applicants_.erase(nonce); }

    [[nodiscard]] bool serves(Connection& connection, std::string_view topic) const override;
    // The publish is acknowledged after the answer, and so after the record of a certificate.
    void on_request(Connection& connection, Request published) override;
    // Effect: looks at the record of a device that is online with a certificate of the hub. It is
    // called after CONNACK, and once an hour.
    void look_at(Connection& connection);

private:
    // Null: the client is neither an applicant nor a device.
    [[nodiscard]] std::shared_ptr<const auth::Product> product_of(Connection& connection) const;
    [[nodiscard]] tl::expected<auth::Applicant, auth::EnrolmentRefusal> applicant_of(
        Connection& connection) const;
    void tell_if_due(std::uint64_t nonce, const auth::IssuedCertificate& certificate);
    // Looks at the connections in one of kSweepParts parts of the slots.
    void sweep();

    static constexpr std::size_t kSweepParts = 720;
    static constexpr std::uint64_t kSweepEveryMs = 3'600'000 / kSweepParts;

    Connections& connections_;
    io::Loop& loop_;
    const AuthOptions& options_;
    absl::flat_hash_map<std::uint64_t, auth::Applicant> applicants_;  // by nonce
    std::size_t sweep_part_ = 0;
    io::Timer sweep_timer_;
};

}  // namespace causeway::net
