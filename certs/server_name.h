// The name by which clients can reach a server and accept its certificate. Reads a file.
#pragma once

#include <string>

namespace causeway::certs {

// Returns `wanted` if the first certificate of the PEM file is valid for that name or address, else
// its first name or address that is no wildcard. Without one, or without the file: `wanted`.
[[nodiscard]] std::string certified_name(const std::string& file, const std::string& wanted);

}  // namespace causeway::certs
