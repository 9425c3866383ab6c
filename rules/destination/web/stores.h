// The destinations that are reached by HTTP. Source: docs/rules/{influxdb,s3}.md.
#pragma once

#include <memory>

#include "rules/destination/destination.h"

namespace causeway::rules {

// Also for VictoriaMetrics and other servers that take the line protocol.
std::unique_ptr<Destination> make_influxdb(const DestinationOptions& options);
std::unique_ptr<Destination> make_s3(const DestinationOptions& options);

}  // namespace causeway::rules
