// A folder of certificates and keys, encrypted with a passphrase: scrypt and AES-256-GCM
// (docs/formats/backup.md, "Parts"). Each call takes 128 MiB and some tenths of a second.
#pragma once

#include <string>
#include <string_view>

#include "gateway/admin/backup/files.h"

namespace causeway::backup {

Result<std::string> seal(const Texts& files, std::string_view passphrase);
// Error: the passphrase is wrong, or the bytes were changed.
Result<Texts> unseal(std::string_view sealed, std::string_view passphrase);

}  // namespace causeway::backup
