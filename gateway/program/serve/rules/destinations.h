// The destinations that this program has. Any thread.
#pragma once

#include <memory>

#include "rules/destination/destination.h"

namespace causeway::root {

// A rules::MakeDestination.
std::unique_ptr<rules::Destination> make_destination(const rules::DestinationOptions& options);

}  // namespace causeway::root
