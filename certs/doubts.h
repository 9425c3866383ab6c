// Settings and files that a context takes, and that cannot do what they seem to. Each function
// appends a line for each, with its remedy. They are warnings, because the rest of a listener
// serves all the same. Internal to the module; called on the admin loop, and reads files.
#pragma once

#include <string>
#include <vector>

#include "certs/trust.h"

namespace causeway::certs {

// Suites that no handshake can end with, certificates that no client gets or takes, and rules for
// clients' certificates that check nobody or admit nobody. `context` was made of the other two.
void append_doubts(SSL_CTX* context, const ServerTlsConfig& config, const Shown& shown,
                   std::vector<std::string>& lines);

// A node's certificate that nodes with the same CA file refuse.
void append_doubts(SSL_CTX* context, const PeerTlsConfig& config, const Shown& shown,
                   std::vector<std::string>& lines);

// Revocation lists of the context's CAs that lie in the folder of the file `ca`, and do not count
// because they are not among `named`. A copy of what counts is none.
void append_unnamed_lists(SSL_CTX* context, const std::string& ca,
                          const std::vector<std::string>& named, std::vector<std::string>& lines);

}  // namespace causeway::certs
