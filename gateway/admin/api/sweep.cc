#include "gateway/admin/api/sweep.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "gateway/admin/registry/ban.h"
#include "gateway/http/system.h"

namespace causeway::api {

std::vector<control::DeleteDocument> documents_to_sweep(const registry::Directory& directory,
                                                        std::uint64_t now_s,
                                                        std::string_view user) {
    constexpr std::size_t kAtOnceMax = 64;
    using Latest = std::multimap<std::uint64_t, const control::Document*, std::greater<>>;
    std::vector<control::DeleteDocument> going;
    const auto drop = [&going](const control::Document& document) {
        if (going.size() < kAtOnceMax) {
            going.push_back({document.kind, document.name, document.revision});
        }
    };
    const control::Documents& all = *directory.documents();
    Latest ended;
    Latest of_user;
    for (const auto& [id, token] : directory.tokens().all()) {
        const bool has_ended = token.expires_s != 0 && token.expires_s <= now_s;
        if (!has_ended && (user.empty() || token.user != user)) {
            continue;
        }
        const auto found = all.find({std::string(access::kTokenDocuments), id});
        if (found == all.end()) {
            continue;
        }
        const control::Document& document = found->second;
        if (!has_ended) {
            of_user.emplace(document.revision, &document);
        } else if (token.user.empty()) {
            ended.emplace(token.expires_s, &document);
        } else {
            drop(document);
        }
    }
    for (const auth::Ban& ban : directory.catalogue()->bans) {
        const auto found =
            ban.until_s != 0 && ban.until_s <= now_s
                ? all.find({std::string(registry::kBanDocuments), registry::name_of(ban)})
                : all.end();
        if (found != all.end()) {
            ended.emplace(ban.until_s, &found->second);
        }
    }
    std::size_t count = 0;
    for (const auto& one : of_user) {
        if (++count >= kSignInsOfUserMax) {
            drop(*one.second);
        }
    }
    count = 0;
    std::size_t bytes = 0;
    for (const auto& one : ended) {
        bytes += one.second->text.size();
        if (++count > kEndedDocumentsMax || bytes > kEndedDocumentsBytesMax) {
            drop(*one.second);
        }
    }
    return going;
}

void sweep(io::Loop& loop, node::Node& node, const registry::Directory& directory,
           std::string_view user) {
    for (control::DeleteDocument& one : documents_to_sweep(directory, now_s(), user)) {
        node.propose(loop, std::move(one), [](const node::Answer&) {});
    }
}

}  // namespace causeway::api
