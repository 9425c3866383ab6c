// What the commands for devices' certificates share: how an operator names a certificate, and the
// words for a bar. Main thread.
#pragma once

#include <string>

#include "certs/issuer.h"
#include "core/base/result.h"

namespace causeway::root {

// For an option. Effect: hexadecimal digits lose their colons and capitals, which openssl prints.
// Returns what is wrong; empty: nothing.
std::string to_plain_hex(std::string& text);
// For the option --reason. Returns what is wrong; empty: nothing.
std::string check_revocation_reason(const std::string& word);

// Returns the first certificate of a file in PEM or DER. An error names the file.
Result<certs::CertificateFacts> read_certificate_file(const std::string& path);
// The same, but the text may be a SHA-256 fingerprint, and then only that is known.
Result<certs::CertificateFacts> read_file_or_fingerprint(const std::string& text);

// Tells that the device PRODUCT/DEVICE is barred, and how to lift the bar.
std::string barred_sentence(const std::string& key);

}  // namespace causeway::root
