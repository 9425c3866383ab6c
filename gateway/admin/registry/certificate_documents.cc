#include "gateway/admin/registry/certificate_documents.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

namespace causeway::registry {

IssuerBook::Entry* IssuerBook::find(std::string_view id) {
    const auto found =
        std::ranges::find_if(issuers, [id](const Entry& one) { return one.facts.id == id; });
    return found == issuers.end() ? nullptr : &*found;
}

IssuerBook issuer_book_of(const control::Documents& documents) {
    const auto found =
        documents.find({std::string(kIssuerDocuments), std::string(kIssuerBookName)});
    IssuerBook book;
    if (found == documents.end()) {
        return book;
    }
    book.revision = found->second.revision;
    try {
        const auto json = nlohmann::json::parse(found->second.text);
        book.current = {json.at("current"), json.at("since_s"), json.at("move_days")};
        for (const nlohmann::json& one : json.at("issuers")) {
            book.issuers.push_back(
                {{one.at("id"), one.at("subject"), one.at("ends_s"), one.at("chain")},
                 one.at("has_signed"),
                 one.at("retired")});
        }
    } catch (const nlohmann::json::exception&) {
        return {{}, {}, book.revision};  // Only to_json() writes it. Nodes announce theirs again.
    }
    return book;
}

std::string to_json(const IssuerBook& book) {
    nlohmann::json issuers = nlohmann::json::array();
    for (const IssuerBook::Entry& one : book.issuers) {
        issuers.push_back({{"id", one.facts.id},
                           {"subject", one.facts.subject},
                           {"ends_s", one.facts.ends_s},
                           {"chain", one.facts.chain_pem},
                           {"has_signed", one.has_signed},
                           {"retired", one.retired}});
    }
    const nlohmann::json json{{"current", book.current.id},
                              {"since_s", book.current.since_s},
                              {"move_days", book.current.move_days},
                              {"issuers", std::move(issuers)}};
    return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

certs::ClusterTrust cluster_trust_of(const control::Documents& documents) {
    certs::ClusterTrust trust;
    for (IssuerBook::Entry& one : issuer_book_of(documents).issuers) {
        trust.issuers.push_back({std::move(one.facts.chain_pem), one.retired});
    }
    for (auto one = documents.lower_bound({std::string(kRevocationDocuments), {}});
         one != documents.end() && one->first.first == kRevocationDocuments; ++one) {
        trust.revoked.push_back(one->first.second);
    }
    return trust;
}

}  // namespace causeway::registry
