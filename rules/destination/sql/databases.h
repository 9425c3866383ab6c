// The destinations of the sinks "postgres" and "mysql". Source: docs/rules/sinks.md.
#pragma once

#include <memory>

#include "rules/destination/destination.h"

namespace causeway::rules {

std::unique_ptr<Destination> make_postgres(const DestinationOptions& options);
std::unique_ptr<Destination> make_mysql(const DestinationOptions& options);

}  // namespace causeway::rules
