#pragma once

#include <memory>

#include "rules/destination/destination.h"

namespace causeway::bridge {

std::unique_ptr<rules::Destination> make_outgoing(const rules::DestinationOptions& options);

}  // namespace causeway::bridge
