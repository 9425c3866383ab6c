#include "gateway/admin/registry/directory.h"

#include <algorithm>

#include "core/base/concat.h"
#include "gateway/admin/registry/ban.h"
#include "gateway/admin/registry/certificate_documents.h"
#include "gateway/admin/registry/loop_registry.h"

namespace causeway::registry {
namespace {

bool is_of_catalogue(const control::Documents::key_type& key) {
    const std::string& kind = key.first;
    return kind == kProductDocuments || kind == kBanDocuments || kind == auth::kQuotaDocuments ||
           kind == kIssuerDocuments;
}

// `known` was made of the documents `before`, and may be null.
Result<std::shared_ptr<const auth::Quota>> read_quota(const auth::Catalogue* known,
                                                      const control::Documents& before,
                                                      const control::Document& document) {
    const auto old = before.find({document.kind, document.name});
    if (known != nullptr && old != before.end() && old->second.revision == document.revision &&
        known->quotas.contains(document.name)) {
        return known->quotas.at(document.name);
    }
    return auth::parse_quota(document.text).map([](auth::Quota quota) {
        return std::make_shared<const auth::Quota>(std::move(quota));
    });
}

}  // namespace

Directory::Read Directory::read_product(const control::Document& document, std::string& why) const {
    const auto known = products_.find(document.name);
    if (known != products_.end() && known->second.revision == document.revision) {
        return known->second;
    }
    auto product = auth::parse_product(document.text);
    if (!product) {
        why = product.error().message;
        return {document.revision, nullptr};
    }
    return {document.revision, std::make_shared<const auth::Product>(std::move(*product))};
}

void Directory::read_tokens(const control::Documents& before,
                            const std::vector<control::Documents::key_type>& changed,
                            std::vector<std::string>& problems) {
    std::shared_ptr<access::Tokens> tokens;
    for (const auto& key : changed) {
        if (key.first != access::kTokenDocuments) {
            continue;
        }
        tokens = tokens != nullptr ? tokens : std::make_shared<access::Tokens>(*tokens_);
        tokens->erase(key.second);
        token_bytes_ -= before.contains(key) ? before.at(key).text.size() : 0;
        if (!documents_->contains(key)) {
            continue;
        }
        const std::string& text = documents_->at(key).text;
        token_bytes_ += text.size();
        if (auto token = access::parse_token(text)) {
            tokens->add(std::move(*token));
        } else {
            problems.push_back(concat(key.first, " ", key.second, ": ", token.error().message));
        }
    }
    if (tokens != nullptr) {
        tokens_ = std::move(tokens);
    }
    const std::lock_guard lock(mutex_);
    shared_tokens_ = tokens_;
}

std::vector<std::string> Directory::update(
    const std::shared_ptr<const control::Documents>& documents) {
    const auto before = documents_ != nullptr ? documents_ : std::make_shared<control::Documents>();
    const auto changed = documents->keys_changed_since(*before);
    documents_ = documents;
    std::vector<std::string> problems;
    read_tokens(*before, changed, problems);
    // A new catalogue can have every connection checked again.
    if (catalogue_ != nullptr && std::ranges::none_of(changed, is_of_catalogue)) {
        return problems;
    }
    auto catalogue = std::make_shared<auth::Catalogue>();
    std::map<std::string, Read> products;
    for (const auto& [key, document] : *documents) {
        const auto& [kind, name] = key;
        const auto refuse = [&problems, &named = key](const std::string& why) {
            problems.push_back(named.first + " " + named.second + ": " + why);
        };
        if (kind == kProductDocuments) {
            std::string why;
            Read read = read_product(document, why);
            if (read.product) {
                catalogue->add(read.product);
            } else if (!why.empty()) {
                refuse(why);
            }
            products.emplace(name, std::move(read));
        } else if (kind == kBanDocuments) {
            if (auto ban = parse_ban(document.text)) {
                catalogue->bans.insert(std::move(ban->ban));
            } else {
                refuse(ban.error().message);
            }
        } else if (kind == auth::kQuotaDocuments) {
            if (auto quota = read_quota(catalogue_.get(), *before, document)) {
                catalogue->quotas.emplace((*quota)->owner, *quota);
            } else {
                refuse(quota.error().message);
            }
        }
    }
    catalogue->issuer = issuer_book_of(*documents).current;
    products_ = std::move(products);
    hand_out(std::move(catalogue));
    return problems;
}

void Directory::set_level(std::uint32_t level) {
    level_ = level;
    if (catalogue_ != nullptr) {
        hand_out(std::make_shared<auth::Catalogue>(*catalogue_));
    }
}

io::Task Directory::make_provisional() {
    provisional_ = true;
    return [this] {
        provisional_ = false;
        set_level(level_);  // Hands the catalogue out anew.
    };
}

void Directory::hand_out(std::shared_ptr<auth::Catalogue> catalogue) {
    catalogue->level = level_;
    catalogue->is_provisional = provisional_;
    {
        const std::lock_guard lock(mutex_);
        catalogue_ = std::move(catalogue);
    }
    for (const Listener& listener : listeners_) {
        listener.loop->post([weak = listener.registry, catalogue = catalogue_] {
            if (const auto registry = weak.lock()) {
                (*registry)->set_catalogue(catalogue);
            }
        });
    }
}

std::unique_ptr<auth::Registry> Directory::make(io::Loop& loop, Records& records) {
    auto made = std::make_unique<LoopRegistry>(loop, records, LoopRegistryOptions{.keys = keys_});
    listeners_.push_back({&loop, made->handle()});
    made->set_catalogue(catalogue_);
    return made;
}

}  // namespace causeway::registry
