#pragma once

#include <memory>

#include "rules/destination/destination.h"

namespace causeway::rules {

std::unique_ptr<Destination> make_kafka(const DestinationOptions& options);

}  // namespace causeway::rules
