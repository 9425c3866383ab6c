// Counts, for each product, the devices whose certificates end soon or have ended. Only the leader
// of the control group does so. It reads one slice of one set at a time and pauses after each, so a
// million devices take some minutes, and it rests between counts. Admin loop, which must not run
// after this object has ended.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "cluster/node/node.h"
#include "core/io/timer.h"
#include "gateway/admin/alarms/sources.h"
#include "gateway/admin/api/documents/record_client.h"
#include "gateway/admin/registry/directory.h"

namespace causeway::usage {

// So many products have series of their own. The others are summed as the product "*".
inline constexpr std::size_t kCertificateSeriesMax = 100;

// Effect: adds the device to the figures of its product, unless it has no certificate, or is
// disabled or revoked. A certificate ends soon in the last tenth of its life, when its renewal is
// long overdue, and at most for 30 days. For another CA's, the life is the product's
// `enrolment.days`. Pure.
void count_certificate(const shadow::ExaminedDevice& examined, const auth::Catalogue& catalogue,
                       std::uint64_t now_s, alarms::CertificatesByProduct& counts);
// In the Prometheus text format. Pure.
[[nodiscard]] std::string certificate_metrics(const alarms::CertificatesByProduct& counts);

class CertificateCensus {
public:
    // All arguments must outlive it.
    CertificateCensus(io::Loop& loop, node::Node& node, const registry::Directory& directory,
                      SetClient& sets);

    // For the alarms. Returns the last whole count; nothing: this node is not in charge, or has not
    // finished one. Effect: begins the next count if it is due, or if the clock has jumped.
    const std::optional<alarms::CertificatesByProduct>& look(bool in_charge);
    [[nodiscard]] const std::string& metrics() const { return metrics_; }

private:
    struct Count {
        std::size_t sets = 0;  // when it began
        std::size_t set_at = 0;
        std::string after{};
        std::uint64_t examined = 0;
        alarms::CertificatesByProduct so_far{};
    };

    void read();
    void take(const Called<shadow::SearchSlice>& slice);

    io::Loop& loop_;
    node::Node& node_;
    const registry::Directory& directory_;
    SetClient& sets_;
    api::RecordClient records_;
    io::Timer timer_;
    std::optional<Count> count_;  // under way
    std::uint64_t reads_ = 0;     // Only the answer to the last one is taken.
    MonoMs next_count_at_ = 0;
    std::int64_t clock_ahead_ms_ = 0;  // of the loop's time, when the last count began
    std::optional<alarms::CertificatesByProduct> counted_;
    std::string metrics_;
};

}  // namespace causeway::usage
