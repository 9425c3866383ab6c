#include "gateway/devices/session/shared_bodies.h"

#include <string>
#include <utility>

#include "core/base/hash.h"

namespace causeway::session {

struct SharedBodies::Body {
    Body(std::shared_ptr<InternTable> its_table, std::string_view source, std::uint64_t its_hash)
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

    std::shared_ptr<InternTable> table;
    std::uint64_t hash;
    std::string bytes;
};

SharedBytes SharedBodies::intern(std::string_view body) {
    const std::shared_ptr<const Body> interned = find_or_make(body, hash64(body));
    return SharedBytes::owned_by(interned, interned->bytes);
}

SharedBytes SharedBodies::intern(const SharedBytes& body) {
    CachedBodyHash& seen = cached_hash_of(body);
    std::shared_ptr<const Body> interned = seen.interned.lock();
    if (interned == nullptr) {
        interned = find_or_make(body.view(), seen.hash);
        seen.interned = interned;
    }
    return SharedBytes::owned_by(interned, interned->bytes);
}

bool SharedBodies::contains(const SharedBytes& body) {
    CachedBodyHash& seen = cached_hash_of(body);
    if (seen.interned.expired()) {
        seen.interned = find(body.view(), seen.hash);
    }
    return !seen.interned.expired();
}

SharedBodies::CachedBodyHash& SharedBodies::cached_hash_of(const SharedBytes& body) {
    CachedBodyHash& seen = bodies_hashed_this_turn_[body.view().data()];
    if (seen.source.size() != body.size()) {
        seen = CachedBodyHash{body, hash64(body.view()), {}};
    }
    return seen;
}

std::shared_ptr<const SharedBodies::Body> SharedBodies::find(std::string_view body,
                                                             std::uint64_t hash) const {
    const auto listed = table_->by_hash.find(hash);
    auto interned = listed == table_->by_hash.end() ? nullptr : listed->second.lock();
    return interned != nullptr && interned->bytes == body ? interned : nullptr;
}

std::shared_ptr<const SharedBodies::Body> SharedBodies::find_or_make(std::string_view body,
                                                                     std::uint64_t hash) {
    std::shared_ptr<const Body> interned = find(body, hash);
    if (interned == nullptr) {
        interned = std::make_shared<const Body>(table_, body, hash);
        table_->by_hash.try_emplace(hash, interned);
        total_copied_bytes_ += body.size();
    }
    return interned;
}

}  // namespace causeway::session
