// Warnings about TLS settings and files that load, but cannot do what they seem to. Each function
// appends one line per finding, with its remedy. They are no errors, because the rest of the
// listener still serves. Internal to the module; called on the admin loop, and reads files.
#pragma once

#include <string>
#include <vector>

#include "certs/trust.h"

namespace causeway::certs {

// Warns of cipher suites that no handshake can use, certificates that no client gets or accepts,
// and client certificate rules that check or admit nobody. `config` and `shown` made `context`.
void append_doubts(SSL_CTX* context, const ServerTlsConfig& config, const Shown& shown,
                   std::vector<std::string>& lines);

// Warns of a node certificate that nodes with the same CA file would refuse.
void append_doubts(SSL_CTX* context, const PeerTlsConfig& config, const Shown& shown,
                   std::vector<std::string>& lines);

// Warns of revocation lists of the context's CAs that lie in the folder of the file `ca`, but are
// not in force because `named` lacks them. A copy of a list in force gives no warning.
void append_unnamed_lists(SSL_CTX* context, const std::string& ca,
                          const std::vector<std::string>& named, std::vector<std::string>& lines);

}  // namespace causeway::certs
