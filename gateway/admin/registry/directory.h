// What the control group's documents say of products, bans and tokens, read once for the whole node
// and handed to every gateway loop, each of which has a registry of its own (loop_registry.h).
//
// Made, used and destroyed on the admin loop's thread, where the node tells of changes. Registries
// live on their own loops, which must exist while update() is called.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "cluster/control/model.h"
#include "core/io/loop.h"
#include "core/keyring/keyring.h"
#include "core/message/records.h"
#include "gateway/access/auth/registry.h"
#include "gateway/access/tokens/token.h"

namespace causeway::registry {

inline constexpr std::string_view kProductDocuments = "product";

class LoopRegistry;

class Directory {
public:
    Directory() = default;
    // `keys` opens the records of devices, and must outlive all registries.
    explicit Directory(const keyring::Keyring& keys) : keys_(&keys) {}

    // Effect: takes the documents over; every registry is told if the catalogue has
    // changed. Returns a line for each that this version cannot read: it counts as absent.
    std::vector<std::string> update(const std::shared_ptr<const control::Documents>& documents);

    // Effect: the catalogue has this format level from now on, and every registry is told.
    void set_level(std::uint32_t level);
    [[nodiscard]] std::uint32_t level() const { return level_; }

    // Effect: every catalogue is provisional until the result is called. Call it before the first
    // update().
    [[nodiscard]] io::Task make_provisional();
    // Any thread.
    [[nodiscard]] bool is_provisional() const { return provisional_; }

    // A gateway loop's registry. Call on that loop's thread or before it runs, while update() does
    // not run; it must be destroyed before `records`.
    std::unique_ptr<auth::Registry> make(io::Loop& loop, Records& records);

    // Null before the first update().
    [[nodiscard]] std::shared_ptr<const control::Documents> documents() const { return documents_; }
    [[nodiscard]] std::shared_ptr<const auth::Catalogue> catalogue() const { return catalogue_; }
    [[nodiscard]] const access::Tokens& tokens() const { return *tokens_; }
    // Of the documents of all tokens, also of those that have ended.
    [[nodiscard]] std::size_t token_bytes() const { return token_bytes_; }
    // Any thread. A token that update() has taken away is in none that is got afterwards. Null
    // before the first update(), and while is_provisional().
    [[nodiscard]] std::shared_ptr<const access::Tokens> shared_tokens() const {
        const std::lock_guard lock(mutex_);
        return provisional_ ? nullptr : shared_tokens_;
    }
    // Any thread. An empty one before the first update().
    [[nodiscard]] std::shared_ptr<const auth::Catalogue> shared_catalogue() const {
        const std::lock_guard lock(mutex_);
        return catalogue_ != nullptr ? catalogue_ : std::make_shared<auth::Catalogue>();
    }
    // Any thread.
    [[nodiscard]] shadow::Features features_of(std::string_view product) const {
        return shared_catalogue()->features_of(product);
    }

private:
    struct Read {
        std::uint64_t revision = 0;
        std::shared_ptr<const auth::Product> product;  // null: this version cannot read it
    };
    struct Listener {
        io::Loop* loop = nullptr;
        std::weak_ptr<LoopRegistry*> registry;
    };

    void hand_out(std::shared_ptr<auth::Catalogue> catalogue);
    // `why`: filled when the document was read and could not be; told once.
    [[nodiscard]] Read read_product(const control::Document& document, std::string& why) const;
    // Effect: brings the tokens from `before` to documents_, which differ in the keys `changed`.
    void read_tokens(const control::Documents& before,
                     const std::vector<control::Documents::key_type>& changed,
                     std::vector<std::string>& problems);

    const keyring::Keyring* keys_ = nullptr;
    std::shared_ptr<const control::Documents> documents_;
    std::shared_ptr<const auth::Catalogue> catalogue_;
    std::shared_ptr<const access::Tokens> tokens_ = std::make_shared<access::Tokens>();
    std::size_t token_bytes_ = 0;
    mutable std::mutex mutex_;  // of the next, and of changing catalogue_
    std::shared_ptr<const access::Tokens> shared_tokens_;
    std::map<std::string, Read> products_;  // unchanged ones are not read again
    std::vector<Listener> listeners_;
    std::uint32_t level_ = kLevel;
    std::atomic<bool> provisional_ = false;
};

}  // namespace causeway::registry
