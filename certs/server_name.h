// The name by which clients can reach a server and accept its certificate. Reads a file.
#pragma once

#include <string>

namespace causeway::certs {

// `wanted` if the first certificate of the PEM file is good for that name or address. Otherwise the
// first name or address in it that is no wildcard. Without one, or without the file, `wanted`.
[[nodiscard]] std::string certified_name(const std::string& file, const std::string& wanted);

}  // namespace causeway::certs
