#include "gateway/devices/session/shared_bodies.h"

#include <string>
#include <utility>

#include "core/base/hash.h"

namespace causeway::session {

struct SharedBodies::Body {
    Body(std::shared_ptr<Table> its_table, std::string_view source, std::uint64_t its_hash)
        : table(std::move(its_table)), hash(its_hash), bytes(source) {
        table->bytes += bytes.size();
    }
    ~Body() {
        table->bytes -= bytes.size();
        const auto listed = table->by_hash.find(hash);
        if (listed != table->by_hash.end() && listed->second.expired()) {
            table->by_hash.erase(listed);
        }
    }
    Body(const Body&) = delete;
    Body& operator=(const Body&) = delete;

    std::shared_ptr<Table> table;
    std::uint64_t hash;
    std::string bytes;
};

SharedBytes SharedBodies::intern(std::string_view body) {
    const std::shared_ptr<const Body> kept = find_or_make(body, hash64(body));
    return SharedBytes::owned_by(kept, kept->bytes);
}

SharedBytes SharedBodies::intern(const SharedBytes& body) {
    HashedBody& seen = hash_once(body);
    std::shared_ptr<const Body> kept = seen.kept.lock();
    if (kept == nullptr) {
        kept = find_or_make(body.view(), seen.hash);
        seen.kept = kept;
    }
    return SharedBytes::owned_by(kept, kept->bytes);
}

bool SharedBodies::contains(const SharedBytes& body) {
    HashedBody& seen = hash_once(body);
    if (seen.kept.expired()) {
        seen.kept = find(body.view(), seen.hash);
    }
    return !seen.kept.expired();
}

SharedBodies::HashedBody& SharedBodies::hash_once(const SharedBytes& body) {
    HashedBody& seen = bodies_hashed_this_turn_[body.view().data()];
    if (seen.source.size() != body.size()) {
        seen = HashedBody{body, hash64(body.view()), {}};
    }
    return seen;
}

std::shared_ptr<const SharedBodies::Body> SharedBodies::find(std::string_view body,
                                                             std::uint64_t hash) const {
    const auto listed = table_->by_hash.find(hash);
    auto kept = listed == table_->by_hash.end() ? nullptr : listed->second.lock();
    return kept != nullptr && kept->bytes == body ? kept : nullptr;
}

std::shared_ptr<const SharedBodies::Body> SharedBodies::find_or_make(std::string_view body,
                                                                     std::uint64_t hash) {
    std::shared_ptr<const Body> kept = find(body, hash);
    if (kept == nullptr) {
        kept = std::make_shared<const Body>(table_, body, hash);
        table_->by_hash.try_emplace(hash, kept);
        total_copied_bytes_ += body.size();
    }
    return kept;
}

}  // namespace causeway::session
