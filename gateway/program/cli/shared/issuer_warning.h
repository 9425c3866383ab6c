// For the commands that let devices enrol.
#pragma once

#include <string>

namespace causeway::root {

// Effect: if the hub at `api` has no issuer, stderr says that nobody can enrol. Nothing is said to
// a caller who may not list the issuers.
void warn_without_issuer(const std::string& api);

}  // namespace causeway::root
