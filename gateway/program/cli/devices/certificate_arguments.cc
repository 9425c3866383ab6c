#include "gateway/program/cli/devices/certificate_arguments.h"

#include <cctype>
#include <utility>

#include "certs/files.h"

namespace causeway::root {

std::string to_plain_hex(std::string& text) {
    std::erase(text, ':');
    for (char& digit : text) {
        digit = static_cast<char>(std::tolower(static_cast<unsigned char>(digit)));
    }
    const bool good = !text.empty() && text.find_first_not_of("0123456789abcdef") == text.npos;
    return good ? "" : "expected hexadecimal digits";
}

std::string check_revocation_reason(const std::string& word) {
    return certs::is_revocation_reason(word)
               ? ""
               : "expected a reason of RFC 5280, such as keyCompromise, superseded, "
                 "cessationOfOperation or unspecified";
}

Result<certs::CertificateFacts> read_certificate_file(const std::string& path) {
    return certs::read_file(path, "certificate", {.text = false})
        .and_then([&path](const std::string& bytes) {
            auto facts = certs::describe_certificate(bytes);
            return facts ? std::move(facts) : fail(path + ": " + facts.error().message);
        });
}

Result<certs::CertificateFacts> read_file_or_fingerprint(const std::string& text) {
    constexpr std::size_t kFingerprintDigits = 64;
    certs::CertificateFacts named;
    named.fingerprint = text;
    if (to_plain_hex(named.fingerprint).empty() && named.fingerprint.size() == kFingerprintDigits) {
        return named;
    }
    return read_certificate_file(text);
}

std::string barred_sentence(const std::string& key) {
    return "It is barred from enrolling and registering, until: causeway device allow " + key;
}

}  // namespace causeway::root
