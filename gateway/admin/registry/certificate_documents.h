// The control group's documents about certificates: the book of issuers, and single certificates of
// other CAs that an operator has revoked (docs/formats/control.md). Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "certs/cluster_trust.h"
#include "certs/issuer.h"
#include "cluster/control/documents.h"
#include "gateway/access/auth/enrolled.h"

namespace causeway::registry {

inline constexpr std::string_view kIssuerDocuments = "issuers";
inline constexpr std::string_view kIssuerBookName = "book";
// Such a document is named by the certificate's fingerprint.
inline constexpr std::string_view kRevocationDocuments = "revoked";

struct IssuerBook {
    struct Entry {
        certs::IssuerFacts facts;
        bool has_signed = false;  // It is, or was, the current one.
        bool retired = false;
    };

    std::vector<Entry> issuers;  // in the order in which nodes have announced them
    auth::CurrentIssuer current;
    std::uint64_t revision = 0;  // of its document; 0: there is none

    // Null: the book has no such issuer.
    [[nodiscard]] Entry* find(std::string_view id);
};

[[nodiscard]] IssuerBook issuer_book_of(const control::Documents& documents);
[[nodiscard]] std::string to_json(const IssuerBook& book);

[[nodiscard]] certs::ClusterTrust cluster_trust_of(const control::Documents& documents);

}  // namespace causeway::registry
