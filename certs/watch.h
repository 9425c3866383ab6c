// Files that are read again when they change: whether they did, and what will end soon in them.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace causeway::certs {

// Dates, sizes and inodes as one text: another one when a file was written or replaced. Reads no
// contents.
std::string stamps_of(std::span<const std::string> files);
// Of what is in them; a file that cannot be read counts as one with nothing like the others.
std::uint64_t hash_of(std::span<const std::string> files);
// Where `causeway cert` keeps the revocation list of a CA file: ca.crl for ca.crt.
std::string list_beside(const std::string& ca);
// Why libcurl, which reads only PEM, could not use this file of CAs.
Result<> check_pem_authorities(const std::string& path);
// A line for each certificate in them that has ended or will within `days`. `now_s`: seconds since
// 1970.
std::vector<std::string> ending_within(std::span<const std::string> files, std::int64_t now_s,
                                       int days);

// When the first certificate of these chains ends, in seconds since 1970; the largest number: there
// is none. Of those that have ended only the first of a chain and its issuer count.
std::int64_t first_end_s(std::span<const std::string> files);

}  // namespace causeway::certs
