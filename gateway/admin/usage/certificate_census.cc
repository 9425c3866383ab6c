#include "gateway/admin/usage/certificate_census.h"

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/message/seen.h"
#include "gateway/admin/api/devices/certificate_end.h"

namespace causeway::usage {
namespace {

constexpr std::uint64_t kCensusDayS = 86'400;
constexpr std::uint64_t kCensusMonthS = 30 * kCensusDayS;
// The end of a connection is reported a little after the end of its certificate.
constexpr std::uint64_t kSeenAfterEndS = 3'600;

constexpr MonoMs kCensusPauseMs = 50;
constexpr MonoMs kCensusRetryMs = 2'000;
constexpr MonoMs kCensusRestPerDeviceMs = 5;
constexpr MonoMs kCensusRestMaxMs = 3'600'000;
constexpr std::int64_t kCensusClockJumpMs = 60'000;

}  // namespace

void count_certificate(const shadow::ExaminedDevice& examined, const auth::Catalogue& catalogue,
                       std::uint64_t now_s, alarms::CertificatesByProduct& counts) {
    const auto device = auth::decode_device(examined.record.key, examined.record.value);
    if (!device || !device->enabled) {
        return;
    }
    const auto ends_s = api::certificate_end_of(examined, *device);
    const auto product = catalogue.product(device->product);
    if (!ends_s || product == nullptr || !product->enabled) {
        return;
    }
    const auth::IssuedCertificate* issued = device->enrolled.in_use();
    const std::uint64_t life_s = issued != nullptr ? issued->ends_s - issued->begins_s
                                                   : product->enrolment.days * kCensusDayS;
    const std::uint64_t notice_s = std::min(life_s / 10, kCensusMonthS);
    alarms::DeviceCertificates& of = counts[device->product];
    if (*ends_s > now_s + notice_s) {
        ++of.valid;
    } else if (*ends_s > now_s) {
        ++of.ending;
        of.urgent += *ends_s <= now_s + notice_s / 10 ? 1 : 0;
        of.first_end_s = std::min(of.first_end_s, static_cast<std::int64_t>(*ends_s));
    } else if (*ends_s + kCensusMonthS < now_s || *ends_s + kSeenAfterEndS < examined.last_seen_s) {
        ++of.lapsed;
    } else {
        ++of.ended;
    }
}

std::string certificate_metrics(const alarms::CertificatesByProduct& counts) {
    using Row = std::pair<std::string, alarms::DeviceCertificates>;
    std::vector<Row> rows(counts.begin(), counts.end());
    std::ranges::stable_sort(rows, std::ranges::greater(),
                             [](const Row& row) { return row.second.ending + row.second.ended; });
    for (; rows.size() > kCertificateSeriesMax + 1; rows.pop_back()) {
        alarms::DeviceCertificates& sum = rows[kCertificateSeriesMax].second;
        const alarms::DeviceCertificates& last = rows.back().second;
        sum = {sum.valid + last.valid, sum.ending + last.ending, sum.ended + last.ended,
               sum.lapsed + last.lapsed};
        rows[kCertificateSeriesMax].first = "*";
    }
    std::string text =
        "# HELP causeway_device_certificates The enabled devices of a product by the state of "
        "their "
        "certificate, which is valid, ending (soon), ended (within 30 days) or lapsed (earlier, or "
        "the device logs in without it). Only the leader of the control group reports it. Beyond "
        "100 products, the rest are summed as *. Labels: product, state\n"
        "# TYPE causeway_device_certificates gauge\n";
    for (const auto& [product, of] : rows) {
        for (const auto& [state, devices] :
             {std::pair("valid", of.valid), std::pair("ending", of.ending),
              std::pair("ended", of.ended), std::pair("lapsed", of.lapsed)}) {
            append_all(text, "causeway_device_certificates{product=\"", product, "\",state=\"",
                       state, "\"} ", devices, "\n");
        }
    }
    return text;
}

CertificateCensus::CertificateCensus(io::Loop& loop, node::Node& node,
                                     const registry::Directory& directory, SetClient& sets)
    : loop_(loop),
      node_(node),
      directory_(directory),
      sets_(sets),
      timer_(loop, [this] { read(); }),
      metrics_(certificate_metrics({})) {
    records_.attach(&sets, &node.keys());
}

const std::optional<alarms::CertificatesByProduct>& CertificateCensus::look(bool in_charge) {
    const auto catalogue = directory_.shared_catalogue();
    if (!in_charge || catalogue == nullptr || catalogue->is_provisional ||
        catalogue->level < kLevelOfShownCertificates || sets_.submitter.elsewhere() != nullptr) {
        timer_.stop();
        ++reads_;
        count_.reset();
        counted_.reset();
        metrics_ = certificate_metrics({});
        next_count_at_ = 0;
        return counted_;
    }
    const auto clock_ahead_ms = static_cast<std::int64_t>(node_.clock().wall_ms() - loop_.now_ms());
    const bool clock_jumped = std::abs(clock_ahead_ms - clock_ahead_ms_) > kCensusClockJumpMs;
    if (catalogue->products.empty()) {
        counted_.emplace();
        metrics_ = certificate_metrics({});
    } else if (clock_jumped || (!count_ && loop_.now_ms() >= next_count_at_)) {
        clock_ahead_ms_ = clock_ahead_ms;
        count_ = Count{sets_.all().size()};
        timer_.stop();
        read();
    }
    return counted_;
}

void CertificateCensus::read() {
    if (!count_) {
        return;
    }
    records_.search(sets_.all()[count_->set_at],
                    {"", count_->after, shadow::kSliceDevicesMax, {}, {}},
                    [this, number = ++reads_](const Called<shadow::SearchSlice>& slice) {
                        if (number == reads_) {
                            take(slice);
                        }
                    });
}

void CertificateCensus::take(const Called<shadow::SearchSlice>& slice) {
    // Slices from before and after a split would have a device twice, or not at all.
    if (!count_ || count_->sets != sets_.all().size()) {
        count_.reset();
        return;
    }
    if (!slice) {
        timer_.start(kCensusRetryMs);
        return;
    }
    const auto catalogue = directory_.shared_catalogue();
    const std::uint64_t now_s = node_.clock().wall_ms() / 1000;
    for (const shadow::ExaminedDevice& device : slice->devices) {
        count_certificate(device, *catalogue, now_s, count_->so_far);
    }
    count_->examined += slice->devices.size();
    const bool has_more = slice->more && !slice->devices.empty();
    count_->after = has_more ? slice->devices.back().record.key : "";
    if (has_more || ++count_->set_at < count_->sets) {
        timer_.start(kCensusPauseMs);
        return;
    }
    next_count_at_ =
        loop_.now_ms() + std::min(count_->examined * kCensusRestPerDeviceMs, kCensusRestMaxMs);
    metrics_ = certificate_metrics(count_->so_far);
    counted_ = std::move(count_->so_far);
    count_.reset();
}

}  // namespace causeway::usage
