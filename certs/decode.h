// Finds the certificates or revocation lists in the bytes of a file, as CAs and people save them:
// PEM, DER, and both behind one another. Pure. Internal to the module.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace causeway::certs {

enum class ObjectKind : std::uint8_t { kCertificate, kRevocationList };

struct EncodedObject {
    std::string der;
    std::string place;  // "line 7" in a file of text so far, else "byte 512"
    bool was_pem = false;
};

// Returns the objects of one kind in the order of the file, at least one. Text between them is
// skipped, and so are keys and objects of the other kind. Anything else is an error, which names
// its place and, for a format that is known, the command that converts the file `path`. An error
// continues the sentence "FILE ".
Result<std::vector<EncodedObject>> decode_objects(std::string bytes, ObjectKind kind,
                                                  const std::string& path);

// Why these bytes are no private key that we can use, with the command that converts the file.
// Continues the sentence "FILE ".
std::string why_no_key(const std::string& bytes, const std::string& path);

}  // namespace causeway::certs
