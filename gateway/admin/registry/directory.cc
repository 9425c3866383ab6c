#include "gateway/admin/registry/directory.h"

#include "gateway/admin/registry/ban.h"
#include "gateway/admin/registry/loop_registry.h"

namespace causeway::registry {
namespace {

// No two documents ever have the same revision.
std::vector<std::uint64_t> revisions_read(const control::Documents& documents) {
    std::vector<std::uint64_t> revisions;
    for (const auto& [key, document] : documents) {
        if (key.first == kProductDocuments || key.first == kBanDocuments ||
            key.first == access::kTokenDocuments) {
            revisions.push_back(document.revision);
        }
    }
    return revisions;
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

const access::Token* Directory::unchanged_token(const control::Document& document) const {
    const auto known = tokens_->all().find(document.name);
    if (known == tokens_->all().end()) {
        return nullptr;
    }
    const auto before = documents_->find({document.kind, document.name});
    return before != documents_->end() && before->second.revision == document.revision
               ? &known->second
               : nullptr;
}

std::vector<std::string> Directory::update(
    const std::shared_ptr<const control::Documents>& documents) {
    if (documents_ && revisions_read(*documents_) == revisions_read(*documents)) {
        documents_ = documents;
        return {};
    }
    std::vector<std::string> problems;
    auto catalogue = std::make_shared<auth::Catalogue>();
    access::Tokens tokens;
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
                catalogue->products.emplace(name, read.product);
            } else if (!why.empty()) {
                refuse(why);
            }
            products.emplace(name, std::move(read));
        } else if (kind == kBanDocuments) {
            if (auto ban = parse_ban(document.text)) {
                catalogue->bans.push_back(std::move(ban->ban));
            } else {
                refuse(ban.error().message);
            }
        } else if (kind == access::kTokenDocuments) {
            if (const access::Token* known = unchanged_token(document)) {
                tokens.add(*known);
            } else if (auto token = access::parse_token(document.text)) {
                tokens.add(std::move(*token));
            } else {
                refuse(token.error().message);
            }
        }
    }
    documents_ = documents;
    tokens_ = std::make_shared<const access::Tokens>(std::move(tokens));
    {
        const std::lock_guard lock(mutex_);
        shared_tokens_ = tokens_;
    }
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

void Directory::hand_out(std::shared_ptr<auth::Catalogue> catalogue) {
    catalogue->level = level_;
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
