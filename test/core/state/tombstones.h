// A table that counts what a log-structured store would pass over: the rows erased before that lie
// where a scan goes. The simulated table has none, a real one keeps them until it compacts, and
// whoever reads a queue from its front passes them all, each time. It also counts writes, and the
// bytes that are read.
#pragma once

#include <cstdint>
#include <iterator>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/state/table/kv.h"

namespace causeway::state {

class Tombstones final : public Kv {
public:
    explicit Tombstones(Kv& kv) : kv_(kv) {}

    bool get(std::string_view key, std::string& value) override {
        const bool found = kv_.get(key, value);
        read_bytes_ += found ? value.size() : 0;
        return found;
    }
    void scan(std::string_view from, std::string_view to, Visitor visitor) override {
        std::string end(to);
        kv_.scan(from, to, [&](std::string_view key, std::string_view value) {
            read_bytes_ += value.size();
            const bool more = visitor(key, value);
            if (!more) {
                end = key;
            }
            return more;
        });
        if (from < end) {
            passed_ += static_cast<std::uint64_t>(
                std::distance(erased_.lower_bound(from), erased_.lower_bound(end)));
        }
    }
    void put(std::string_view key, std::string_view value) override {
        if (const auto found = erased_.find(key); found != erased_.end()) {
            erased_.erase(found);
        }
        ++written_;
        kv_.put(key, value);
    }
    void append(std::string_view key, std::string_view value) override {
        kv_.append(key, value);
        put(key, value);
    }
    void erase(std::string_view key) override {
        erased_.emplace(key);
        ++written_;
        kv_.erase(key);
    }
    void commit(Index applied) override { kv_.commit(applied); }
    [[nodiscard]] Batch batch() const override { return kv_.batch(); }
    [[nodiscard]] Index applied() const override { return kv_.applied(); }

    std::uint64_t take_passed() { return std::exchange(passed_, 0); }
    std::uint64_t take_written() { return std::exchange(written_, 0); }
    std::uint64_t take_read_bytes() { return std::exchange(read_bytes_, 0); }

private:
    Kv& kv_;
    std::set<std::string, std::less<>> erased_;
    std::uint64_t passed_ = 0;
    std::uint64_t written_ = 0;
    std::uint64_t read_bytes_ = 0;
};

}  // namespace causeway::state
