#include "gateway/admin/api/documents/sweep.h"

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "gateway/admin/registry/ban.h"
#include "gateway/http/system.h"

namespace causeway::api {
namespace {

using LatestFirst = std::multimap<std::uint64_t, const control::Document*, std::greater<>>;

struct Candidates {
    LatestFirst ended;           // by their ends
    LatestFirst ended_sign_ins;  // the same
    LatestFirst of_user;         // by their revisions
};

Candidates candidates_of(const registry::Directory& directory, std::uint64_t now_s,
                         std::string_view user) {
    const control::Documents& all = *directory.documents();
    Candidates found;
    const auto add = [&all](LatestFirst& to, std::string_view kind, const std::string& name,
                            std::uint64_t end_s) {
        if (const auto held = all.find({std::string(kind), name}); held != all.end()) {
            to.emplace(end_s != 0 ? end_s : held->second.revision, &held->second);
        }
    };
    for (const auto& [id, held] : directory.tokens().all()) {
        const access::Token& token = *held;
        if (token.expires_s != 0 && token.expires_s <= now_s) {
            add(token.user.empty() ? found.ended : found.ended_sign_ins, access::kTokenDocuments,
                id, token.expires_s);
        } else if (!user.empty() && token.user == user) {
            add(found.of_user, access::kTokenDocuments, id, 0);
        }
    }
    for (const auth::Ban& ban : directory.catalogue()->bans) {
        if (ban.until_s != 0 && ban.until_s <= now_s) {
            add(found.ended, registry::kBanDocuments, registry::name_of(ban), ban.until_s);
        }
    }
    return found;
}

}  // namespace

std::vector<control::DeleteDocument> documents_to_sweep(const registry::Directory& directory,
                                                        std::uint64_t now_s,
                                                        std::string_view user) {
    constexpr std::size_t kAtOnceMax = 64;
    std::vector<control::DeleteDocument> going;
    const auto keep_only = [&going](const LatestFirst& some, std::size_t count_max) {
        std::size_t count = 0;
        std::size_t bytes = 0;
        for (const auto& one : some) {
            const control::Document& document = *one.second;
            bytes += document.text.size();
            if ((++count > count_max || bytes > kEndedDocumentsBytesMax) &&
                going.size() < kAtOnceMax) {
                going.push_back({document.kind, document.name, document.revision});
            }
        }
    };
    const Candidates candidates = candidates_of(directory, now_s, user);
    keep_only(candidates.of_user, kSignInsOfUserMax - 1);
    keep_only(candidates.ended, kEndedDocumentsMax);
    keep_only(candidates.ended_sign_ins, 0);
    return going;
}

void sweep(io::Loop& loop, node::Node& node, const registry::Directory& directory,
           std::string_view user) {
    for (control::DeleteDocument& one : documents_to_sweep(directory, now_s(), user)) {
        node.propose(loop, std::move(one), [](const node::Answer&) {});
    }
}

}  // namespace causeway::api
