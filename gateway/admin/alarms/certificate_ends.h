// The findings about what ends: the hub's own certificates, the CAs of its clients, their
// revocation lists, and the certificates of devices. For conditions.cc. Pure.
#pragma once

#include <vector>

#include "gateway/admin/alarms/conditions.h"

namespace causeway::alarms {

// The texts are not yet cut to their bounds.
[[nodiscard]] std::vector<Finding> certificate_findings_of(const Facts& facts,
                                                           const Options& options);

}  // namespace causeway::alarms
