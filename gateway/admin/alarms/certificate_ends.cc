#include "gateway/admin/alarms/certificate_ends.h"

#include <algorithm>
#include <string>

#include <absl/strings/str_cat.h>

#include "core/base/one_line.h"

namespace causeway::alarms {
namespace {

constexpr std::int64_t kSecondsOfADay = 86'400;
constexpr std::uint64_t kFleetNoticeDaysMin = 30;
constexpr std::size_t kCaInCauseMax = 64;

std::string end_text(std::int64_t left_s) {
    if (left_s <= 0) {
        return "has ended";
    }
    return left_s < kSecondsOfADay
               ? "ends within a day"
               : absl::StrCat("ends within ", left_s / kSecondsOfADay + 1, " days");
}

Severity severity_of_end(std::int64_t left_s) {
    return left_s < kSecondsOfADay ? Severity::kCritical : Severity::kWarning;
}

struct EndExamination {
    const Facts& facts;
    const Options& options;
    std::vector<Finding> found;

    // What a whole fleet depends on takes longer to replace than a certificate of the hub.
    [[nodiscard]] bool is_near(std::int64_t ends_s, bool of_fleet) const {
        const std::uint64_t days = of_fleet && options.certificate_days != 0
                                       ? std::max(options.certificate_days, kFleetNoticeDaysMin)
                                       : options.certificate_days;
        return ends_s <= facts.wall_s ||
               ends_s - facts.wall_s < static_cast<std::int64_t>(days) * kSecondsOfADay;
    }

    void own_certificate(const FilesState& state) {
        if (is_near(state.ends_s, state.part == "issuer")) {
            const std::int64_t left_s = state.ends_s - facts.wall_s;
            found.push_back({Kind::kCertificate, facts.node, state.part, severity_of_end(left_s),
                             absl::StrCat("The certificate for ", state.part, " on ", facts.node,
                                          " ", end_text(left_s), ".")});
        }
    }

    // One finding for the part, which names the first to end and counts the others.
    void trust(const std::string& part, const char* what, std::vector<TrustEnd> ends) {
        std::erase_if(ends, [this](const TrustEnd& one) {
            return facts.wall_s < one.late_from_s || !is_near(one.ends_s, true);
        });
        if (ends.empty()) {
            return;
        }
        const TrustEnd& first = ends.front();
        const std::int64_t left_s = first.ends_s - facts.wall_s;
        found.push_back(
            {Kind::kCertificate, facts.node, part,
             first.locks_out ? severity_of_end(left_s) : Severity::kWarning,
             absl::StrCat(what, first_words(first.ca, kCaInCauseMax), " in ", part, " on ",
                          facts.node, " ", end_text(left_s),
                          ends.size() == 1 ? "" : absl::StrCat(", the first of ", ends.size()),
                          first.locks_out ? "." : ". Its clients still get in.")});
    }

    // It is critical when a tenth of the product's devices is shut out, or about to be.
    void devices(const std::string& product, const DeviceCertificates& of) {
        if (of.ended + (options.certificate_days == 0 ? 0 : of.ending) == 0) {
            return;
        }
        const bool is_critical = (of.ended + of.urgent) * 10 >= of.valid + of.ending + of.ended;
        std::string cause = absl::StrCat("Of the certificates of the product ", product, ", ");
        if (of.ended != 0) {
            absl::StrAppend(&cause, of.ended, of.ended == 1 ? " has" : " have", " ended",
                            of.ending == 0 ? "." : " and ");
        }
        if (of.ending != 0) {
            absl::StrAppend(&cause, of.ending, of.ending == 1 ? " is" : " are",
                            " near the end. The next ", end_text(of.first_end_s - facts.wall_s),
                            ".");
        }
        found.push_back({Kind::kDeviceCertificates, "", product,
                         is_critical ? Severity::kCritical : Severity::kWarning, cause});
    }
};

}  // namespace

std::vector<Finding> certificate_findings_of(const Facts& facts, const Options& options) {
    EndExamination examine{facts, options, {}};
    for (const FilesState& state : facts.files) {
        if (state.authorities.empty() && state.lists.empty()) {
            examine.own_certificate(state);
        }
        examine.trust(state.part, "The CA ", state.authorities);
        examine.trust(state.part, "The revocation list of ", state.lists);
    }
    if (facts.usage.certificates) {
        for (const auto& [product, certificates] : *facts.usage.certificates) {
            examine.devices(product, certificates);
        }
    }
    return std::move(examine.found);
}

}  // namespace causeway::alarms
