#include "core/keyed/catalog.h"

#include "core/base/encoding.h"

namespace causeway::keyed {

std::string encode_id_map(const std::map<std::uint64_t, std::string>& entries) {
    std::string bytes;
    if (entries.empty()) {
        return bytes;
    }
    ByteWriter out(bytes);
    out.u32(static_cast<std::uint32_t>(entries.size()));
    std::size_t at = 0;
    for (const auto& [id, value] : entries) {
        out.u64(id);
        out.u32(static_cast<std::uint32_t>(at += value.size()));
    }
    for (const auto& [id, value] : entries) {
        out.raw(value);
    }
    return bytes;
}

std::string_view find_in_id_map(std::string_view catalog, std::uint64_t id) {
    ByteReader in(catalog);
    const std::string_view index = in.raw(in.u32() * kIdMapIndexEntryBytes);
    const auto id_at = [&](std::size_t i) {
        return ByteReader(index.substr(i * kIdMapIndexEntryBytes)).u64();
    };
    const auto end_at = [&](std::size_t i) -> std::size_t {
        return ByteReader(index.substr(i * kIdMapIndexEntryBytes + sizeof(id))).u32();
    };
    for (std::size_t low = 0, high = index.size() / kIdMapIndexEntryBytes; low < high;) {
        const std::size_t middle = (low + high) / 2;
        if (id_at(middle) == id) {
            const std::size_t begin = middle == 0 ? 0 : end_at(middle - 1);
            in.raw(begin);
            return in.raw(end_at(middle) - begin);
        }
        if (id_at(middle) < id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return {};
}

std::string id_map_with_only_ids(std::string_view catalog, std::string_view ids) {
    std::map<std::uint64_t, std::string> found;
    for (ByteReader in(ids); !in.at_end();) {
        const std::uint64_t id = in.u64();
        if (const std::string_view value = find_in_id_map(catalog, id); !value.empty()) {
            found.try_emplace(id, value);
        }
    }
    return encode_id_map(found);
}

}  // namespace causeway::keyed
