// What clients need to accept a server's certificate: its name and its root CA. Reads files.
#pragma once

#include <string>
#include <vector>

namespace causeway::certs {

// Returns `wanted` if the first certificate of the PEM file is valid for that name or address, else
// its first name or address that is no wildcard. Without one, or without the file: `wanted`.
[[nodiscard]] std::string certified_name(const std::string& file, const std::string& wanted);

// Returns the self-signed certificate at the top of the chain in `file`, as PEM. It is looked for
// in that file and in `ca_files`. The result is empty if none of those that can be read has it.
[[nodiscard]] std::string root_authority_pem(const std::string& file,
                                             const std::vector<std::string>& ca_files);

}  // namespace causeway::certs
