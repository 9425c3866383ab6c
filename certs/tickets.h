// Session tickets: their keys, which several nodes may derive from a secret they share, and for how
// long a client resumes by them. Internal to the module.
#pragma once

#include <string>
#include <string_view>

#include "certs/context.h"
#include "certs/openssl.h"
#include "core/base/result.h"

namespace causeway::certs {

// What the file holds, without line ends behind it: 32 bytes or more. An error if others may read
// it.
Result<std::string> read_ticket_secret(const std::string& path);
// HKDF-SHA-256 of RFC 5869 without salt. Another `purpose` is another set of keys, and tells
// nothing of the first.
TicketKeys derive_ticket_keys(std::string_view secret, std::string_view purpose);

// Effect: of the tickets of a server context those are good whose client has made a full handshake
// within 12 hours, by this or an earlier ticket, and whose certificate has not ended, is not
// revoked and has an issuer that the context knows; others begin a full handshake. A session that
// bears other data (SSL_SESSION_set1_ticket_appdata) is not resumed, unless that is the SHA-256 of
// a pre-shared key, which core/io/tls_psk.h checks. The context gets ticket keys of its own, and
// issues no ticket to a client whose hello shows that it cannot use one.
void limit_resumption(SslContext* context);
// See ClientCertificate::stop_resuming().
void refuse_tickets_of(SslContext* context, const Fingerprint& certificate);

}  // namespace causeway::certs
