// Who may read a file with a secret: the one rule for keys, pre-shared keys, tokens and their like.
// Pure; any thread.
#pragma once

#include <cstdint>
#include <string>

namespace causeway {

// Returns the fault in the file's permissions and its remedy, in one line; empty if there is none.
// As for PostgreSQL's keys, only the owner may have access, but root's file may be readable by its
// group (0640 or less), as secret stores mount it. `mode` and `owner`: st_mode and st_uid.
[[nodiscard]] std::string secret_file_fault(const std::string& path, std::uint32_t mode,
                                            std::uint32_t owner);

}  // namespace causeway
