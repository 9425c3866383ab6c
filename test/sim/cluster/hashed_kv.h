// Tables by their hashes, for the checks that perform every entry once more.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/hash.h"
#include "test/sim/kv/memory_kv.h"

namespace causeway::sim {

inline std::uint64_t hash_of_row(std::string_view key, std::string_view value) {
    return hash64(value, hash64(key));
}

inline std::uint64_t hash_of_rows(const MemoryKv::Table& table) {
    std::uint64_t hash = 0;
    for (const auto& [key, value] : table) {
        hash += hash_of_row(key, value);
    }
    return hash;
}

// A table that knows its hash_of_rows() at any time. It never crashes.
class HashedKv final : public state::Kv {
public:
    HashedKv(MemoryKv::Table table, Index index)
        : rows_(std::move(table)), applied_(index), hash_(hash_of_rows(rows_)) {}

    bool get(std::string_view key, std::string& value) override {
        const auto found = rows_.find(key);
        if (found != rows_.end()) {
            value = found->second;
        }
        return found != rows_.end();
    }
    void scan(std::string_view from, std::string_view to, Visitor visitor) override {
        auto row = rows_.lower_bound(from);
        while (row != rows_.end() && row->first < to && visitor(row->first, row->second)) {
            ++row;
        }
    }
    void put(std::string_view key, std::string_view value) override {
        const auto [row, is_new] = rows_.try_emplace(std::string{key});
        hash_ += hash_of_row(key, value) - (is_new ? 0 : hash_of_row(key, row->second));
        row->second = value;
    }
    void erase(std::string_view key) override {
        if (const auto found = rows_.find(key); found != rows_.end()) {
            hash_ -= hash_of_row(key, found->second);
            rows_.erase(found);
        }
    }
    void commit(Index index) override { applied_ = index; }
    [[nodiscard]] Index applied() const override { return applied_; }

    [[nodiscard]] const MemoryKv::Table& rows() const { return rows_; }
    [[nodiscard]] std::uint64_t hash() const { return hash_; }

private:
    MemoryKv::Table rows_;
    Index applied_;
    std::uint64_t hash_;
};

}  // namespace causeway::sim
